#include "covey/core/leaderless/repair/hint_report.hpp"

#include <utility>

namespace covey::core {

namespace {

constexpr uint8_t hint_report_format = 1;

} // namespace

std::string encode(const hint_report& x) {
  std::string result;
  byte_writer out{result};
  out.u8(hint_report_format);
  out.u64(x.as_of_ms);
  x.slots.write(out);
  return result;
}

std::optional<hint_report> decode_hint_report(std::string_view bytes) {
  byte_reader in{bytes};
  auto format = in.u8();
  auto as_of_ms = in.u64();
  auto slots = slot_set::read(in);
  if (format != hint_report_format || !slots || !in.done())
    return std::nullopt;
  return hint_report{as_of_ms, std::move(*slots)};
}

void hinted_slots::add(const uuid& target, const slot_set& slots) {
  by_target_[target].insert(slots);
  all_.insert(slots);
}

void hinted_slots::add(const uuid& target, uint16_t slot) {
  by_target_[target].insert(slot);
  all_.insert(slot);
}

void hinted_slots::forget(const uuid& target) {
  if (by_target_.erase(target) == 0)
    return;
  all_ = {};
  for (const auto& entry : by_target_)
    all_.insert(entry.second);
}

} // namespace covey::core
