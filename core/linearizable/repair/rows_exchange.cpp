#include "covey/core/linearizable/repair/rows_exchange.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/batch.hpp"

namespace covey::core {

namespace {

/// Like `notice::rows_request`.
constexpr std::string_view overlap_request_notice = {"\x80\0O", 3};

std::string encode_range_request(std::string_view kind, const rows_request& x) {
  std::string result{kind};
  byte_writer out{result};
  out.u64(x.id);
  out.varint(x.era);
  out.varint(x.applied);
  out.bytes(x.from);
  out.bytes(x.to);
  out.u64(x.digest);
  return result;
}

std::optional<rows_request> read_range_request(std::string_view kind,
                                               byte_reader& in) {
  if (in.raw(kind.size()) != kind)
    return std::nullopt;
  rows_request x{in.u64(),
                 in.varint(),
                 in.varint(),
                 std::string{in.bytes()},
                 std::string{in.bytes()},
                 in.u64()};
  return in.ok() && x.from < x.to ? std::optional{std::move(x)} : std::nullopt;
}

} // namespace

std::string encode(const rows_request& x) {
  return encode_range_request(notice::rows_request, x);
}

std::string encode(const overlap_request& x) {
  auto result = encode_range_request(overlap_request_notice, x.range);
  byte_writer out{result};
  for (const auto& key : x.keys)
    out.bytes(key);
  return result;
}

std::string encode(const rows_reply& x) {
  std::string result{notice::rows_reply};
  byte_writer out{result};
  out.u64(x.id);
  out.u8(static_cast<uint8_t>(x.what));
  out.varint(x.applied);
  out.bytes(x.end);
  out.bytes(x.rows);
  return result;
}

bool is_repair_notice(std::string_view results) {
  auto start = results.substr(0, notice::rows_request.size());
  return start == notice::rows_request || start == notice::rows_reply
         || start == overlap_request_notice;
}

std::optional<rows_request> decode_rows_request(std::string_view results) {
  byte_reader in{results};
  auto x = read_range_request(notice::rows_request, in);
  return in.done() ? std::move(x) : std::nullopt;
}

std::optional<overlap_request>
decode_overlap_request(std::string_view results) {
  byte_reader in{results};
  auto range = read_range_request(overlap_request_notice, in);
  if (!range)
    return std::nullopt;
  overlap_request x{std::move(*range), {}};
  while (in.ok() && in.remaining() > 0)
    x.keys.emplace_back(in.bytes());
  return in.done() ? std::optional{std::move(x)} : std::nullopt;
}

std::optional<rows_reply> decode_rows_reply(std::string_view results) {
  byte_reader in{results};
  if (in.raw(notice::rows_reply.size()) != notice::rows_reply)
    return std::nullopt;
  rows_reply x{in.u64(), static_cast<rows_reply::kind>(in.u8()), in.varint(),
               std::string{in.bytes()}, std::string{in.bytes()}};
  return in.done() && x.what <= rows_reply::kind::known
           ? std::optional{std::move(x)}
           : std::nullopt;
}

} // namespace covey::core
