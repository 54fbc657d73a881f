// The messages with which a replica compares a range of its rows with a peer
// (docs/internals/design/damage.md).

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace covey::core {

struct rows_request {
  uint64_t id = 0;
  /// The peer must have this era, and have applied at least this index.
  uint64_t era = 0;
  uint64_t applied = 0;
  std::string from;
  /// Not included.
  std::string to;
  /// The `hash64` of the sender's rows in that range, as effects.
  uint64_t digest = 0;
};

/// Asks a peer that has damage in the range for the rows that it knows
/// nevertheless. Needs `feature::overlap_repair`.
struct overlap_request {
  /// Its digest is not used.
  rows_request range;
  /// The sender's rows, which its damaged block may have deleted.
  std::vector<std::string> keys;
};

struct rows_reply {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    /// The peer's rows have the same digest.
    same = 0,
    /// `rows` has all rows from the start of the range up to `end`.
    rows = 1,
    /// The peer cannot read its rows from the start of the range up to `end`.
    damaged = 2,
    /// The peer has no suitable copy at present.
    unavailable = 3,
    /// To an `overlap_request`: `rows` has the puts and deletes before `end`
    /// that the peer's damage cannot have replaced. There may be other rows.
    known = 4,
  };

  uint64_t id = 0;
  kind what = kind::unavailable;
  /// The rows have no effect of a later entry.
  uint64_t applied = 0;
  std::string end{};
  /// As effects.
  std::string rows{};
};

using repair_body = std::variant<rows_request, overlap_request, rows_reply>;

/// The bytes that `x` takes in a frame, without its address.
size_t encoded_size(const repair_body& x);

// On the wire, a body takes the place of the results in a leader report. Only
// the codec of frames (batch.cpp) needs the following functions.

std::string encode_repair_notice(const repair_body& x);
/// Whether the results of a leader report are a body, which may be malformed.
bool is_repair_notice(std::string_view results);
/// Returns nothing if `results` is not a valid body.
std::optional<repair_body> decode_repair_notice(std::string_view results);

} // namespace covey::core
