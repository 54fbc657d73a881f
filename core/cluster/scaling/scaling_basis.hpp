// What a cluster's number of nodes goes by, as members tell it.

#pragma once

#include "covey/core/cluster/scaling/scaling_advice.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// The goals of a node's configuration, and what its calendar says now.
struct scaling_basis {
  scaling_goals goals;
  scaling_hours hours;
};

/// "busy-percent=60 disk-percent=75 ...": one line. It travels as the news that
/// have no date.
std::string to_string(const scaling_basis& x);
/// Nothing for any other text.
std::optional<scaling_basis> parse_scaling_basis(std::string_view text);

} // namespace covey::core
