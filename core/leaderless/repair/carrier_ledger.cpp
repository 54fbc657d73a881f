#include "covey/core/leaderless/repair/carrier_ledger.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace covey::core {

void carrier_ledger::add_former(member_index m, const slot_set& slots,
                                uint64_t epoch) {
  auto& x = former_[m];
  auto& dropped = x.adopted_ms == 0 ? x.timed : x.queued;
  dropped.slots.insert(slots);
  dropped.epoch = epoch;
  blocked_.insert(slots);
}

void carrier_ledger::forget(member_index m) {
  has_released_ = former_.erase(m) > 0 || has_released_;
  reports_.erase(m);
}

void carrier_ledger::take(member_index m, hint_report report) {
  reports_[m] = std::move(report);
}

void carrier_ledger::forget_times() {
  reports_.clear();
  for (auto& entry : former_)
    entry.second.adopted_ms = 0;
}

bool carrier_ledger::release(member_index m, former_carrier& x,
                             uint64_t carriers_ms, uint64_t after_ms) {
  auto report = reports_.find(m);
  auto released = false;
  if (carriers_ms >= after_ms)
    released = x.timed.slots.intersect({});
  else if (report != reports_.end() && report->second.as_of_ms >= after_ms)
    released = x.timed.slots.intersect(report->second.slots);
  else
    return false;
  if (!x.queued.slots.empty()) {
    x.timed.slots.insert(x.queued.slots);
    x.timed.epoch = std::max(x.timed.epoch, x.queued.epoch);
    x.queued = {};
    x.adopted_ms = 0;
  }
  return released;
}

bool carrier_ledger::review(const carrier_statuses& status_of, uint64_t now_ms,
                            uint64_t margin_ms) {
  for (auto i = former_.begin(); i != former_.end();) {
    auto& [m, x] = *i;
    auto status = status_of(m);
    if (x.adopted_ms == 0 && status.adopted >= x.timed.epoch)
      x.adopted_ms = now_ms;
    // A write that it accepted before adopting the epoch is stored or has
    // expired one margin later.
    if (x.adopted_ms != 0
        && release(m, x, status.carriers_ms, x.adopted_ms + margin_ms))
      has_released_ = true;
    i = x.timed.slots.empty() ? former_.erase(i) : std::next(i);
  }
  if (!std::exchange(has_released_, false))
    return false;
  blocked_ = {};
  for (const auto& entry : former_) {
    blocked_.insert(entry.second.timed.slots);
    blocked_.insert(entry.second.queued.slots);
  }
  return true;
}

std::vector<member_index> carrier_ledger::former_carriers(uint16_t slot) const {
  std::vector<member_index> result;
  for (const auto& [m, x] : former_)
    if (x.timed.slots.contains(slot) || x.queued.slots.contains(slot))
      result.push_back(m);
  return result;
}

uint64_t carrier_ledger::clear_since_ms(member_index m,
                                        const carrier_status& status,
                                        uint16_t slot) const {
  auto report = reports_.find(m);
  return report == reports_.end() || report->second.slots.contains(slot)
           ? status.carriers_ms
           : std::max(status.carriers_ms, report->second.as_of_ms);
}

uint64_t carrier_ledger::heard_ms(member_index m,
                                  const carrier_status& status) const {
  auto report = reports_.find(m);
  return std::max(status.carriers_ms,
                  report == reports_.end() ? 0 : report->second.as_of_ms);
}

void carrier_ledger::write(byte_writer& out) const {
  out.varint(former_.size());
  for (const auto& [m, x] : former_) {
    auto slots = x.timed.slots;
    slots.insert(x.queued.slots);
    out.u16(m);
    slots.write(out);
  }
}

std::optional<carrier_ledger> carrier_ledger::read(byte_reader& in,
                                                   const epoch& current) {
  carrier_ledger result;
  auto count = in.varint();
  if (!in.ok() || count > current.members.size())
    return std::nullopt;
  for (; count > 0; --count) {
    auto m = in.u16();
    auto slots = slot_set::read(in);
    if (!slots || m >= current.members.size())
      return std::nullopt;
    result.add_former(m, *slots, current.id.number);
  }
  return result;
}

} // namespace covey::core
