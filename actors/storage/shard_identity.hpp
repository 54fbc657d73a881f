// The incarnation under which a shard gives dots, kept in the store.

#pragma once

#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/leaderless/records/context.hpp"
#include "covey/core/leaderless/records/shard_state.hpp"
#include "covey/storage/engine.hpp"

#include <cstdint>
#include <random>

namespace covey {

/// Gives dots, and makes sure that none is given twice, also after an unclean
/// stop: then dots may have left that the disk does not remember, and a second
/// write under one of them would be taken for the first
/// (docs/internals/design/versions.md). Uses the shard's session between its
/// transactions. A shard must not run if `start` fails.
class shard_identity {
public:
  shard_identity(uint32_t shard, uint64_t seed,
                 planted_bug planted = planted_bug::none)
    : shard_(shard), planted_(planted), random_(seed) {}

  /// At the start of a run: goes on under the stored incarnation if the last
  /// stop was clean, else starts a new one. The clean mark is gone from the
  /// disk when it returns. A disk `in_doubt` may be a copy of one that went on
  /// after that stop, so it always gets a new incarnation.
  bool start(shard_transaction& transaction, storage::engine& engine,
             bool in_doubt);
  /// Starts a new incarnation, and returns whether it is on disk.
  bool renew(shard_transaction& transaction, storage::engine& engine);
  /// Stores the counter with the clean mark, inside the caller's transaction.
  storage::status save_clean(storage::session& session);

  core::dot next() {
    return {state_.inc, ++state_.counter};
  }
  core::incarnation incarnation() const {
    return state_.inc;
  }
  uint64_t counter() const {
    return state_.counter;
  }
  /// Whether `seen` has dots of this incarnation above the counter, which
  /// proves that the shard has lost writes.
  bool is_behind(const core::context& seen) const {
    return seen.highest(state_.inc) > state_.counter;
  }
  bool was_clean() const {
    return was_clean_;
  }

private:
  bool save(shard_transaction& transaction, storage::engine& engine);

  uint32_t shard_ = 0;
  planted_bug planted_ = planted_bug::none;
  std::mt19937_64 random_;
  core::shard_state state_;
  bool was_clean_ = false;
};

} // namespace covey
