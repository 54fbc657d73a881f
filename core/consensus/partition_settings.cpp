#include "covey/core/consensus/partition_settings.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/ring/partition_ranges.hpp"
#include "covey/core/types/row_format.hpp"

namespace covey::core {

partition_settings settings_of(const keyspace& ks, uint32_t partition,
                               const epoch_id& epoch) {
  partition_settings result{epoch, ks.is_closing(), ks.read_only,
                            ks.default_ttl_s, ks.feed};
  if (!ks.layout.may_split)
    return result;
  result.split = {true, range_of_partition(ks, partition)};
  result.split.limits = ks.layout.limits;
  if (const auto& x = ks.layout.pending;
      x && (x->source == partition || x->target.id == partition)) {
    result.split.split = x->target.era;
    result.split.split_slot = x->target.first_slot;
  }
  return result;
}

std::string effects_of(const partition_settings& x) {
  auto row = encode_logged_epoch(x.epoch);
  byte_writer out{row};
  out.u8(x.is_closed ? 1 : 0);
  out.u8(x.is_read_only ? 1 : 0);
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
  partition_settings result{
    {in.varint(), in.varint()}, in.u8() != 0, in.u8() != 0, in.varint()};
  if (in.remaining() > 0)
    result.feed = read_feed_settings(in);
  auto slot = [&in] {
    return static_cast<uint32_t>(in.varint());
  };
  if (in.remaining() > 0)
    result.split
      = {true, {slot(), slot()}, in.varint(), slot(), read_split_limits(in)};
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
