#include "covey/core/cluster/ring/conflict_policy.hpp"

#include <array>

namespace covey::core {

const char* to_string(conflict_policy x) {
  constexpr std::array names{"siblings", "lww", "linearizable", "mergeable",
                             "cache"};
  return names.at(static_cast<size_t>(x));
}

std::optional<conflict_policy> parse_policy(std::string_view name) {
  for (auto x : {conflict_policy::siblings, conflict_policy::lww,
                 conflict_policy::linearizable, conflict_policy::mergeable,
                 conflict_policy::cache})
    if (name == to_string(x))
      return x;
  return std::nullopt;
}

} // namespace covey::core
