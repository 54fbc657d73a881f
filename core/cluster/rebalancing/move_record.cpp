#include "covey/core/cluster/rebalancing/move_record.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"

namespace covey::core {

namespace {

constexpr uint8_t move_format = 1;

/// Slots that follow each other in one group.
struct run_of_slots {
  group_slot first;
  uint32_t count = 0;
};

} // namespace

std::string encode(const move_record& x) {
  std::vector<run_of_slots> runs;
  for (const auto& at : x.done) {
    if (!runs.empty() && runs.back().first.group == at.group
        && runs.back().first.slot + runs.back().count == at.slot)
      ++runs.back().count;
    else
      runs.push_back({at, 1});
  }
  std::string result;
  byte_writer out{result};
  out.u8(move_format);
  out.u64(x.since.generation);
  out.u64(x.since.number);
  out.varint(runs.size());
  for (const auto& run : runs) {
    out.u32(run.first.group);
    out.u16(run.first.slot);
    out.u16(static_cast<uint16_t>(run.count - 1));
  }
  return result;
}

std::optional<move_record> decode_move_record(std::string_view bytes) {
  byte_reader in{bytes};
  move_record result;
  auto version = in.u8();
  result.since.generation = in.u64();
  result.since.number = in.u64();
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto group = in.u32();
    uint32_t first = in.u16();
    auto end = first + in.u16() + 1;
    if (end > slot_count)
      return std::nullopt;
    for (auto slot = first; slot < end; ++slot)
      result.done.push_back({group, static_cast<uint16_t>(slot)});
  }
  // Sizes and orders have other spellings.
  if (version != move_format || !in.done() || encode(result) != bytes)
    return std::nullopt;
  return result;
}

} // namespace covey::core
