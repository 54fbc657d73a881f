#include "covey/core/dynamodb/gateway/table_regions.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

std::set<std::string> regions_of_new_table(const std::string& region,
                                           const store& data) {
  if (!data.may_use(feature::regional_tables) || !data.has_data_centre(region))
    return {};
  return {region};
}

bool exists_in_region(const table_record& table, const std::string& region,
                      const store& data) {
  auto is_data_centre = [&data](const std::string& name) {
    return data.has_data_centre(name);
  };
  const auto& own = table.regions;
  return own.empty() || own.count(region) != 0 || !is_data_centre(region)
         || std::none_of(own.begin(), own.end(), is_data_centre);
}

} // namespace covey::core::dynamodb
