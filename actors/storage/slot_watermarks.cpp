#include "covey/actors/storage/slot_watermarks.hpp"

#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/mergeable/key_expiry.hpp"

#include <algorithm>

namespace covey {

using storage::status;

void slot_watermarks::due_times::add(const core::record& r) {
  if (auto at_ms = core::next_expiry(r))
    expired_ms = std::min(expired_ms, *at_ms);
  if (auto at_ms = core::gone_at(r))
    gone_ms = std::min(gone_ms, *at_ms);
  if (auto at_ms = core::expired_entries_removable_ms(r))
    entries_ms = std::min(entries_ms, *at_ms);
}

void slot_watermarks::due_times::add(const due_times& other) {
  expired_ms = std::min(expired_ms, other.expired_ms);
  gone_ms = std::min(gone_ms, other.gone_ms);
  entries_ms = std::min(entries_ms, other.entries_ms);
}

bool slot_watermarks::load(storage::session& session, uint32_t shard,
                           uint64_t delay_ms, node_context_ptr node) {
  shard_ = shard;
  delay_ms_ = delay_ms;
  node_ = std::move(node);
  first_ = core::first_slot_of(shard, node_->shards);
  end_ = core::first_slot_of(shard + 1, node_->shards);
  add_groups(*node_->newest_view());
  auto result = visit_prefix(
    session, storage::watermark_prefix(shard),
    [this](std::string_view key, std::string_view value) {
      core::group_slot at;
      if (!storage::parse_watermark_row(key, shard_, at.group, at.slot))
        return;
      if (auto* x = find(at)) {
        core::byte_reader in{value};
        x->kept_ms = in.u64();
        raise(*x, x->kept_ms);
        if (in.remaining() > 0)
          x->postponed_until_ms = in.u64();
      }
    });
  publish();
  return result;
}

void slot_watermarks::add_groups(const core::cluster_view& view) {
  for (const auto& ks : view.keyspaces()) {
    auto known = std::any_of(groups_.begin(), groups_.end(), [&](auto& x) {
      return x.group == ks.group;
    });
    if (!known)
      groups_.push_back({ks.group, std::vector<entry>(end_ - first_)});
  }
}

void slot_watermarks::adopt(shard_transaction& transaction,
                            const core::cluster_view& view) {
  COVEY_CHECK(kept_.empty());
  add_groups(view);
  std::vector<core::group_slot> lost;
  std::vector<uint32_t> seen;
  for (const auto& ks : view.keyspaces()) {
    if (std::count(seen.begin(), seen.end(), ks.group) > 0)
      continue;
    seen.push_back(ks.group);
    for (auto slot = first_; slot < end_; ++slot) {
      core::group_slot at{ks.group, static_cast<uint16_t>(slot)};
      if (of(at) > 0 && !ks.at(at.slot).is_home(node_->self))
        lost.push_back(at);
    }
  }
  if (lost.empty())
    return;
  auto remove_rows = [&] {
    auto result = status::ok;
    for (const auto& at : lost)
      if (result == status::ok)
        result = transaction.session().remove(
          storage::system_table,
          storage::watermark_row(shard_, at.group, at.slot));
    return result;
  };
  if (transaction.run(remove_rows) == status::ok)
    for (const auto& at : lost)
      *find(at) = {};
  publish();
}

slot_watermarks::entry* slot_watermarks::find(const core::group_slot& at) {
  if (at.slot < first_ || at.slot >= end_)
    return nullptr;
  for (auto& x : groups_)
    if (x.group == at.group)
      return &x.slots[at.slot - first_];
  return nullptr;
}

uint64_t slot_watermarks::of(const core::group_slot& at) const {
  for (const auto& x : groups_)
    if (x.group == at.group && at.slot >= first_ && at.slot < end_)
      return x.slots[at.slot - first_].watermark_ms;
  return 0;
}

uint64_t slot_watermarks::purge_limit_of(const core::group_slot& at) {
  const auto* x = find(at);
  return x == nullptr ? 0 : x->purge_limit_ms();
}

uint64_t slot_watermarks::expiry_limit_of(const core::group_slot& at) {
  const auto* x = find(at);
  return x == nullptr ? 0 : x->expiry_limit_ms();
}

void slot_watermarks::raise(const watermark_list& proven) {
  COVEY_CHECK(kept_.empty());
  for (const auto& known : proven.slots)
    if (auto* x = find({known.group, known.slot}))
      raise(*x, known.watermark_ms);
  for (const auto& known : proven.checked)
    if (auto* x = find({known.group, known.slot}))
      x->horizon.checked(known.watermark_ms, proven.lag_ms);
  quiet_until_ms_ = 0;
  publish();
}

void slot_watermarks::raise(entry& x, uint64_t watermark_ms) {
  x.watermark_ms = std::max(x.watermark_ms, watermark_ms);
  highest_ms_ = std::max(highest_ms_, watermark_ms);
}

void slot_watermarks::raise_all(uint64_t watermark_ms) {
  COVEY_CHECK(kept_.empty());
  for (auto& group : groups_)
    for (auto& x : group.slots)
      raise(x, watermark_ms);
  quiet_until_ms_ = 0;
}

void slot_watermarks::stored(const core::group_slot& at,
                             const core::record& r) {
  due_times due;
  due.add(r);
  auto* x = find(at);
  if (x == nullptr)
    return;
  x->due.add(due);
  if (due.entries_ms != due_times::none)
    if (auto now_ms = node_->date_us() / core::us_per_ms;
        due.entries_ms < now_ms)
      x->horizon.expired_key_arrived(now_ms);
  if (due.expired_ms != due_times::none)
    quiet_until_ms_ = std::min(quiet_until_ms_, due.expired_ms + delay_ms_);
  if (std::min(due.gone_ms, due.entries_ms) < x->watermark_ms)
    quiet_until_ms_ = 0;
}

bool slot_watermarks::is_due(const entry& x, uint64_t now_ms) const {
  return x.due.gone_ms < x.purge_limit_ms()
         || x.due.entries_ms < x.expiry_limit_ms()
         || (x.due.expired_ms != due_times::none
             && x.due.expired_ms + delay_ms_ <= now_ms);
}

std::optional<core::group_slot> slot_watermarks::next_due(uint64_t now_ms) {
  if (now_ms < quiet_until_ms_ || groups_.empty())
    return std::nullopt;
  auto least = due_times::none;
  for (size_t n = groups_.size() * (end_ - first_); n > 0; --n) {
    if (slot_ == end_ - first_) {
      slot_ = 0;
      group_ = (group_ + 1) % groups_.size();
    }
    auto& x = groups_[group_].slots[slot_++];
    if (is_due(x, now_ms)) {
      x.due = {};
      return core::group_slot{groups_[group_].group,
                              static_cast<uint16_t>(first_ + slot_ - 1)};
    }
    if (x.due.expired_ms != due_times::none)
      least = std::min(least, x.due.expired_ms + delay_ms_);
  }
  quiet_until_ms_ = least;
  return std::nullopt;
}

void slot_watermarks::looked(const core::group_slot& at,
                             const due_times& left) {
  find(at)->due.add(left);
}

void slot_watermarks::look_again(const core::group_slot& at) {
  find(at)->due = {0, 0};
  quiet_until_ms_ = 0;
}

void slot_watermarks::look_again_at_all(uint32_t group) {
  for (auto slot = first_; slot < end_; ++slot)
    look_again({group, static_cast<uint16_t>(slot)});
}

bool slot_watermarks::has_unscanned_slots() const {
  for (const auto& group : groups_)
    for (const auto& x : group.slots)
      if (x.due.expired_ms == 0 && x.due.gone_ms == 0)
        return true;
  return false;
}

status slot_watermarks::keep(storage::session& session,
                             const core::group_slot& at) {
  const auto& x = *find(at);
  COVEY_CHECK(x.purge_limit_ms() > 0);
  return x.kept_ms >= x.watermark_ms ? status::ok : save(session, at);
}

status slot_watermarks::postpone_purging(storage::session& session,
                                         const core::group_slot& at) {
  auto& x = *find(at);
  // This node's clock may be slow too.
  x.postponed_until_ms = std::max(
    {x.postponed_until_ms, x.watermark_ms, node_->date_us() / core::us_per_ms});
  return save(session, at);
}

status slot_watermarks::save(storage::session& session,
                             const core::group_slot& at) {
  const auto& x = *find(at);
  kept_.push_back(at);
  std::string row;
  core::byte_writer out{row};
  out.u64(x.watermark_ms);
  if (x.purge_limit_ms() == 0)
    out.u64(x.postponed_until_ms);
  return session.put(storage::system_table,
                     storage::watermark_row(shard_, at.group, at.slot), row);
}

void slot_watermarks::committed() {
  for (const auto& at : kept_) {
    auto& x = *find(at);
    x.kept_ms = x.watermark_ms;
  }
  kept_.clear();
}

void slot_watermarks::rolled_back() {
  kept_.clear();
}

void slot_watermarks::publish() const {
  uint64_t slots = 0;
  uint64_t oldest = 0;
  for (const auto& group : groups_)
    for (const auto& x : group.slots)
      if (x.watermark_ms > 0) {
        oldest
          = slots++ == 0 ? x.watermark_ms : std::min(oldest, x.watermark_ms);
      }
  node_->statistics.watermarks[shard_].slots = slots;
  node_->statistics.watermarks[shard_].oldest_ms = oldest;
}

} // namespace covey
