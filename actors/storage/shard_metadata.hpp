// The state that a shard keeps in addition to its records.

#pragma once

#include "covey/actors/storage/hint_table.hpp"
#include "covey/actors/storage/peer_counters.hpp"
#include "covey/actors/storage/promise_table.hpp"
#include "covey/actors/storage/request_history.hpp"
#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_identity.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/actors/storage/shard_trees.hpp"
#include "covey/actors/storage/shard_usage.hpp"
#include "covey/actors/storage/slot_watermarks.hpp"

namespace covey {

/// Loads the metadata at startup and saves it at shutdown, in the order that
/// crash safety requires.
class shard_metadata {
public:
  /// Loads all members and enlists them in `transaction`. Aborts the process if
  /// the store fails.
  shard_metadata(const shard_context& context, shard_transaction& transaction);
  shard_metadata(const shard_metadata&) = delete;
  shard_metadata& operator=(const shard_metadata&) = delete;

  /// Starts a new incarnation, even if the store fails, and logs the reason. No
  /// transaction may be open.
  void renew_incarnation(const char* reason);
  /// While the disk is in doubt, keeps the fence of `promises` at the date.
  void fence_lost_promises();
  /// Saves the trees, the usage and the clean-shutdown marker, and
  /// syncs. False if the store fails. The shard must not write afterwards.
  bool close();

  shard_identity identity;
  request_history history;
  promise_table promises;
  shard_trees trees;
  shard_usage usage;
  slot_watermarks watermarks;
  hint_table hints;
  peer_counters peers;

private:
  const shard_context& context_;
  shard_transaction& transaction_;
};

} // namespace covey
