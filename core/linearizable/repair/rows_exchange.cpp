#include "covey/core/linearizable/repair/rows_exchange.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::core {

namespace {

// DO NOT CHANGE: these prefixes travel. No other results of a leader report,
// such as a logged epoch, begin with their first two bytes.
constexpr size_t repair_prefix_bytes = 3;
constexpr std::string_view rows_request_prefix{"\x80\0R", repair_prefix_bytes};
constexpr std::string_view overlap_request_prefix{"\x80\0O",
                                                  repair_prefix_bytes};
constexpr std::string_view rows_reply_prefix{"\x80\0P", repair_prefix_bytes};

std::string encode_range_request(std::string_view prefix,
                                 const rows_request& x) {
  std::string result{prefix};
  byte_writer out{result};
  out.u64(x.id);
  out.varint(x.era);
  out.varint(x.applied);
  out.bytes(x.from);
  out.bytes(x.to);
  out.u64(x.digest);
  return result;
}

std::string encode_overlap_request(const overlap_request& x) {
  auto result = encode_range_request(overlap_request_prefix, x.range);
  byte_writer out{result};
  for (const auto& key : x.keys)
    out.bytes(key);
  return result;
}

std::string encode_rows_reply(const rows_reply& x) {
  std::string result{rows_reply_prefix};
  byte_writer out{result};
  out.u64(x.id);
  out.u8(static_cast<uint8_t>(x.what));
  out.varint(x.applied);
  out.bytes(x.end);
  out.bytes(x.rows);
  return result;
}

std::optional<rows_request> read_range_request(byte_reader& in) {
  rows_request x{in.u64(),
                 in.varint(),
                 in.varint(),
                 std::string{in.bytes()},
                 std::string{in.bytes()},
                 in.u64()};
  return in.ok() && x.from < x.to ? std::optional{std::move(x)} : std::nullopt;
}

std::optional<overlap_request> read_overlap_request(byte_reader& in) {
  auto range = read_range_request(in);
  if (!range)
    return std::nullopt;
  overlap_request x{std::move(*range), {}};
  while (in.ok() && in.remaining() > 0)
    x.keys.emplace_back(in.bytes());
  return x;
}

std::optional<rows_reply> read_rows_reply(byte_reader& in) {
  rows_reply x{in.u64(), static_cast<rows_reply::kind>(in.u8()), in.varint(),
               std::string{in.bytes()}, std::string{in.bytes()}};
  return x.what <= rows_reply::kind::known ? std::optional{std::move(x)}
                                           : std::nullopt;
}

} // namespace

size_t encoded_size(const repair_body& x) {
  // Repairs are too rare for this copy to matter.
  return encode_repair_notice(x).size();
}

std::string encode_repair_notice(const repair_body& x) {
  if (const auto* request = std::get_if<rows_request>(&x))
    return encode_range_request(rows_request_prefix, *request);
  if (const auto* request = std::get_if<overlap_request>(&x))
    return encode_overlap_request(*request);
  return encode_rows_reply(std::get<rows_reply>(x));
}

bool is_repair_notice(std::string_view results) {
  auto prefix = results.substr(0, repair_prefix_bytes);
  return prefix == rows_request_prefix || prefix == overlap_request_prefix
         || prefix == rows_reply_prefix;
}

std::optional<repair_body> decode_repair_notice(std::string_view results) {
  byte_reader in{results};
  auto prefix = in.raw(repair_prefix_bytes);
  std::optional<repair_body> x;
  if (prefix == rows_request_prefix)
    x = read_range_request(in);
  else if (prefix == overlap_request_prefix)
    x = read_overlap_request(in);
  else if (prefix == rows_reply_prefix)
    x = read_rows_reply(in);
  return in.done() ? std::move(x) : std::nullopt;
}

} // namespace covey::core
