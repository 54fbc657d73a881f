// Translates between feature levels and the releases that operators know.

#pragma once

#include "covey/core/cluster/ring/feature.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// The release that names a cluster version, such as "0.6.0".
std::string release_of(uint32_t version);

/// The highest feature level of a release such as "0.6.0". The last number is
/// ignored, because patch releases add no feature. Returns nothing if this
/// program does not know the release.
std::optional<uint32_t> level_of_release(std::string_view name);

/// One sentence for each consequence of raising the cluster version.
std::vector<std::string> irreversible_effects(uint32_t from, uint32_t to);

/// What an operator must do about a cluster whose version is below
/// `oldest_cluster_version`.
inline constexpr std::string_view too_old_advice
  = "either run coveyd 0.6.0 on all nodes and finish that upgrade with 'covey "
    "upgrade finish', or stop all nodes and start each once with --migrate, "
    "which cannot be undone";

} // namespace covey::core
