#include "covey/core/dynamodb/rows/call_format.hpp"

#include "covey/core/dynamodb/values/api_error.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint8_t item_format = 1;

void write_flag(byte_writer& out, bool x) {
  out.u8(x ? 1 : 0);
}

} // namespace

void check_intact(const byte_reader& in) {
  if (!in.ok())
    throw api_error{"InternalServerError",
                    "A value in the DynamoDB keyspace is damaged, or was not "
                    "written by the DynamoDB port; check the nodes' logs"};
}

byte_reader reader_of_format(std::string_view bytes, uint8_t format) {
  byte_reader in{bytes};
  if (in.u8() != format)
    in.raw(UINT64_MAX);
  return in;
}

bool take_extension(byte_reader& in) {
  auto rest = in;
  if (rest.u8() != extended_reply)
    return false;
  in = rest;
  return true;
}

item stored_item::decode() const {
  byte_reader in{attributes};
  return read_item(in);
}

item stored_item::decode(const std::vector<std::string>& names) const {
  byte_reader in{attributes};
  return read_part_of_item(in, names);
}

std::string encode_attributes(const item& x) {
  std::string result;
  byte_writer out{result};
  write_item(out, x);
  return result;
}

std::string encode(const stored_item& x, uint64_t time_ms) {
  constexpr size_t max_header_bytes = 16;
  std::string result;
  result.reserve(max_header_bytes + x.attributes.size());
  byte_writer out{result};
  out.u8(item_format);
  // No release reads the time, or the reserved number after it.
  out.varint(time_ms);
  out.varint(0);
  out.varint(x.size);
  out.raw(x.attributes);
  return result;
}

stored_item decode_stored_item(std::string_view bytes) {
  auto in = reader_of_format(bytes, item_format);
  in.varint();
  in.varint();
  stored_item result{in.varint(), in.raw(in.remaining())};
  check_intact(in);
  return result;
}

void write_optional_item(byte_writer& out, const std::optional<item>& x) {
  write_flag(out, x.has_value());
  if (x)
    write_item(out, *x);
}

std::optional<item> read_optional_item(byte_reader& in) {
  return in.u8() != 0 ? std::optional{read_item(in)} : std::nullopt;
}

void write_condition(byte_writer& out, const std::optional<expression>& x) {
  write_flag(out, x.has_value());
  if (x)
    write_expression(out, *x);
}

std::optional<expression> read_condition(byte_reader& in) {
  return in.u8() != 0 ? std::optional{read_expression(in)} : std::nullopt;
}

void write_request(byte_writer& out, const item_write& x) {
  out.u8(static_cast<uint8_t>(x.what));
  write_condition(out, x.condition);
  write_update(out, x.update);
  for (auto flag : {x.returns_old, x.returns_new, x.returns_old_on_failure,
                    x.creates_empty_item})
    write_flag(out, flag);
  out.varint(size_of(x.attributes));
  write_item(out, x.attributes);
}

received_write read_request(byte_reader& in) {
  received_write result{{static_cast<item_write::kind>(in.u8()),
                         {},
                         read_condition(in),
                         read_update(in),
                         in.u8() != 0,
                         in.u8() != 0,
                         in.u8() != 0,
                         in.u8() != 0},
                        {in.varint(), in.raw(in.remaining())}};
  check_intact(in);
  return result;
}

void write_outcome_to(byte_writer& out, const write_outcome& x) {
  out.u8(static_cast<uint8_t>(x.what));
  out.bytes(x.error);
  write_optional_item(out, x.old);
  write_optional_item(out, x.next);
  out.varint(x.bytes);
  write_flag(out, x.has_deliveries);
  for (auto [part, units] : x.indexes) {
    out.u32(part);
    out.u32(units);
  }
}

write_outcome read_outcome(byte_reader& in) {
  write_outcome x{static_cast<write_outcome::kind>(in.u8()),
                  std::string{in.bytes()},
                  read_optional_item(in),
                  read_optional_item(in),
                  in.varint(),
                  {},
                  in.u8() != 0};
  while (in.ok() && in.remaining() > 0)
    x.indexes.push_back({in.u32(), in.u32()});
  check_intact(in);
  return x;
}

std::string encode(const stream_record& x) {
  std::string result;
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(x.what));
  out.varint(x.time_ms);
  write_item(out, x.key);
  write_optional_item(out, x.old);
  write_optional_item(out, x.next);
  return result;
}

stream_record decode_stream_record(std::string_view bytes) {
  byte_reader in{bytes};
  stream_record x{in.varint(),
                  static_cast<stream_record::kind>(in.u8()),
                  in.varint(),
                  read_item(in),
                  read_optional_item(in),
                  read_optional_item(in)};
  if (in.remaining() > 0)
    x.latest_earlier_ms = in.varint();
  check_intact(in);
  return x;
}

uint64_t time_of_record(std::string_view bytes) {
  byte_reader in{bytes};
  in.varint();
  in.u8();
  return in.varint();
}

std::string encode(const delivery& x) {
  std::string result;
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(x.what));
  out.bytes(x.key);
  out.raw(x.value);
  return result;
}

delivery decode_delivery(std::string_view bytes) {
  byte_reader in{bytes};
  delivery x{static_cast<delivery::kind>(in.u8()), std::string{in.bytes()},
             std::string{in.raw(in.remaining())}};
  check_intact(in);
  return x;
}

} // namespace covey::core::dynamodb
