// The CAF messages that carry bursts, in CAF's wire format (BASP).
//
// CAF's generic code builds and parses a list of type names for each message,
// with about 15 allocations. These functions write and read the same bytes for
// the two messages that carry all requests.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey {

/// `(burst_atom, session, acknowledged, bytes)` between nodes, and
/// `(burst_atom, bytes)` between a node and a client.
struct burst_message {
  /// CAF's IDs of the two actors.
  uint64_t sender = 0;
  uint64_t receiver = 0;
  /// Set between nodes.
  std::optional<uint64_t> session;
  uint64_t acknowledged = 0;
  std::string_view bytes;
  /// Follows `bytes`, so that a sender need not join the two. Empty on arrival.
  std::string_view more_bytes{};
};

/// Appends everything that precedes `x.bytes` on the connection.
void append_envelope(const burst_message& x, std::string& out);

/// The result points into `payload`. Empty for any other message, and for a
/// malformed one; CAF must handle those.
std::optional<burst_message> decode_burst_message(std::string_view header,
                                                  std::string_view payload);

} // namespace covey
