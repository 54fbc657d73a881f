#include "covey/core/linearizable/rows/row_format.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/packed_elements.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: stored in place of the `value_kind`.
constexpr uint8_t string_in_pieces = 0x80;
constexpr uint8_t hash_with_expiring_fields = 0x81;

/// Writes `row_key::kind_prefix_bytes` bytes.
void write_kind_prefix(byte_writer& out, uint32_t generation, uint8_t kind) {
  out.u8('d');
  out.u32(generation);
  out.u8(kind);
}

} // namespace

std::string encode(const key_head& x) {
  std::string result;
  encode(x, x.value, result);
  return result;
}

void encode(const key_head& x, std::string_view value, std::string& result) {
  result.clear();
  auto usual_header_bytes = x.kind == value_kind::string ? 15U : 32U;
  if (auto size = value.size() + usual_header_bytes; size > result.capacity())
    result.reserve(size);
  byte_writer out{result};
  out.u8(x.has_pieces()           ? string_in_pieces
         : x.field_expiry_ms != 0 ? hash_with_expiring_fields
                                  : static_cast<uint8_t>(x.kind));
  out.varint(x.version.era);
  out.varint(x.version.counter);
  out.varint(x.expires_at_ms);
  if (x.kind != value_kind::string || x.has_pieces()) {
    out.varint(x.collection);
    out.varint(x.size);
    if (x.field_expiry_ms != 0)
      out.varint(x.field_expiry_ms << 1 | (x.has_expired_fields ? 1U : 0U));
  }
  out.raw(value);
}

std::optional<key_head> decode_head(std::string_view bytes) {
  std::string_view value;
  auto result = decode_head(bytes, value);
  if (result)
    result->value = value;
  return result;
}

[[gnu::flatten]] std::optional<key_head> decode_head(std::string_view bytes,
                                                     std::string_view& value) {
  byte_reader in{bytes};
  std::optional<key_head> result{std::in_place};
  auto type = in.u8();
  result->kind = static_cast<value_kind>(
    type == string_in_pieces || type == hash_with_expiring_fields ? type & 1
                                                                  : type);
  result->version = {in.varint(), in.varint()};
  result->expires_at_ms = in.varint();
  if (result->kind != value_kind::string || type == string_in_pieces) {
    result->collection = in.varint();
    result->size = in.varint();
    auto expiry = type == hash_with_expiring_fields ? in.varint() : 0;
    result->field_expiry_ms = expiry >> 1;
    result->has_expired_fields = (expiry & 1) != 0;
  }
  value = in.raw(in.remaining());
  if (!in.done() || result->kind > value_kind::stream)
    result.reset();
  return result;
}

std::string encode(const partition_totals& x) {
  std::string result;
  byte_writer out{result};
  out.varint(x.counter);
  out.varint(x.generation);
  out.varint(x.last_collection);
  out.varint(x.keys);
  return result;
}

std::optional<partition_totals> decode_totals(std::string_view bytes) {
  byte_reader in{bytes};
  partition_totals result{in.varint(), static_cast<uint32_t>(in.varint()),
                          in.varint(), in.varint()};
  return in.done() ? std::optional{result} : std::nullopt;
}

bool is_valid_row(std::string_view key, std::string_view value) {
  if (key == row_key::totals)
    return decode_totals(value).has_value();
  if (key.size() <= row_key::kind_prefix_bytes || key.front() != 'd')
    return !key.empty();
  auto kind = key[row_key::kind_prefix_bytes - 1];
  if (std::string_view rest; kind == 'h') {
    auto head = decode_head(value, rest);
    collection_items items;
    return head && (!head->is_packed() || packed_elements::decode(rest, items));
  }
  byte_reader name{key.substr(row_key::kind_prefix_bytes)};
  name.u64();
  if (kind != 'e' || name.u8() >= 0x80)
    return true;
  byte_reader in{value};
  do {
    in.bytes();
    in.bytes();
  } while (in.ok() && in.remaining() > 0);
  return in.ok();
}

namespace row_key {

std::string data(uint32_t generation) {
  std::string result = "d";
  byte_writer{result}.u32(generation);
  return result;
}

std::string head(uint32_t generation, uint32_t slot, std::string_view key) {
  std::string result;
  assign_head(result, generation, slot, key);
  return result;
}

std::string place(uint32_t slot, std::string_view key) {
  std::string result;
  byte_writer{result}.u16(static_cast<uint16_t>(slot));
  return result.append(key);
}

std::string head_at(uint32_t generation, std::string_view place) {
  return (data(generation) + 'h').append(place);
}

void assign_head(std::string& result, uint32_t generation, uint32_t slot,
                 std::string_view key) {
  // 'd', the generation, 'h' and the slot.
  auto prefix = htobe64(uint64_t{'d'} << 56 | uint64_t{generation} << 24
                        | uint64_t{'h'} << 16 | static_cast<uint16_t>(slot));
  static_assert(sizeof(prefix) == kind_prefix_bytes + sizeof(uint16_t));
  auto length = sizeof(prefix) + key.size();
  if (length > result.capacity())
    result.reserve(length);
  set_string_size(result, length);
  std::memcpy(result.data(), &prefix, sizeof(prefix));
  std::copy(key.begin(), key.end(), result.data() + sizeof(prefix));
}

std::string elements(uint32_t generation, uint64_t collection) {
  std::string result;
  byte_writer out{result};
  write_kind_prefix(out, generation, 'e');
  out.u64(collection);
  return result;
}

std::string expiry(uint32_t generation, uint64_t at_ms, std::string_view key) {
  return numbered(data(generation) + 'x', at_ms).append(key);
}

bool is_head(std::string_view key) {
  return key.size() > kind_prefix_bytes && key.front() == 'd'
         && key[kind_prefix_bytes - 1] == 'h';
}

bool is_expiry(std::string_view key) {
  return key.size() > kind_prefix_bytes && key.front() == 'd'
         && key[kind_prefix_bytes - 1] == 'x';
}

uint32_t slot_of_head(std::string_view key) {
  return byte_reader{key.substr(kind_prefix_bytes)}.u16();
}

std::string numbered(std::string_view prefix, uint64_t number) {
  std::string result(prefix.size() + sizeof(number), '\0');
  auto big_endian = htobe64(number);
  std::memcpy(result.data() + prefix.copy(result.data(), prefix.size()),
              &big_endian, sizeof(big_endian));
  return result;
}

} // namespace row_key

} // namespace covey::core
