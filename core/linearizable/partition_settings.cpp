#include "covey/core/linearizable/partition_settings.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: the flags of the settings are stored.
constexpr unsigned settings_flag_merge = 1;
constexpr unsigned settings_flag_ordered = 2;
// In the byte whose lowest bit means read-only.
constexpr unsigned settings_flag_standby = 2;
constexpr unsigned settings_flag_evicts = 4;

eviction_settings eviction_of(const keyspace& ks, uint32_t partition) {
  // Only leaders of release 0.5.0 evict at the share that follows from this.
  constexpr uint64_t usable_bytes_per_mb = (1 << 20) * 98 / 100;
  constexpr uint64_t tracked_keys_per_mb = 16 << 10;
  constexpr uint64_t max_tracked_keys = 4 << 20;
  constexpr uint64_t min_tracked_keys = 256;
  if (!ks.evicts() || ks.standby != 0)
    return {};
  auto range = range_of_partition(ks, partition);
  uint64_t slots = range.empty() ? 0 : range.end - range.first;
  auto tracked
    = std::min(ks.quota.max_mb * tracked_keys_per_mb, max_tracked_keys);
  auto is_paused = ks.read_only || slots == 0;
  // A merge adds the keys before it adds their slots.
  if (const auto& x = ks.layout.merge;
      x && x->target == partition && !x->retired) {
    auto added = range_of_partition(ks, x->source);
    slots += added.end - added.first;
  }
  return {ks.eviction,
          is_paused
            ? UINT64_MAX
            : ks.quota.max_mb * usable_bytes_per_mb / slot_count * slots,
          std::max(tracked * slots / slot_count, min_tracked_keys)};
}

} // namespace

partition_settings settings_of(const keyspace& ks, uint32_t partition,
                               const epoch_id& epoch) {
  partition_settings result{epoch, ks.is_closing(), ks.read_only,
                            ks.default_ttl_s, ks.feed};
  result.standby = ks.standby;
  result.eviction = eviction_of(ks, partition);
  result.feed.max_mb = feed_limit_mb(ks);
  if (!ks.layout.may_split)
    return result;
  result.split = {true, range_of_partition(ks, partition)};
  result.split.limits = ks.layout.limits;
  if (const auto& x = ks.layout.pending;
      x && (x->source == partition || x->target.id == partition)) {
    result.split.split = x->target.era;
    result.split.split_slot = x->target.first_slot;
    result.split.split_key = x->target.first_key;
  }
  // A retired source stays frozen, because its settings still name the merge.
  if (const auto& x = ks.layout.merge;
      x
      && (x->source == partition || (x->target == partition && !x->retired))) {
    result.split.split = x->era;
    result.split.split_slot = range_of_partition(ks, x->source).first;
    result.split.is_merge = true;
  }
  result.split.is_ordered = ks.layout.is_ordered;
  if (ks.layout.is_ordered && !result.split.range.empty())
    result.split.keys = keys_of_partition(ks, partition);
  return result;
}

std::string effects_of(const partition_settings& x) {
  auto row = encode_logged_epoch(x.epoch);
  byte_writer out{row};
  out.u8(x.is_closed ? 1 : 0);
  out.u8(static_cast<uint8_t>(
    (x.is_read_only ? 1 : 0) | (x.standby != 0 ? settings_flag_standby : 0)
    | (x.eviction.is_on() ? settings_flag_evicts : 0)));
  if (x.standby != 0)
    out.u32(x.standby);
  if (x.eviction.is_on()) {
    out.u8(static_cast<uint8_t>(x.eviction.policy));
    out.varint(x.eviction.max_bytes);
    out.varint(x.eviction.tracked_keys);
  }
  out.varint(x.default_ttl_s);
  if (x.feed.is_on() || x.split.may_split)
    write_feed_settings(out, x.feed);
  if (x.split.may_split) {
    out.varint(x.split.range.first);
    out.varint(x.split.range.end);
    out.varint(x.split.split);
    out.varint(x.split.split_slot);
    write_split_limits(out, x.split.limits);
  }
  if (x.split.is_merge || x.split.is_ordered) {
    out.u8(
      static_cast<uint8_t>((x.split.is_merge ? settings_flag_merge : 0)
                           | (x.split.is_ordered ? settings_flag_ordered : 0)));
    out.bytes(x.split.keys.first);
    out.bytes(x.split.keys.end);
    out.bytes(x.split.split_key);
  }
  std::string result;
  append_effect(result, row_key::settings, row);
  COVEY_CHECK(result.size() <= max_settings_effects_bytes);
  return result;
}

partition_settings read_settings(row_reader& rows) {
  return decode_settings(rows.get(row_key::settings).value_or(""));
}

partition_settings decode_settings(std::string_view row) {
  byte_reader in{row};
  partition_settings result{{in.varint(), in.varint()}, in.u8() != 0};
  unsigned access = in.u8();
  result.is_read_only = (access & 1U) != 0;
  if ((access & settings_flag_standby) != 0)
    result.standby = in.u32();
  if ((access & settings_flag_evicts) != 0)
    result.eviction
      = {static_cast<eviction_policy>(in.u8()), in.varint(), in.varint()};
  result.default_ttl_s = in.varint();
  if (in.remaining() > 0)
    result.feed = read_feed_settings(in);
  auto slot = [&in] {
    return static_cast<uint32_t>(in.varint());
  };
  if (in.remaining() > 0)
    result.split
      = {true, {slot(), slot()}, in.varint(), slot(), read_split_limits(in)};
  if (in.remaining() > 0) {
    unsigned flags = in.u8();
    result.split.is_merge = (flags & settings_flag_merge) != 0;
    result.split.is_ordered = (flags & settings_flag_ordered) != 0;
    result.split.keys.first = in.bytes();
    result.split.keys.end = in.bytes();
    result.split.split_key = in.bytes();
  }
  return in.ok() ? result : partition_settings{};
}

std::string encode_logged_epoch(const epoch_id& x) {
  std::string result;
  byte_writer out{result};
  out.varint(x.generation);
  out.varint(x.number);
  return result;
}

std::optional<epoch_id> decode_logged_epoch(std::string_view bytes) {
  byte_reader in{bytes};
  epoch_id result{in.varint(), in.varint()};
  return in.ok() ? std::optional{result} : std::nullopt;
}

} // namespace covey::core
