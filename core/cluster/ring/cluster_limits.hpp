// The settings that a leader or a replica applies to the requests of other
// nodes' clients. The cluster stores them, so that all nodes apply the same.

#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace covey::core {

inline constexpr std::array<std::string_view, 6> cluster_limit_names{
  "limits.client-answer-mb", "limits.key-bytes", "limits.operation-cpu-ms",
  "limits.record-bytes",     "limits.siblings",  "limits.value-bytes"};

inline bool is_cluster_limit(std::string_view setting) {
  return std::count(cluster_limit_names.begin(), cluster_limit_names.end(),
                    setting)
         != 0;
}

/// No port applies these two, and release 0.6.0 could store them too.
inline bool is_limit_of_leaders_only(std::string_view setting) {
  return setting == "limits.siblings" || setting == "limits.operation-cpu-ms";
}

} // namespace covey::core
