// What a shard knows of purging its slots: below which watermark, and where
// there is something to purge.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/expiry_horizon.hpp"
#include "covey/messages/local.hpp"
#include "covey/storage/engine.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace covey {

/// Watermarks come from anti-entropy and are in memory. The one under which
/// something was purged is in the store as well, from the same transaction on:
/// what is older must be refused after a restart, too.
class slot_watermarks final : public transaction_participant {
public:
  /// When something of a slot is due: its values expire, its records are gone
  /// (core::gone_at). Milliseconds since 1970; never is `none`.
  struct due_times {
    static constexpr uint64_t none = UINT64_MAX;
    uint64_t expired_ms = none;
    uint64_t gone_ms = none;
    /// As core::expired_entries_removable_ms.
    uint64_t entries_ms = none;

    void add(const core::record& r);
    void add(const due_times& other);
  };

  /// `delay_ms`: how long after its expiry a value is taken for expired. False
  /// if the store cannot tell.
  bool load(storage::session& session, uint32_t shard, uint64_t delay_ms,
            node_context_ptr node);
  /// Forgets the watermarks of slots that this node is no home of: it may come
  /// to hold them again, and then begins without any. Tried again with the next
  /// epoch if the store refuses.
  void adopt(shard_transaction& transaction, const core::cluster_view& view);

  /// Zero: nothing may be purged.
  uint64_t of(const core::group_slot& at) const;
  /// The watermark, or zero while purging of the slot is postponed.
  uint64_t purge_limit_of(const core::group_slot& at);
  /// Entries of mergeable keys that expired before this time may be removed.
  uint64_t expiry_limit_of(const core::group_slot& at);
  void raise(const watermark_list& proven);
  /// Of every slot, whatever is proven.
  void raise_all(uint64_t watermark_ms);

  /// A record of the slot was stored.
  void stored(const core::group_slot& at, const core::record& r);
  /// The next slot in turn where something is due, or may be since nobody has
  /// looked. From now on only what `stored` tells counts as known.
  std::optional<core::group_slot> next_due(uint64_t now_ms);
  /// All records of the slot were looked at, and these are left.
  void looked(const core::group_slot& at, const due_times& left);
  /// They have to be looked at anew.
  void look_again(const core::group_slot& at);
  void look_again_at_all(uint32_t group);

  /// Stores the watermark of a slot, in the transaction that purges something
  /// of it, unless the store has it.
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
    /// As the store has it.
    uint64_t kept_ms = 0;
    uint64_t postponed_until_ms = 0;
    /// At first nobody has looked.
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
  bool is_due(const entry& x, uint64_t now_ms) const;
  void publish() const;

  uint32_t shard_ = 0;
  uint64_t delay_ms_ = 0;
  node_context_ptr node_;
  uint32_t first_ = 0;
  uint32_t end_ = 0;
  std::vector<group_entries> groups_;
  /// Where `next_due` goes on.
  size_t group_ = 0;
  size_t slot_ = 0;
  /// Nothing is due before, unless `stored` or `raise` say so.
  uint64_t quiet_until_ms_ = 0;
  /// Of the open transaction.
  std::vector<core::group_slot> kept_;
};

} // namespace covey
