// What each release has added that nodes of the previous release would misread.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// The number is the lowest cluster version that allows the feature.
/// DO NOT CHANGE: these numbers travel and are stored.
enum class feature : uint32_t {
#define COVEY_FEATURE(name, level, release, description) name = (level),
#include "covey/core/cluster/ring/features.def"
};

constexpr bool has_feature(uint32_t version, feature x) {
  return version >= static_cast<uint32_t>(x);
}

/// The version of a finished upgrade to release 0.6.0. A node refuses data and
/// peers of lower versions, so everything up to it needs no `feature`.
inline constexpr uint32_t oldest_cluster_version = 17;

inline constexpr uint32_t newest_epoch_format = std::max({
  oldest_cluster_version,
#define COVEY_FEATURE(name, level, release, description) uint32_t{level},
#include "covey/core/cluster/ring/features.def"
});

/// Whether this program can run in a cluster whose version is `level`.
constexpr bool is_cluster_version(uint64_t level) {
  return level >= oldest_cluster_version && level <= newest_epoch_format;
}

/// The features that some cluster version allows.
struct feature_set {
  uint32_t level = oldest_cluster_version;

  constexpr bool has(feature x) const {
    return has_feature(level, x);
  }
};

} // namespace covey::core
