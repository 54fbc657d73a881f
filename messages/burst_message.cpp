#include "covey/messages/burst_message.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/messages/atoms.hpp"

#include <caf/io/basp/header.hpp>
#include <caf/message_id.hpp>

namespace covey {

namespace {

using namespace std::string_view_literals;

// DO NOT CHANGE: no forwarding stages, no built-in type, and the type names.
constexpr auto node_burst_types = "\0\0\0\x18@<>+@atom+@u64+@u64+@str"sv;
constexpr auto client_burst_types = "\0\0\0\x0e@<>+@atom+@str"sv;

/// The operation, two bytes of padding, and no flags.
constexpr uint32_t direct_message_word
  = static_cast<uint32_t>(caf::io::basp::message_type::direct_message) << 24;

size_t varint_bytes(uint64_t x) {
  size_t result = 1;
  for (; x >= 0x80; x >>= 7)
    ++result;
  return result;
}

} // namespace

void append_envelope(const burst_message& x, std::string& out) {
  auto types = x.session ? node_burst_types : client_burst_types;
  auto size = x.bytes.size() + x.more_bytes.size();
  auto payload_bytes = types.size() + (x.session ? 3 : 1) * sizeof(uint64_t)
                       + varint_bytes(size) + size;
  COVEY_CHECK(payload_bytes <= UINT32_MAX);
  core::byte_writer writer{out};
  writer.u64(uint64_t{direct_message_word} << 32 | payload_bytes);
  writer.u64(caf::make_message_id().integer_value());
  writer.u64(x.sender);
  writer.u64(x.receiver);
  writer.raw(types);
  writer.u64(burst_atom::uint_value());
  if (x.session) {
    writer.u64(*x.session);
    writer.u64(x.acknowledged);
  }
  writer.varint(size);
}

std::optional<burst_message> decode_burst_message(std::string_view header,
                                                  std::string_view payload) {
  core::byte_reader head{header};
  if (head.u32() != direct_message_word || head.u32() != payload.size()
      || head.u64() != caf::make_message_id().integer_value())
    return std::nullopt;
  burst_message result;
  result.sender = head.u64();
  result.receiver = head.u64();
  auto is_from_node
    = payload.substr(0, node_burst_types.size()) == node_burst_types;
  auto types = is_from_node ? node_burst_types : client_burst_types;
  core::byte_reader in{payload};
  if (in.raw(types.size()) != types || in.u64() != burst_atom::uint_value())
    return std::nullopt;
  if (is_from_node) {
    result.session = in.u64();
    result.acknowledged = in.u64();
  }
  result.bytes = in.bytes();
  return head.done() && in.done() ? std::optional{result} : std::nullopt;
}

} // namespace covey
