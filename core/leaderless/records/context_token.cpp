#include "covey/core/leaderless/records/context_token.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"

namespace covey::core {

namespace {

constexpr uint8_t plain_format = 1;
constexpr size_t header_size = 9;

uint64_t checksum(std::string_view body, const token_binding& binding) {
  std::string keyspace;
  byte_writer{keyspace}.u32(binding.keyspace);
  auto in_keyspace = hash64(keyspace, binding.cluster_key);
  return hash64(body, hash64(binding.key, in_keyspace));
}

void encode_requests(const token& t, byte_writer& out) {
  out.varint(t.requests.size());
  for (const auto& x : t.requests) {
    encode(x.id, t.seen.vector(), out);
    out.varint(x.stamp);
    out.u64(x.request.high);
    out.u64(x.request.low);
  }
}

bool decode_requests(byte_reader& in, token& t) {
  auto n = in.varint();
  if (!in.ok() || n == 0 || n > record::max_executed)
    return false;
  for (; n > 0; --n) {
    executed_request x;
    auto id = decode_dot(in, t.seen.vector());
    if (!id || !t.seen.covers(*id))
      return false;
    x.id = *id;
    x.stamp = in.varint();
    x.request.high = in.u64();
    x.request.low = in.u64();
    auto in_order = t.requests.empty() || newer(t.requests.back(), x);
    if (!in.ok() || !x.request || !in_order)
      return false;
    t.requests.push_back(x);
  }
  return true;
}

} // namespace

std::string encode_token(const token& t, const token_binding& binding) {
  if (t.seen.empty() && t.stamp == 0)
    return {};
  std::string result;
  result.reserve(64);
  result.resize(header_size);
  byte_writer body{result};
  body.varint(t.stamp);
  encode(t.seen, body);
  if (!t.requests.empty())
    encode_requests(t, body);
  std::string header;
  byte_writer out{header};
  out.u8(t.requests.empty() ? plain_format : newest_token_format);
  out.u64(checksum(std::string_view{result}.substr(header_size), binding));
  header.copy(result.data(), header_size);
  return result;
}

std::optional<token> decode_token(std::string_view bytes,
                                  const token_binding& binding) {
  if (bytes.empty())
    return token{};
  if (bytes.size() < header_size)
    return std::nullopt;
  byte_reader in{bytes};
  auto format = in.u8();
  if (format != plain_format && format != newest_token_format)
    return std::nullopt;
  if (in.u64() != checksum(bytes.substr(header_size), binding))
    return std::nullopt;
  token result;
  result.stamp = in.varint();
  auto seen = decode_context(in);
  if (!seen)
    return std::nullopt;
  result.seen = std::move(*seen);
  if (format == newest_token_format && !decode_requests(in, result))
    return std::nullopt;
  if (!in.done())
    return std::nullopt;
  return result;
}

} // namespace covey::core
