#include "covey/core/cluster/ring/cluster_view.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace covey::core {

namespace {

/// Another answer to where a record lies, what becomes of two, or which count.
bool same_rules(const placed_keyspace& x, const placed_keyspace& y) {
  return x.group == y.group && x.policy == y.policy
         && x.hash_tags == y.hash_tags && x.emptied_us == y.emptied_us;
}

/// Whether rings of both are the same: they look at nothing else of a member,
/// and at nobody who holds no slots.
bool same_places(const std::vector<member>& xs, const std::vector<member>& ys) {
  static const member nobody = [] {
    member result;
    result.state = member_state::removed;
    return result;
  }();
  for (size_t i = 0; i < std::max(xs.size(), ys.size()); ++i) {
    const auto& x = i < xs.size() ? xs[i] : nobody;
    const auto& y = i < ys.size() ? ys[i] : nobody;
    if (holds_slots(x) != holds_slots(y))
      return false;
    if (holds_slots(x)
        && (x.name != y.name || x.rack != y.rack
            || x.data_centre != y.data_centre || x.weight != y.weight
            || x.ring_share != y.ring_share))
      return false;
  }
  return true;
}

} // namespace

cluster_view::cluster_view(std::shared_ptr<const core::epoch> first)
  : epoch_(std::move(first)) {
  build(nullptr);
}

cluster_view::cluster_view(const cluster_view& before,
                           std::shared_ptr<const core::epoch> next)
  : epoch_(std::move(next)) {
  COVEY_CHECK(why_not_follows(before.epoch(), epoch()).empty());
  for (member_index m = 0; m < before.members(); ++m)
    if (at(m).id != before.at(m).id)
      renewed_.push_back(m);
  build(&before);
}

std::shared_ptr<const slot_group>
cluster_view::make_group(const keyspace& ks, const cluster_view* before) const {
  std::shared_ptr<const slot_group> known;
  const keyspace* old = nullptr;
  for (size_t i = 0; before != nullptr && i < before->keyspaces_.size(); ++i)
    if (before->keyspaces_[i].group == group_of(ks)) {
      known = before->keyspaces_[i].slots;
      old = &before->keyspaces_[i];
    }
  // Rings take milliseconds, and the one after a change is that before the
  // next.
  auto ring_of
    = [&](const std::vector<member>& members, const replication_spec& spec) {
        if (known != nullptr && before->epoch().lost.empty()
            && spec == old->replication
            && same_places(members, before->epoch().members))
          return known->before;
        if (known != nullptr
            && spec == replication_after_change(before->epoch(), *old)
            && same_places(members, before->members_after_))
          return known->after;
        return std::make_shared<const ring>(members, spec);
      };
  auto result = std::make_shared<slot_group>();
  auto members_before = members_before_change(*epoch_);
  const auto& spec_after = replication_after_change(*epoch_, ks);
  result->before = ring_of(members_before, ks.replication);
  result->after = spec_after == ks.replication
                      && same_places(members_before, members_after_)
                    ? result->before
                    : ring_of(members_after_, spec_after);
  if (!epoch_->lost.empty())
    result->before
      = std::make_shared<const ring>(*result->before, lost_members(*epoch_));
  if (known != nullptr && known->before == result->before
      && known->after == result->after)
    return known;
  result->now = result->moves() ? std::make_shared<const ring>(*result->before,
                                                               *result->after)
                                : result->before;
  result->changed_in.assign(slot_count, epoch_->id);
  for (uint32_t i = 0; known != nullptr && i < slot_count; ++i) {
    auto slot = static_cast<uint16_t>(i);
    if (same_homes(result->now->at(slot), known->now->at(slot)))
      result->changed_in[slot] = known->changed_in[slot];
  }
  return result;
}

std::shared_ptr<const slot_group>
cluster_view::make_cache_group(const keyspace& ks,
                               const cluster_view* before) const {
  auto members = cache_members(*epoch_);
  if (before != nullptr && same_places(members, cache_members(before->epoch())))
    for (const auto& known : before->caches_)
      if (known.group == group_of(ks))
        return known.slots;
  auto owners = std::make_shared<const ring>(members, ks.replication);
  return std::make_shared<const slot_group>(slot_group{
    owners, owners, owners, std::vector<epoch_id>(slot_count, epoch_->id)});
}

void cluster_view::build(const cluster_view* before) {
  members_after_ = members_after_change(*epoch_);
  std::set<std::string_view> data_centres;
  for (const auto& m : epoch_->members)
    if (m.state != member_state::removed)
      data_centres.insert(m.data_centre);
  spans_data_centres_ = data_centres.size() > 1;
  std::map<uint32_t, std::shared_ptr<const slot_group>> groups;
  keyspaces_.reserve(epoch_->keyspaces.size());
  for (const auto& ks : epoch_->keyspaces) {
    placed_keyspace x;
    static_cast<keyspace&>(x) = ks;
    x.id = keyspace_id(ks.name);
    x.group = group_of(ks);
    x.since = epoch_->id;
    auto& group = groups[x.group];
    if (!group)
      group
        = ks.is_cache() ? make_cache_group(ks, before) : make_group(ks, before);
    x.slots = group;
    if (before != nullptr)
      if (const auto* old = before->find_keyspace(x.id);
          old != nullptr && same_rules(*old, x))
        x.since = old->since;
    if (!ks.is_cache())
      hints_[x.id % hints_.size()] = static_cast<uint16_t>(keyspaces_.size());
    (ks.is_cache() ? caches_ : keyspaces_).push_back(std::move(x));
  }
}

std::optional<member_index> cluster_view::member_of(const uuid& id) const {
  return epoch_->find_member(id);
}

const placed_keyspace*
cluster_view::find_keyspace(std::string_view name) const {
  for (const auto* all : {&keyspaces_, &caches_})
    for (const auto& x : *all)
      if (x.name == name)
        return &x;
  return nullptr;
}

std::string why_not_follows(const epoch& before, const epoch& next) {
  if (!continues(before, next))
    return "the epoch is not a later epoch of this cluster with the same "
           "member positions";
  for (const auto& ks : before.keyspaces)
    if (next.find_keyspace(ks.name) == nullptr)
      return "the epoch is missing keyspace " + ks.name;
  return {};
}

} // namespace covey::core
