#include "covey/core/cluster/ring/releases.hpp"

namespace covey::core {

namespace {

struct feature_row {
  feature what;
  std::string_view release;
  std::string_view description;
};

constexpr feature_row feature_rows[] = {
#define COVEY_FEATURE(name, level, release, description)                       \
  {feature::name, release, description},
#include "covey/core/cluster/ring/features.def"
};

} // namespace

std::string release_of(uint32_t version) {
  std::string_view result;
  for (const auto& row : feature_rows)
    if (has_feature(version, row.what) || !needs_cluster_version(row.what))
      result = row.release;
  return std::string{result};
}

std::optional<uint32_t> level_of_release(std::string_view name) {
  auto series = name.substr(0, name.find_last_not_of("0123456789") + 1);
  std::optional<uint32_t> result;
  for (const auto& row : feature_rows)
    if (series != name
        && series == row.release.substr(0, row.release.rfind('.') + 1))
      result = format_of(row.what);
  return result;
}

std::vector<std::string> irreversible_effects(uint32_t from, uint32_t to) {
  std::vector<std::string> result;
  if (from < to)
    result.push_back("Releases before " + release_of(to)
                     + " can no longer start on a member's data directory, or "
                       "join the cluster");
  for (const auto& row : feature_rows)
    if (needs_cluster_version(row.what) && has_feature(to, row.what)
        && !has_feature(from, row.what))
      result.emplace_back(row.description);
  return result;
}

std::string unfinished_upgrade_error(feature wanted) {
  return "this feature needs cluster version " + release_of(format_of(wanted))
         + "; upgrade all members, and then run 'covey upgrade finish'";
}

} // namespace covey::core
