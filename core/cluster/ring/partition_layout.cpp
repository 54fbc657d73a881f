#include "covey/core/cluster/ring/partition_layout.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: the flags of a layout are stored.
constexpr unsigned layout_has_split = 1;
constexpr unsigned layout_is_ordered = 2;
constexpr unsigned layout_has_transactions = 4;
constexpr unsigned layout_has_merge = 8;
constexpr unsigned layout_has_merged = 16;
constexpr unsigned layout_skips_labels = 32;

/// Calls `f` with the first key of each partition that has one.
template <class Layout, class F>
void for_each_first_key(Layout& x, F f) {
  if (!x.is_ordered)
    return;
  for (auto& partition : x.added)
    f(partition.first_key);
  if (x.pending)
    f(x.pending->target.first_key);
}

void write_added_partition(byte_writer& out, const added_partition& x) {
  out.u32(x.id);
  out.u32(x.first_slot);
  out.u32(x.placing_slot);
  out.u64(x.era);
  out.varint(x.founders.size());
  for (auto voter : x.founders)
    out.u64(voter);
}

added_partition read_added_partition(byte_reader& in) {
  added_partition result{in.u32(), in.u32(), in.u32(), in.u64()};
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.founders.push_back(in.u64());
  return result;
}

} // namespace

void write_split_limits(byte_writer& out, const split_limits& x) {
  out.u8(x.is_automatic ? 1 : 0);
  out.u32(x.max_mb);
  out.u32(x.max_ops);
}

split_limits read_split_limits(byte_reader& in) {
  return {in.u8() != 0, in.u32(), in.u32()};
}

void splits_change::apply_to(partition_layout& x) const {
  if (what == mode::off || what == mode::manual)
    x.limits = {};
  x.has_transactions = transactions.value_or(x.has_transactions);
  x.may_split = what ? what != mode::off : x.may_split || x.has_transactions;
  x.limits
    = {x.limits.is_automatic || what == mode::automatic,
       max_mb.value_or(x.limits.max_mb), max_ops.value_or(x.limits.max_ops)};
}

std::optional<splits_change::mode> parse_split_mode(std::string_view text) {
  using mode = splits_change::mode;
  if (text == "off")
    return mode::off;
  if (text == "manual")
    return mode::manual;
  return text == "auto" ? std::optional{mode::automatic} : std::nullopt;
}

const char* split_mode_of(const partition_layout& x) {
  return !x.may_split ? "off" : x.limits.is_automatic ? "auto" : "manual";
}

void write_layout(byte_writer& out, const partition_layout& x) {
  write_split_limits(out, x.limits);
  out.u32(x.targets_founded);
  out.varint(x.added.size());
  for (const auto& partition : x.added)
    write_added_partition(out, partition);
  out.u8(static_cast<uint8_t>(
    (x.pending ? layout_has_split : 0) | (x.is_ordered ? layout_is_ordered : 0)
    | (x.has_transactions ? layout_has_transactions : 0)
    | (x.merge ? layout_has_merge : 0) | (x.merges != 0 ? layout_has_merged : 0)
    | (x.skipped_labels.empty() ? 0 : layout_skips_labels)));
  if (x.pending) {
    out.u32(x.pending->source);
    write_added_partition(out, x.pending->target);
    out.u32(x.pending->restarts);
  }
  for_each_first_key(x, [&out](const std::string& key) {
    out.bytes(key);
  });
  if (x.merges != 0)
    out.u32(x.merges);
  if (!x.skipped_labels.empty())
    out.varint(x.skipped_labels.size());
  for (auto label : x.skipped_labels)
    out.u32(label);
  if (!x.merge)
    return;
  out.u32(x.merge->source);
  out.u32(x.merge->target);
  out.u64(x.merge->era);
  out.u8(x.merge->retired ? 1 : 0);
  if (x.merge->retired)
    write_added_partition(out, *x.merge->retired);
}

partition_layout read_layout(byte_reader& in) {
  partition_layout result;
  result.may_split = true;
  result.limits = read_split_limits(in);
  result.targets_founded = in.u32();
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.added.push_back(read_added_partition(in));
  unsigned flags = in.u8();
  result.is_ordered = (flags & layout_is_ordered) != 0;
  result.has_transactions = (flags & layout_has_transactions) != 0;
  if ((flags & layout_has_split) != 0)
    result.pending = {in.u32(), read_added_partition(in), in.u32()};
  for_each_first_key(result, [&in](std::string& key) {
    key = in.bytes();
  });
  if ((flags & layout_has_merged) != 0)
    result.merges = in.u32();
  if ((flags & layout_skips_labels) != 0)
    for (auto n = in.varint(); n > 0 && in.ok(); --n)
      result.skipped_labels.push_back(in.u32());
  if ((flags & layout_has_merge) != 0)
    result.merge
      = {in.u32(), in.u32(), in.u64(),
         in.u8() != 0 ? std::optional{read_added_partition(in)} : std::nullopt};
  return result;
}

} // namespace covey::core
