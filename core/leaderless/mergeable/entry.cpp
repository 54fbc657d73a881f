#include "covey/core/leaderless/mergeable/entry.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core {

namespace {

__extension__ using total_bits = unsigned __int128;

} // namespace

std::string to_decimal(counter_total x) {
  auto rest = x < 0 ? -static_cast<total_bits>(x) : static_cast<total_bits>(x);
  std::string result;
  do {
    result += static_cast<char>('0' + static_cast<int>(rest % 10));
    rest /= 10;
  } while (rest != 0);
  if (x < 0)
    result += '-';
  std::reverse(result.begin(), result.end());
  return result;
}

counter_total add_totals(counter_total x, counter_total y) {
  return static_cast<counter_total>(static_cast<total_bits>(x)
                                    + static_cast<total_bits>(y));
}

std::string encode_entry(entry_kind kind, const entry_payload& x) {
  if (kind == entry_kind::member)
    return std::string{x.name};
  std::string result;
  if (type_of(kind) == value_kind::hash)
    byte_writer{result}.bytes(x.name);
  return result.append(x.value);
}

entry_payload decode_entry(const sibling& entry) {
  if (entry.entry == entry_kind::member)
    return {entry.value, {}};
  if (type_of(entry.entry) != value_kind::hash)
    return {{}, entry.value};
  byte_reader in{entry.value};
  auto name = in.bytes();
  return {name, in.raw(in.remaining())};
}

std::string encode_total(counter_total x) {
  auto doubled = static_cast<total_bits>(x) << 1U;
  auto zigzag = x < 0 ? ~doubled : doubled;
  std::string result;
  byte_writer out{result};
  out.varint(static_cast<uint64_t>(zigzag));
  out.varint(static_cast<uint64_t>(zigzag >> 64U));
  return result;
}

counter_total decode_total(std::string_view value) {
  byte_reader in{value};
  total_bits zigzag = in.varint();
  zigzag |= total_bits{in.varint()} << 64U;
  auto half = zigzag >> 1U;
  return static_cast<counter_total>((zigzag & 1U) != 0 ? ~half : half);
}

std::string encode_expiry(uint64_t at_ms, bool elapsed) {
  std::string result;
  byte_writer{result}.varint(at_ms);
  // The longer payload wins when two states of one entry are merged.
  if (elapsed)
    byte_writer{result}.u8(1);
  return result;
}

uint64_t expiry_of(const sibling& entry) {
  return byte_reader{entry.value}.varint();
}

bool has_elapsed(const sibling& expiry) {
  byte_reader in{expiry.value};
  in.varint();
  return in.u8() == 1;
}

value_kind type_of(entry_kind x) {
  if (x == entry_kind::field || x == entry_kind::field_counter)
    return value_kind::hash;
  return x == entry_kind::member ? value_kind::set : value_kind::string;
}

bool has_entries(const record& r) {
  return std::any_of(r.siblings.begin(), r.siblings.end(),
                     [](const sibling& s) {
                       return !s.tombstone && s.entry != entry_kind::none;
                     });
}

} // namespace covey::core
