#include "covey/core/values/reply.hpp"

#include "covey/core/values/reply_parts.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// DO NOT CHANGE: this travels.
constexpr int64_t maybe_written_bit = 0x100;

bool has_number(const reply& x) {
  return x.what == reply::kind::integer || x.what == reply::kind::boolean;
}

void append(const reply& x, byte_writer& out) {
  out.u8(static_cast<uint8_t>(x.what));
  if (has_number(x)) {
    out.u64(static_cast<uint64_t>(x.number));
  } else if (x.what == reply::kind::nil) {
    // A null array has one byte of text, which releases ignore.
    out.bytes(x.number != 0 ? "*" : "");
  } else if (x.has_items()) {
    out.varint(x.items.size());
    for (const auto& item : x.items)
      append(item, out);
  } else {
    out.bytes(x.text);
  }
}

bool read(byte_reader& in, reply& out, int depth) {
  auto x = read_reply_part(in);
  if (x.what > reply::kind::boolean || depth > max_reply_levels)
    return false;
  out.what = x.what;
  if (!out.has_items()) {
    out.number = x.number;
    out.text = x.text;
    return in.ok();
  }
  // An item has at least two bytes.
  constexpr uint64_t max_reserved_items = 1024;
  auto count = static_cast<uint64_t>(x.number);
  out.items.reserve(
    std::min({count, uint64_t{in.remaining() / 2}, max_reserved_items}));
  for (; count > 0 && in.ok(); --count)
    if (!read(in, out.items.emplace_back(), depth + 1))
      return false;
  return in.ok();
}

} // namespace

reply reply::failure(const request_failure& x) {
  auto flags = x.maybe_written ? maybe_written_bit : 0;
  return {kind::error, static_cast<int64_t>(x.code) | flags, x.payload(), {}};
}

request_failure reply::as_failure() const {
  return request_failure::from_payload(code(),
                                       (number & maybe_written_bit) != 0, text);
}

size_t approximate_size(const reply& x) {
  auto result = x.text.size() + 16;
  for (const auto& item : x.items)
    result += approximate_size(item);
  return result;
}

std::string encode(const reply& x) {
  std::string result;
  byte_writer out{result};
  append(x, out);
  return result;
}

void append_encoded(const reply& x, std::string& out) {
  byte_writer writer{out};
  append(x, writer);
}

void append_failure(const request_failure& x, std::string& out) {
  auto error = reply::failure(x);
  byte_writer writer{out};
  writer.u8(encoded_failure_kind);
  writer.varint(static_cast<uint64_t>(error.number));
  writer.bytes(error.text);
}

void append_bulk(std::string_view text, std::string& out) {
  byte_writer writer{out};
  writer.u8(static_cast<uint8_t>(reply::kind::bulk));
  writer.bytes(text);
}

void append_bulk_header(size_t size, std::string& out) {
  byte_writer writer{out};
  writer.u8(static_cast<uint8_t>(reply::kind::bulk));
  writer.varint(size);
}

void append_array_header(size_t count, std::string& out) {
  byte_writer writer{out};
  writer.u8(static_cast<uint8_t>(reply::kind::array));
  writer.varint(count);
}

std::string encode_array(size_t count, std::string_view items) {
  constexpr size_t max_header_bytes = 11;
  std::string result;
  result.reserve(max_header_bytes + items.size());
  append_array_header(count, result);
  result.append(items);
  return result;
}

std::optional<reply> decode_reply(std::string_view bytes) {
  byte_reader in{bytes};
  reply result;
  if (!read(in, result, 0) || !in.done())
    return std::nullopt;
  return result;
}

std::string encode(const std::vector<std::string>& arguments) {
  std::string result;
  byte_writer out{result};
  out.varint(arguments.size());
  for (const auto& x : arguments)
    out.bytes(x);
  return result;
}

std::optional<std::vector<std::string>>
decode_arguments(std::string_view bytes) {
  byte_reader in{bytes};
  std::vector<std::string> result;
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.emplace_back(in.bytes());
  if (!in.done() || result.size() < 2)
    return std::nullopt;
  return result;
}

} // namespace covey::core
