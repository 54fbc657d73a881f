#include "covey/core/leaderless/repair/watermark_prover.hpp"

#include "covey/core/leaderless/repair/carrier_change.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

namespace covey::core {

namespace {

constexpr uint8_t former_carriers_format = 1;

} // namespace

watermark_prover::watermark_prover(member_index self,
                                   std::shared_ptr<const cluster_view> view,
                                   uint64_t margin_ms)
  : self_(self), view_(std::move(view)), margin_ms_(margin_ms) {
  assume_any_carrier();
  place_proofs({});
}

void watermark_prover::assume_any_carrier() {
  ledger_ = {};
  groups_.clear();
  auto all = slot_set::all();
  for (member_index m = 0; m < view_->members(); ++m)
    if (view_->at(m).state != member_state::removed)
      ledger_.add_former(m, all, view_->id().number);
}

void watermark_prover::adopt(std::shared_ptr<const cluster_view> next) {
  auto change = carrier_change_of(*view_, *next);
  view_ = std::move(next);
  if (!change) {
    assume_any_carrier();
    place_proofs({});
    return;
  }
  for (const auto& [m, slots] : change->dropped)
    ledger_.add_former(m, slots, view_->id().number);
  for (member_index m = 0; m < view_->members(); ++m)
    if (view_->at(m).state == member_state::removed)
      ledger_.forget(m);
  place_proofs(change->changed);
}

void watermark_prover::place_proofs(
  const std::map<uint32_t, slot_set>& changed) {
  for (const auto& ks : view_->keyspaces()) {
    auto& group = groups_[ks.group];
    group.homes = ks.slots->now;
  }
  for (auto& [id, group] : groups_) {
    auto restarted = changed.find(id);
    if (restarted == changed.end() && !group.slots.empty())
      continue;
    auto before = std::exchange(group.slots, {});
    auto old = before.begin();
    for (uint32_t s = 0; s < slot_count; ++s) {
      auto slot = static_cast<uint16_t>(s);
      while (old != before.end() && old->slot < slot)
        ++old;
      if (!group.homes->at(slot).is_home(self_))
        continue;
      auto continues = old != before.end() && old->slot == slot
                       && !restarted->second.contains(slot);
      group.slots.push_back(continues ? *old : slot_proof{slot, {}, 0});
    }
  }
}

void watermark_prover::restart() {
  ledger_.forget_times();
  epoch_ms_ = 0;
  for (auto& entry : groups_)
    for (auto& x : entry.second.slots)
      x = {x.slot, {}, 0};
}

void watermark_prover::take(member_index from, hint_report report) {
  if (from < view_->members() && view_->at(from).state != member_state::removed)
    ledger_.take(from, std::move(report));
}

bool watermark_prover::review(const carrier_statuses& status_of,
                              uint64_t now_ms) {
  std::vector<uint64_t> heard;
  for (member_index m = 0; m < view_->members(); ++m) {
    if (!votes(view_->at(m)))
      continue;
    auto status = status_of(m);
    heard.push_back(
      status.adopted == view_->id().number ? ledger_.heard_ms(m, status) : 0);
  }
  auto majority = heard.begin() + static_cast<ptrdiff_t>(heard.size() / 2);
  std::nth_element(heard.begin(), majority, heard.end(), std::greater<>{});
  epoch_ms_ = *majority;
  return ledger_.review(status_of, now_ms, margin_ms_);
}

uint64_t
watermark_prover::carriers_ms(const preference_list& list, uint16_t slot,
                              const carrier_statuses& status_of) const {
  uint64_t result = UINT64_MAX;
  for (auto m : list) {
    auto status = status_of(m);
    // In an earlier epoch it may still accept records from a removed member.
    if (status.adopted < view_->id().number)
      return 0;
    result = std::min(result, ledger_.clear_since_ms(m, status, slot));
  }
  return result;
}

std::vector<proven_watermark>
watermark_prover::advance(uint32_t first, uint32_t end,
                          const carrier_statuses& status_of,
                          const comparisons& compared, uint64_t now_ms) {
  std::vector<proven_watermark> result;
  for (auto& [id, group] : groups_) {
    auto& slots = group.slots;
    auto i = std::lower_bound(slots.begin(), slots.end(), first);
    for (; i != slots.end() && i->slot < end; ++i) {
      if (ledger_.blocked().contains(i->slot)) {
        i->proof.restart();
        continue;
      }
      auto list = group.homes->at(i->slot);
      purge_evidence x{now_ms, carriers_ms(list, i->slot, status_of), now_ms,
                       epoch_ms_};
      // While the slot moves, its future replicas count too.
      for (uint32_t j = 0; j < list.homes; ++j)
        if (list[j] != self_)
          x.equal_ms = std::min(x.equal_ms,
                                compared.began_us(id, list[j], i->slot) / 1000);
      auto watermark_ms = i->proof.advance(x, margin_ms_);
      if (watermark_ms > i->returned_ms) {
        i->returned_ms = watermark_ms;
        result.push_back({id, i->slot, watermark_ms});
      }
    }
  }
  return result;
}

std::vector<proven_watermark>
watermark_prover::check_expiry(uint32_t first, uint32_t end,
                               const comparisons& checked,
                               const std::function<bool(member_index)>& is_full,
                               const std::function<bool(member_index)>& is_up) {
  std::vector<proven_watermark> result;
  for (const auto& ks : view_->keyspaces()) {
    if (!ks.is_mergeable())
      continue;
    auto& slots = groups_.at(ks.group).slots;
    auto i = std::lower_bound(slots.begin(), slots.end(), first);
    for (; i != slots.end() && i->slot < end; ++i) {
      auto list = ks.at(i->slot);
      const auto* last = list.begin() + list.homes;
      if (std::none_of(list.begin(), last, is_full))
        continue;
      // A former replica that is down has not handed over its records. One that
      // is up may never be released, because of its hints for the full one.
      if (auto former = ledger_.former_carriers(i->slot);
          !std::all_of(former.begin(), former.end(), is_up))
        continue;
      uint64_t began_ms = UINT64_MAX;
      for (const auto* m = list.begin(); m != last; ++m)
        if (*m != self_)
          began_ms = std::min(began_ms,
                              checked.began_us(ks.group, *m, i->slot) / 1000);
      // A sole replica lacks nothing, so its watermark advances.
      if (list.homes > 1 && began_ms > i->checked_ms) {
        i->checked_ms = began_ms;
        result.push_back({ks.group, i->slot, began_ms});
      }
    }
  }
  return result;
}

purge_delays watermark_prover::delays(const carrier_statuses& status_of,
                                      uint64_t before_ms) const {
  purge_delays result;
  for (const auto& entry : groups_)
    for (const auto& x : entry.second.slots) {
      auto list = entry.second.homes->at(x.slot);
      auto carriers = ledger_.former_carriers(x.slot);
      carriers.insert(carriers.end(), list.begin(), list.end());
      std::set<member_index> late;
      for (auto m : carriers)
        if (ledger_.clear_since_ms(m, status_of(m), x.slot) < before_ms)
          late.insert(m);
      for (auto m : late)
        ++result.members[m];
      ++result.slots;
      result.delayed += late.empty() ? 0 : 1;
    }
  return result;
}

std::string watermark_prover::encode() const {
  std::string result;
  byte_writer out{result};
  out.u8(former_carriers_format);
  out.u64(epoch_hash(view_->epoch()));
  ledger_.write(out);
  return result;
}

bool watermark_prover::restore(std::string_view bytes) {
  byte_reader in{bytes};
  if (in.u8() != former_carriers_format
      || in.u64() != epoch_hash(view_->epoch()))
    return false;
  auto ledger = carrier_ledger::read(in, view_->epoch());
  if (!ledger || !in.done())
    return false;
  ledger_ = std::move(*ledger);
  return true;
}

} // namespace covey::core
