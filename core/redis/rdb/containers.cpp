#include "covey/core/redis/rdb/containers.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/rdb/encoding.hpp"

#include <algorithm>
#include <array>

namespace covey::core::rdb {

namespace {

constexpr char terminator = '\xff';
/// In a header: the elements are too many to be counted.
constexpr uint64_t saturated_count = 0xffff;

/// Each element of a listpack ends with its size, in this many bytes.
size_t trailer_bytes(size_t size) {
  constexpr std::array<size_t, 4> limits{128, 16'383, 2'097'151, 268'435'455};
  return static_cast<size_t>(
    std::upper_bound(limits.begin(), limits.end(), size) - limits.begin() + 1);
}

} // namespace

container_reader::container_reader(container format, std::string_view bytes)
  : format_(format), in_(bytes) {
  if (format == container::zipmap) {
    constexpr uint64_t saturated_pairs = 254;
    uint64_t pairs = in_.u8();
    declared_ = pairs < saturated_pairs ? pairs * 2 : unknown_count;
    is_valid_ = bytes.size() >= 2 && bytes.back() == terminator;
    if (is_valid_)
      in_ = byte_reader{in_.raw(in_.remaining() - 1)};
    return;
  }
  auto first = little_endian(in_.raw(4));
  if (format == container::intset) {
    width_ = first;
    declared_ = little_endian(in_.raw(4));
    is_valid_ = width_ == 2 || width_ == 4 || width_ == 8;
    return;
  }
  // The offset of the last element.
  if (format == container::ziplist)
    in_.raw(4);
  auto count = little_endian(in_.raw(2));
  declared_ = count == saturated_count ? unknown_count : count;
  is_valid_ = in_.ok() && in_.remaining() > 0 && first == bytes.size()
              && bytes.back() == terminator;
  if (is_valid_)
    in_ = byte_reader{in_.raw(in_.remaining() - 1)};
}

std::string container_reader::integer_of(size_t bytes) {
  return std::to_string(signed_little_endian(in_.raw(bytes)));
}

std::string container_reader::next_in_ziplist() {
  // The size of the previous element.
  if (in_.u8() == 0xfe)
    in_.raw(4);
  unsigned code = in_.u8();
  if (code < 0x40)
    return std::string{in_.raw(code)};
  if (code < 0x80)
    return std::string{in_.raw((code & 0x3f) << 8 | in_.u8())};
  if (code < 0xc0)
    return std::string{in_.raw(in_.u32())};
  if (code == 0xc0 || code == 0xd0 || code == 0xe0)
    return integer_of(2U << (code >> 4 & 3));
  if (code == 0xf0 || code == 0xfe)
    return integer_of(code == 0xf0 ? 3 : 1);
  if (code < 0xf0 || code == 0xff)
    fail();
  return std::to_string(code - 0xf1);
}

std::string container_reader::next_in_listpack() {
  constexpr std::array<size_t, 4> integer_bytes{2, 3, 4, 8};
  auto before = in_.remaining();
  unsigned code = in_.u8();
  std::string result;
  if (code < 0x80) {
    result = std::to_string(code);
  } else if (code < 0xc0) {
    result = in_.raw(code & 0x3f);
  } else if (code < 0xe0) {
    auto bits = static_cast<int>((code & 0x1f) << 8 | in_.u8());
    result = std::to_string(bits < 0x1000 ? bits : bits - 0x2000);
  } else if (code < 0xf0) {
    result = in_.raw((code & 0x0f) << 8 | in_.u8());
  } else if (code == 0xf0) {
    result = in_.raw(little_endian(in_.raw(4)));
  } else if (code <= 0xf4) {
    result = integer_of(integer_bytes[code - 0xf1]);
  } else {
    fail();
  }
  // For a size such as 16,383, Redis writes a leading zero that Valkey omits.
  auto size = before - in_.remaining();
  auto trailer = trailer_bytes(size);
  if (in_.u8() != 0 && trailer > trailer_bytes(size - 1) && size != 128)
    --trailer;
  in_.raw(trailer - 1);
  return result;
}

std::string container_reader::next_in_zipmap() {
  uint64_t size = in_.u8();
  if (size == 0xff)
    fail();
  if (size == 0xfe)
    size = little_endian(in_.raw(4));
  // A value is followed by unused bytes.
  size_t unused = read_ % 2 == 0 ? in_.u8() : 0;
  std::string result{in_.raw(size)};
  in_.raw(unused);
  return result;
}

std::string container_reader::next() {
  if (!has_next()) {
    fail();
    return {};
  }
  ++read_;
  return format_ == container::listpack  ? next_in_listpack()
         : format_ == container::ziplist ? next_in_ziplist()
         : format_ == container::zipmap  ? next_in_zipmap()
                                         : integer_of(width_);
}

uint64_t container_reader::next_integer() {
  auto result = to_integer(next());
  if (!result)
    fail();
  return static_cast<uint64_t>(result.value_or(0));
}

void listpack_writer::add(std::string_view text) {
  auto start = elements_.size();
  if (text.size() < 0x40) {
    elements_ += static_cast<char>(0x80 | text.size());
  } else {
    elements_ += '\xf0';
    append_little_endian(elements_, text.size(), 4);
  }
  elements_ += text;
  end_element(start);
}

void listpack_writer::add_integer(uint64_t x) {
  auto start = elements_.size();
  if (x >= 0x80)
    elements_ += x < 0x8000 ? '\xf1' : '\xf4';
  append_little_endian(elements_, x, x < 0x80 ? 1 : x < 0x8000 ? 2 : 8);
  end_element(start);
}

void listpack_writer::end_element(size_t start) {
  auto size = elements_.size() - start;
  auto bytes = trailer_bytes(size);
  for (size_t i = 0; i < bytes; ++i)
    elements_ += static_cast<char>((size >> 7 * (bytes - 1 - i) & 0x7f)
                                   | (i > 0 ? 0x80 : 0));
  ++count_;
}

std::string listpack_writer::finish() const {
  constexpr size_t header_and_terminator = 7;
  std::string result;
  append_little_endian(result, elements_.size() + header_and_terminator, 4);
  append_little_endian(result, std::min(count_, saturated_count), 2);
  return result + elements_ + terminator;
}

} // namespace covey::core::rdb
