// The purge watermarks of a shard's slots, and where work is due.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/expiry_horizon.hpp"
#include "covey/core/leaderless/repair/purge.hpp"
#include "covey/messages/local.hpp"
#include "covey/storage/engine.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace covey {

/// Watermarks come from anti-entropy and are kept in memory. A transaction that
/// purges a record also stores the slot's watermark, because older records must
/// still be refused after a restart.
class slot_watermarks final : public transaction_participant {
public:
  /// When a slot's first value expires and its first record becomes purgeable
  /// (core::gone_at), in milliseconds since 1970. `none` means never.
  struct due_times {
    static constexpr uint64_t none = UINT64_MAX;
    uint64_t expired_ms = none;
    uint64_t gone_ms = none;
    /// As core::expired_entries_removable_ms.
    uint64_t entries_ms = none;

    void add(const core::record& r);
    void add(const due_times& other);
  };

  /// `delay_ms`: how long after its expiry a value counts as expired. False
  /// if the store cannot be read.
  bool load(storage::session& session, uint32_t shard, uint64_t delay_ms,
            node_context_ptr node);
  /// Forgets the watermarks of slots that this node no longer replicates, since
  /// it may regain them. After a storage error, the next epoch tries again.
  void adopt(shard_transaction& transaction, const core::cluster_view& view);

  /// Zero: nothing may be purged.
  uint64_t of(const core::group_slot& at) const;
  /// The watermark, or zero if those of all slots are below the timestamp. That
  /// is true of nearly every write, and saves it a cache miss.
  uint64_t of_unless_below(const core::group_slot& at,
                           uint64_t stamp_us) const {
    return highest_ms_ * core::us_per_ms < stamp_us ? 0 : of(at);
  }
  /// The watermark, or zero while purging of the slot is postponed.
  uint64_t purge_limit_of(const core::group_slot& at);
  /// Entries of mergeable keys that expired before this time may be removed.
  uint64_t expiry_limit_of(const core::group_slot& at);
  void raise(const watermark_list& proven);
  /// Raises the watermark of every slot without a proof.
  void raise_all(uint64_t watermark_ms);

  /// A record of the slot was stored.
  void stored(const core::group_slot& at, const core::record& r);
  /// The next slot in turn that has work due or has never been scanned. Forgets
  /// its due times, which `stored` and `looked` then collect again.
  std::optional<core::group_slot> next_due(uint64_t now_ms);
  /// A scan of the slot has ended; `left` describes the remaining records.
  void looked(const core::group_slot& at, const due_times& left);
  /// The slot must be scanned again.
  void look_again(const core::group_slot& at);
  void look_again_at_all(uint32_t group);
  /// Whether a slot awaits its first scan, or one after `look_again`.
  bool has_unscanned_slots() const;

  /// Stores the watermark of a slot, unless it is stored already. Call this in
  /// the transaction that purges a record of the slot.
  storage::status keep(storage::session& session, const core::group_slot& at);
  /// Purges nothing of the slot until its watermark has passed the current
  /// time. Stores that time in the open transaction.
  storage::status postpone_purging(storage::session& session,
                                   const core::group_slot& at);
  void committed() override;
  void rolled_back() override;

private:
  struct entry {
    uint64_t watermark_ms = 0;
    /// The watermark in the store.
    uint64_t kept_ms = 0;
    /// Invariant: a record is purged only while purge_limit_ms() > 0.
    uint64_t postponed_until_ms = 0;
    /// Every slot is due for a first scan.
    due_times due{0, 0};
    core::expiry_horizon horizon;

    uint64_t purge_limit_ms() const {
      return watermark_ms > postponed_until_ms ? watermark_ms : 0;
    }
    uint64_t expiry_limit_ms() const {
      return std::max(watermark_ms, horizon.at_ms());
    }
  };
  struct group_entries {
    uint32_t group = 0;
    std::vector<entry> slots;
  };

  void add_groups(const core::cluster_view& view);
  /// Null for slots of other shards and groups that nobody uses.
  entry* find(const core::group_slot& at);
  storage::status save(storage::session& session, const core::group_slot& at);
  void raise(entry& x, uint64_t watermark_ms);
  bool is_due(const entry& x, uint64_t now_ms) const;
  void publish() const;

  uint32_t shard_ = 0;
  uint64_t delay_ms_ = 0;
  node_context_ptr node_;
  uint32_t first_ = 0;
  uint32_t end_ = 0;
  std::vector<group_entries> groups_;
  /// No watermark is higher.
  uint64_t highest_ms_ = 0;
  /// Where `next_due` continues.
  size_t group_ = 0;
  size_t slot_ = 0;
  /// No work is due before this time, until `stored` or `raise` lowers it.
  uint64_t quiet_until_ms_ = 0;
  /// The slots whose rows the open transaction has written. Invariant: no
  /// watermark changes until it ends, so that kept_ms is what the row holds.
  std::vector<core::group_slot> kept_;
};

} // namespace covey
