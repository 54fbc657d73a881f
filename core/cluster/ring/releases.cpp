#include "covey/core/cluster/ring/releases.hpp"

namespace covey::core {

namespace {

struct feature_row {
  uint32_t level;
  std::string_view release;
  std::string_view description;
};

constexpr feature_row feature_rows[] = {
  {oldest_cluster_version, "0.6.0", {}},
#define COVEY_FEATURE(name, level, release, description)                       \
  {level, release, description},
#include "covey/core/cluster/ring/features.def"
};

} // namespace

std::string release_of(uint32_t version) {
  auto result = feature_rows[0].release;
  for (const auto& row : feature_rows)
    if (row.level <= version)
      result = row.release;
  return std::string{result};
}

std::optional<uint32_t> level_of_release(std::string_view name) {
  auto series = name.substr(0, name.find_last_not_of("0123456789") + 1);
  std::optional<uint32_t> result;
  for (const auto& row : feature_rows)
    if (series != name
        && series == row.release.substr(0, row.release.rfind('.') + 1))
      result = row.level;
  return result;
}

std::vector<std::string> irreversible_effects(uint32_t from, uint32_t to) {
  std::vector<std::string> result;
  if (from < to)
    result.push_back("Releases before " + release_of(to)
                     + " can no longer start on a member's data directory, or "
                       "join the cluster");
  for (const auto& row : feature_rows)
    if (!row.description.empty() && from < row.level && row.level <= to)
      result.emplace_back(row.description);
  return result;
}

} // namespace covey::core
