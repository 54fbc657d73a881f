#include "covey/messages/burst_message.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/messages/array_writer.hpp"
#include "covey/messages/atoms.hpp"

#include <caf/io/basp/header.hpp>
#include <caf/message_id.hpp>

#include <array>
#include <cstring>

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

/// Skips `types` if `in` begins with them.
bool skip_types(std::string_view& in, std::string_view types) {
  if (in.size() < types.size()
      || std::memcmp(in.data(), types.data(), types.size()) != 0)
    return false;
  in.remove_prefix(types.size());
  return true;
}

} // namespace

void append_envelope(const burst_message& x, std::string& out) {
  auto types = x.session ? node_burst_types : client_burst_types;
  auto size = x.bytes.size() + x.more_bytes.size();
  auto payload_bytes = types.size() + (x.session ? 3 : 1) * sizeof(uint64_t)
                       + varint_bytes(size) + size;
  COVEY_CHECK(payload_bytes <= UINT32_MAX);
  std::array<char, caf::io::basp::header_size + node_burst_types.size()
                     + 3 * sizeof(uint64_t) + max_varint_bytes>
    envelope;
  array_writer writer{envelope.data()};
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
  out.append(writer.written());
}

std::optional<burst_message> decode_burst_message(std::string_view header,
                                                  std::string_view payload) {
  core::byte_reader head{header};
  if (header.size() != caf::io::basp::header_size
      || head.u32() != direct_message_word || head.u32() != payload.size()
      || head.u64() != caf::make_message_id().integer_value())
    return std::nullopt;
  burst_message result;
  result.sender = head.u64();
  result.receiver = head.u64();
  auto is_from_node = skip_types(payload, node_burst_types);
  if (!is_from_node && !skip_types(payload, client_burst_types))
    return std::nullopt;
  core::byte_reader in{payload};
  if (in.u64() != burst_atom::uint_value())
    return std::nullopt;
  if (is_from_node) {
    result.session = in.u64();
    result.acknowledged = in.u64();
  }
  result.bytes = in.bytes();
  return in.done() ? std::optional{result} : std::nullopt;
}

} // namespace covey
