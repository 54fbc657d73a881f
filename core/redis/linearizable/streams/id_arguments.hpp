// How commands spell the IDs of stream entries.

#pragma once

#include "covey/core/linearizable/rows/streams/entry_id.hpp"

namespace covey::core::streams {

inline constexpr const char* invalid_id
  = "ERR Invalid stream ID specified as stream command argument";

/// Reads "5-1", or "5" with the default sequence.
std::optional<entry_id> parse_id(std::string_view text,
                                 uint64_t default_sequence = 0);
/// Also reads "-" and "+".
std::optional<entry_id> parse_bound(std::string_view text,
                                    uint64_t default_sequence = 0);
/// Reads the words from index `first` on. Nothing if one of them is no ID.
std::optional<std::vector<entry_id>> parse_ids(const command_line& line,
                                               size_t first);
/// Reads two bounds, each exclusive after "(". Returns an error, or nil.
reply parse_interval(std::string_view first, std::string_view last,
                     id_interval& out);

} // namespace covey::core::streams
