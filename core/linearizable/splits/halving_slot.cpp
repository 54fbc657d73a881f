#include "covey/core/linearizable/splits/halving_slot.hpp"

namespace covey::core {

namespace {

/// A boundary that is one byte shorter may give this much less of the weight to
/// the smaller side, but never less than the minimum.
constexpr uint64_t percent_per_boundary_byte = 10;
constexpr uint64_t min_side_percent = 10;

/// The shortest boundary between two ascending keys, if they can be separated.
std::string boundary_between(std::string_view lower, std::string_view upper) {
  auto common = static_cast<size_t>(
    std::mismatch(lower.begin(), lower.end(), upper.begin(), upper.end()).first
    - lower.begin());
  return boundary_after(common + 1 < upper.size() ? upper.substr(0, common + 1)
                                                  : lower);
}

} // namespace

std::string halving_key(key_weights weights, uint64_t min_percent) {
  uint64_t total = 0;
  for (auto& [key, weight] : weights)
    weight = total += weight;
  std::string result;
  auto least_penalty = UINT64_MAX;
  auto is_divisible = false;
  for (size_t i = 1; i < weights.size(); ++i) {
    auto boundary = boundary_between(weights[i - 1].first, weights[i].first);
    auto upper = std::partition_point(weights.begin(), weights.end(),
                                      [&boundary](const auto& x) {
                                        return x.first < boundary;
                                      });
    auto below = upper == weights.begin() ? 0 : std::prev(upper)->second;
    auto smaller = std::min(below, total - below);
    if (boundary.size() == 1 || smaller * 100 < total * min_side_percent)
      continue;
    is_divisible = is_divisible || smaller * 100 >= total * min_percent;
    if (auto penalty = (total - smaller) * 100
                       + total * percent_per_boundary_byte * boundary.size();
        penalty < least_penalty) {
      least_penalty = penalty;
      result = std::move(boundary);
    }
  }
  return is_divisible ? result : std::string{};
}

} // namespace covey::core
