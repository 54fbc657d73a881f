// The contents of `table_record::settings`.

#include "covey/core/dynamodb/api/tables/table_settings.hpp"

namespace covey::core::dynamodb {

namespace {

/// The first byte. Any change of the layout needs a new one.
constexpr uint8_t settings_format = 1;
/// The same, followed by the insights. Release 0.5 cannot read it.
constexpr uint8_t insights_format = 2;

void encode_capacity(byte_writer& out, const capacity& x) {
  for (const auto* units : {&x.provisioned, &x.on_demand, &x.warm})
    for (auto value : *units)
      out.varint(static_cast<uint64_t>(value));
  out.varint(x.increased_ms);
  out.varint(x.decreased_ms);
  out.varint(x.decreases);
}

capacity decode_capacity(byte_reader& in) {
  capacity result;
  for (auto* units : {&result.provisioned, &result.on_demand, &result.warm})
    for (auto& value : *units)
      value = static_cast<int64_t>(in.varint());
  result.increased_ms = in.varint();
  result.decreased_ms = in.varint();
  result.decreases = in.varint();
  return result;
}

} // namespace

std::string encode(const table_settings& x) {
  std::string result;
  byte_writer out{result};
  out.u8(x.insights.empty() ? settings_format : insights_format);
  out.u8(x.is_on_demand ? 1 : 0);
  out.varint(x.on_demand_ms);
  encode_capacity(out, x.throughput);
  out.varint(x.index_throughput.size());
  for (const auto& [name, throughput] : x.index_throughput) {
    out.bytes(name);
    encode_capacity(out, throughput);
  }
  out.u8(x.is_protected ? 1 : 0);
  out.bytes(x.table_class);
  out.bytes(x.kms_key);
  encode_tags(out, x.tags);
  if (!x.insights.empty())
    encode_insights(out, x.insights);
  return result;
}

table_settings decode_table_settings(std::string_view bytes) {
  table_settings result;
  if (bytes.empty())
    return result;
  byte_reader in{bytes};
  auto format = in.u8();
  result.is_on_demand = in.u8() != 0;
  result.on_demand_ms = in.varint();
  result.throughput = decode_capacity(in);
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto name = in.bytes();
    result.index_throughput.emplace(name, decode_capacity(in));
  }
  result.is_protected = in.u8() != 0;
  result.table_class = in.bytes();
  result.kms_key = in.bytes();
  result.tags = decode_tags(in);
  if (format == insights_format)
    result.insights = decode_insights(in);
  if ((format != settings_format && format != insights_format) || !in.done())
    throw api_error{
      "InternalServerError",
      "The table's settings are damaged or have an unknown format"};
  return result;
}

void encode_tags(byte_writer& out, const tag_map& x) {
  out.varint(x.size());
  for (const auto& [key, value] : x) {
    out.bytes(key);
    out.bytes(value);
  }
}

tag_map decode_tags(byte_reader& in) {
  tag_map result;
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto key = in.bytes();
    result.emplace(key, in.bytes());
  }
  return result;
}

void encode_insights(byte_writer& out, const insights_map& x) {
  out.varint(x.size());
  for (const auto& [index, insights] : x) {
    out.bytes(index);
    out.u8(static_cast<uint8_t>(insights.mode));
    out.varint(insights.updated_ms);
  }
}

insights_map decode_insights(byte_reader& in) {
  insights_map result;
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto index = in.bytes();
    result.emplace(index, enabled_insights{static_cast<insights_mode>(in.u8()),
                                           in.varint()});
  }
  return result;
}

} // namespace covey::core::dynamodb
