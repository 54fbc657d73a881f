// What each release has added that older nodes would misread.

#pragma once

#include <algorithm>
#include <cstdint>

namespace covey::core {

/// The number is the lowest epoch format with the feature. Each member reports
/// the newest format that it reads, except that the first release reports 0.
/// DO NOT CHANGE: these numbers travel and are stored.
enum class feature : uint32_t {
#define COVEY_FEATURE(name, level, release, description) name = (level),
#include "covey/core/cluster/ring/features.def"
  /// The released name of all features of 0.5.0. New code names the feature.
  release_0_5 = 16,
};

constexpr uint32_t format_of(feature x) {
  return static_cast<uint32_t>(x);
}

constexpr bool has_feature(uint32_t format, feature x) {
  return format >= format_of(x);
}

inline constexpr uint32_t newest_epoch_format = std::max({
#define COVEY_FEATURE(name, level, release, description) level,
#include "covey/core/cluster/ring/features.def"
});

/// The last of the features that switch on once the members report them.
inline constexpr feature newest_reported_feature = feature::release_0_5;

/// Whether only the cluster version allows `x`, whatever the members report.
constexpr bool needs_cluster_version(feature x) {
  return x > newest_reported_feature;
}

/// Whether this program can run in a cluster whose version is `level`.
constexpr bool is_cluster_version(uint64_t level) {
  return level >= format_of(feature::cluster_version)
         && level <= newest_epoch_format;
}

/// The features up to some level, such as those that a node may use.
struct feature_set {
  uint32_t level = format_of(feature::first_release);

  constexpr bool has(feature x) const {
    return has_feature(level, x);
  }
};

// Released names of the numbers above. New code uses `feature`.
inline constexpr uint32_t emptied_epoch_format = 2;
inline constexpr uint32_t replication_epoch_format = 3;
inline constexpr uint32_t scaling_epoch_format = 4;
inline constexpr uint32_t linearizable_epoch_format = 5;
inline constexpr uint32_t access_epoch_format = 6;
inline constexpr uint32_t batch_epoch_format = 6;
inline constexpr uint32_t mergeable_epoch_format = 7;
inline constexpr uint32_t closing_epoch_format = 8;
inline constexpr uint32_t string_pieces_epoch_format = 9;
inline constexpr uint32_t cache_epoch_format = 10;
inline constexpr uint32_t feed_epoch_format = 11;
inline constexpr uint32_t split_epoch_format = 12;
inline constexpr uint32_t transaction_epoch_format = 13;
inline constexpr uint32_t dynamodb_epoch_format = 14;
inline constexpr uint32_t quota_epoch_format = 15;
inline constexpr uint32_t release_0_5_epoch_format = 16;

} // namespace covey::core
