// What several values make together: SUNION, BITOP and their like.

#pragma once

#include "covey/core/values/collection.hpp"
#include "covey/core/values/reply.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

enum class set_operation : uint8_t { intersection, union_of, difference };

/// Of sets; views point where theirs point.
collection_items combined(set_operation how,
                          const std::vector<collection_items>& sets);

enum class bit_operation : uint8_t { and_of, or_of, xor_of, not_of };

/// As long as the longest: zeros follow the others. `not_of` has one value.
std::string combined(bit_operation how,
                     const std::vector<std::string_view>& values);

/// Reads the operation of BITOP. Returns an error, or nil if it is valid.
reply parse_bitop(const command_line& arguments, bit_operation& how);

struct sintercard_options {
  size_t keys = 0;
  int64_t limit = INT64_MAX;
};

/// Reads SINTERCARD's arguments. Returns an error, or nil if they are valid.
reply parse_sintercard(const command_line& arguments, sintercard_options& out);

} // namespace covey::core
