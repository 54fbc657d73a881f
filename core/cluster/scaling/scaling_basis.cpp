#include "covey/core/cluster/scaling/scaling_basis.hpp"

#include <array>
#include <charconv>
#include <cmath>

namespace covey::core {

namespace {

/// DO NOT REORDER: newer versions may add some at the end.
constexpr std::array<std::string_view, 9> names{
  "busy-percent", "disk-percent", "p99-us",   "least-nodes", "most-nodes",
  "step",         "least-now",    "most-now", "quiet-now"};

uint64_t in_percent(double share) {
  return static_cast<uint64_t>(std::lround(share * 100));
}

} // namespace

std::string to_string(const scaling_basis& x) {
  std::array<uint64_t, names.size()> values{
    in_percent(x.goals.busy), in_percent(x.goals.disk),
    x.goals.p99_us,           x.goals.least_nodes,
    x.goals.most_nodes,       x.goals.step,
    x.hours.least_nodes,      x.hours.most_nodes,
    x.hours.quiet ? 1u : 0u};
  std::string result;
  for (size_t i = 0; i < names.size(); ++i) {
    result += i == 0 ? "" : " ";
    result += names[i];
    result += '=' + std::to_string(values[i]);
  }
  return result;
}

std::optional<scaling_basis> parse_scaling_basis(std::string_view text) {
  std::array<uint64_t, names.size()> values{};
  for (size_t i = 0; i < names.size(); ++i) {
    const auto& name = names[i];
    if (text.substr(0, name.size()) != name
        || text.substr(name.size(), 1) != "=")
      return std::nullopt;
    text.remove_prefix(name.size() + 1);
    const auto* end = text.data() + text.size();
    auto [stop, code] = std::from_chars(text.data(), end, values[i]);
    if (code != std::errc{})
      return std::nullopt;
    text.remove_prefix(static_cast<size_t>(stop - text.data()));
    if (!text.empty())
      text.remove_prefix(1);
  }
  auto narrow = [](uint64_t x) {
    return static_cast<uint32_t>(x);
  };
  scaling_basis result;
  result.goals = {static_cast<double>(values[0]) / 100,
                  static_cast<double>(values[1]) / 100,
                  values[2],
                  narrow(values[3]),
                  narrow(values[4]),
                  narrow(values[5])};
  result.hours = {narrow(values[6]), narrow(values[7]), values[8] != 0};
  return result;
}

} // namespace covey::core
