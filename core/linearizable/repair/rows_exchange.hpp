// The messages with which a replica compares a range of its rows with a peer
// (docs/internals/design/damage.md).

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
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

/// The results of a notice.
std::string encode(const rows_request& x);
std::string encode(const overlap_request& x);
std::string encode(const rows_reply& x);
bool is_repair_notice(std::string_view results);
/// Nothing for any other results.
std::optional<rows_request> decode_rows_request(std::string_view results);
std::optional<overlap_request> decode_overlap_request(std::string_view results);
std::optional<rows_reply> decode_rows_reply(std::string_view results);

} // namespace covey::core
