// The usage of a shard's keyspaces (docs/internals/design/usage.md).

#pragma once

#include "covey/actors/storage/range_query.hpp"
#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/usage/record_ledger.hpp"
#include "covey/core/usage/scan_pace.hpp"

#include <map>
#include <optional>
#include <vector>

namespace covey {

/// Keeps the shard's ledger up to date with its transactions, saves it across a
/// clean restart, scans for it, and publishes it in the node's meters. Does
/// nothing if `storage_shard_config::count_pace` is 0.
class shard_usage final : public transaction_participant {
public:
  explicit shard_usage(const shard_context& context);

  /// Takes what `save` has stored, unless the shard was written since.
  void load(shard_transaction& transaction, bool was_clean);
  /// The shard must not write records afterwards.
  storage::status save(shard_transaction& transaction) const;
  /// Called after the context's view has changed, outside a transaction.
  void view_changed();

  /// Of `record`, which takes `bytes` under this storage key.
  core::record_usage measure(std::string_view key, size_t bytes,
                             const core::record& record) const;
  /// The open transaction changes the record of this storage key.
  void changed(std::string_view key, const core::record_usage& before,
               const core::record_usage& after);
  /// Records have changed from unknown versions.
  void invalidate() {
    ledger_.invalidate();
  }
  void committed() override;
  void rolled_back() override {
    changes_.clear();
  }

  /// What `scan` will read, if a step is due.
  std::optional<range_query> plan_scan();
  /// Not in a transaction.
  void scan(storage::session& session);
  /// Call it on every tick.
  void publish();

private:
  /// A 1 for each slot of the shard that counts.
  struct slot_choice {
    std::vector<uint8_t> is_wanted;
    uint64_t count = 0;
  };

  std::optional<core::record_ledger::change>
  change_at(std::string_view key) const;
  const slot_choice& counted_slots(const core::placed_keyspace& ks);

  const shard_context& context_;
  core::slot_span slots_;
  core::scan_pace pace_;
  core::record_ledger ledger_;
  /// Of the open transaction.
  std::vector<core::record_ledger::change> changes_;
  /// By replication group. Valid until the next view or step of a scan.
  std::map<uint32_t, slot_choice> choices_;
  bool has_news_ = true;
  uint64_t published_us_ = 0;
};

} // namespace covey
