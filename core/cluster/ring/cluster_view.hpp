// What follows from an epoch: where slots lie, and since when.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/ring.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// The slots of one replication group. All three rings are one unless a change
/// of the members is under way that moves slots.
struct slot_group {
  /// What requests go by: a slot that moves has the homes of before and after.
  std::shared_ptr<const ring> now;
  std::shared_ptr<const ring> before;
  std::shared_ptr<const ring> after;
  /// By slot: the epoch in which its homes changed last.
  std::vector<epoch_id> changed_in;

  bool moves() const {
    return before != after;
  }
};

/// A keyspace and where its slots lie.
struct placed_keyspace : keyspace {
  uint32_t id = 0;
  uint32_t group = 0;
  /// The epoch in which it came, or last got other rules for where its records
  /// lie and how they meet.
  epoch_id since;
  std::shared_ptr<const slot_group> slots;

  const ring& homes() const {
    return *slots->now;
  }
  /// `slot` is below slot_count.
  preference_list at(uint16_t slot) const {
    return slots->now->at(slot);
  }
  /// What was planned in an epoch before this one may be meant for others.
  epoch_id changed_in(uint16_t slot) const {
    return std::max(since, slots->changed_in[slot]);
  }
};

/// An epoch with its rings: what the actors of a node act by until the next one
/// comes. Immutable, shared. Takes as long to build as its rings do
/// (docs/internals/design/ring.md).
class cluster_view {
public:
  /// `first` is sound. Whatever was planned before it is stale.
  explicit cluster_view(std::shared_ptr<const core::epoch> first);
  /// `next` is sound, and `why_not_follows` has nothing to say.
  cluster_view(const cluster_view& before,
               std::shared_ptr<const core::epoch> next);

  const core::epoch& epoch() const {
    return *epoch_;
  }
  const std::shared_ptr<const core::epoch>& epoch_handle() const {
    return epoch_;
  }
  const epoch_id& id() const {
    return epoch_->id;
  }
  size_t members() const {
    return epoch_->members.size();
  }
  const member& at(member_index m) const {
    return epoch_->members[m];
  }
  std::optional<member_index> member_of(const uuid& id) const;
  /// Places that were of removed members in the view before and are of new ones
  /// now: whatever is known by index was of somebody else.
  const std::vector<member_index>& renewed() const {
    return renewed_;
  }
  /// Null if there is none. Both are valid as long as the view.
  const placed_keyspace* find_keyspace(std::string_view name) const;
  const placed_keyspace* find_keyspace(uint32_t id) const {
    if (size_t i = hints_[id % hints_.size()];
        i < keyspaces_.size() && keyspaces_[i].id == id)
      return &keyspaces_[i];
    for (const auto& x : keyspaces_)
      if (x.id == id)
        return &x;
    for (const auto& x : caches_)
      if (x.id == id)
        return &x;
    return nullptr;
  }
  /// The keyspaces whose data is on disk: all but the caches.
  const std::vector<placed_keyspace>& keyspaces() const {
    return keyspaces_;
  }
  /// Their slots never move. They have their next owners as soon as a change of
  /// the members starts.
  const std::vector<placed_keyspace>& caches() const {
    return caches_;
  }
  bool spans_data_centres() const {
    return spans_data_centres_;
  }
  /// The change that slots move for, null if there is none.
  const member_change* change() const {
    return epoch_->changes.empty() ? nullptr : &epoch_->changes.front();
  }

private:
  void build(const cluster_view* before);
  std::shared_ptr<const slot_group>
  make_group(const keyspace& ks, const cluster_view* before) const;
  std::shared_ptr<const slot_group>
  make_cache_group(const keyspace& ks, const cluster_view* before) const;

  std::shared_ptr<const core::epoch> epoch_;
  /// The members as they will be once the change under way is finished.
  std::vector<member> members_after_;
  std::vector<member_index> renewed_;
  /// In the order of the epoch's.
  std::vector<placed_keyspace> keyspaces_;
  std::vector<placed_keyspace> caches_;
  /// By the last bits of an ID: where in `keyspaces_` it probably is.
  std::array<uint16_t, 256> hints_{};
  bool spans_data_centres_ = false;
};

/// Empty if a node may go on from `before` to `next`: it `continues`, and no
/// keyspace is gone. Else why not.
std::string why_not_follows(const epoch& before, const epoch& next);

} // namespace covey::core
