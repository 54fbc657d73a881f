// The hints of one shard: rows in its store, and what they add up to.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/storage/range_query.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/base/uuid.hpp"
#include "covey/core/leaderless/records/dot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/hint.hpp"
#include "covey/core/leaderless/repair/hint_ages.hpp"
#include "covey/core/leaderless/repair/hint_report.hpp"
#include "covey/messages/local.hpp"
#include "covey/storage/engine.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

struct hint_table_config {
  uint32_t shard = 0;
  uint64_t seed = 0;
  /// Of keys and values, for one member, in all shards of the node.
  uint64_t max_bytes_per_target = 1ull << 30;
  uint64_t max_age_ms = 24ull * 3600 * 1000;
};

/// Names a hint: for whom, and of which record.
struct hint_key {
  core::uuid target;
  uint32_t group = 0;
  uint16_t slot = 0;
  uint32_t keyspace = 0;
  std::string_view key;
};

/// Functions that take a session and write require an open transaction.
class hint_table final : public transaction_participant {
public:
  /// What became of a hint.
  enum class outcome : uint8_t { stored, no_room };

  /// Loads what the rows add up to. False if the store cannot tell.
  bool load(storage::session& session, const hint_table_config& config,
            node_context_ptr node);

  /// Keeps `record` for a member, merged with what is kept already. With
  /// `marker` the record of this home's own table is meant, and `record` is
  /// empty. A marker that finds no room marks its slot instead.
  storage::status keep(storage::session& session, const hint_key& at,
                       std::string_view record, core::conflict_policy policy,
                       uint64_t version, outcome& out);
  /// Notes that `at.target` misses something of the slot, as of now.
  storage::status mark(storage::session& session, const hint_key& at);
  /// All marks, or the first of very many. Not in a transaction.
  repair_mark_list marks(storage::session& session) const;
  /// In a transaction of its own.
  void unmark(shard_transaction& transaction, const repair_mark_removal& what);

  /// The record parked for these members: what is kept for any of them, merged
  /// and encoded; empty if there is nothing.
  storage::status parked(storage::session& session, hint_key at,
                         const std::vector<core::uuid>& targets,
                         core::conflict_policy policy, std::string& out) const;
  /// A dot for a parked record: see `retire`.
  core::dot parking_dot();

  /// The record of a row together with that of the shard's own table: empty if
  /// neither has one, nothing if the store cannot tell.
  using record_source
    = std::function<std::optional<std::string>(const hint_row&)>;

  /// What `page` will read.
  range_query reads_of(const hint_query& query) const;
  /// A page of rows, of about `max_bytes` with their records. Not in a
  /// transaction: drops what is too old in one of its own.
  hint_page page(shard_transaction& transaction, const hint_query& query,
                 const record_source& record_of);
  /// In a transaction of its own.
  void remove(shard_transaction& transaction, const hint_removal& what);

  /// No hint was stored before, as of the last commit.
  uint64_t oldest_ms(uint64_t now_ms) const {
    return committed_ages_.oldest_ms(now_ms);
  }
  /// Includes every slot that has a hint.
  const core::slot_set& slots() const {
    return slots_.all();
  }
  /// Rises whenever hints have gone.
  uint64_t removals() const {
    return removals_;
  }

  void committed() override;
  void rolled_back() override;
  /// Writes the sums, if they have changed.
  storage::status before_commit(storage::session& session) override;

private:
  struct found_row {
    hint_row row;
    bool stored = false;
  };

  uint64_t bytes_for(const core::uuid& target) const;
  void add(const core::uuid& target, int64_t rows, int64_t bytes);
  void publish();
  /// Finds the slots of the stored hints, with one seek per slot.
  void load_slots(storage::session& session, const core::uuid& target);
  /// Goes on to the first row that is left, after some were removed: the store
  /// passes over those one by one, each time.
  void find_first(storage::session& session, const core::uuid& target);
  /// The hints that `query` asks for, as keys of the system table.
  key_range range_of(const hint_query& query) const;
  /// The next few rows, without the records that they stand for.
  bool look(storage::session& session, const hint_query& query,
            std::vector<found_row>& rows, std::vector<std::string>& old,
            std::string& next) const;
  void drop(shard_transaction& transaction, const core::uuid& target,
            const std::vector<std::string>& rows);
  /// A parking incarnation goes on only as long as every record parked under it
  /// is here: a record with a later dot claims all earlier ones, and merges
  /// drop what a record claims and does not hold: here, what was handed over.
  void retire() {
    parking_ = {};
  }

  hint_table_config config_;
  node_context_ptr node_;
  std::map<core::uuid, core::hint_total> totals_;
  /// For each member: no row comes before.
  std::map<core::uuid, std::string> first_rows_;
  uint64_t marks_ = 0;
  core::hint_ages ages_;
  core::hinted_slots slots_;
  /// As of the last commit.
  std::map<core::uuid, core::hint_total> committed_;
  uint64_t committed_marks_ = 0;
  core::hint_ages committed_ages_;
  uint64_t removals_ = 0;
  bool changed_ = false;
  uint64_t stored_ = 0;
  uint64_t dropped_ = 0;
  std::mt19937_64 random_;
  core::dot parking_;
};

} // namespace covey
