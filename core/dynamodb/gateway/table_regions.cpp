#include "covey/core/dynamodb/gateway/table_regions.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

bool names_data_centre(const caller& who, const store& data) {
  return who.has_region && data.has_data_centre(who.region);
}

} // namespace

std::set<std::string> regions_of_new_table(const caller& who,
                                           const store& data) {
  if (!names_data_centre(who, data))
    return {};
  return {who.region};
}

bool is_visible(const table_record& table, const caller& who,
                const store& data) {
  const auto& own = table.regions;
  return own.empty() || own.count(who.region) != 0
         || !names_data_centre(who, data)
         || std::none_of(own.begin(), own.end(), [&data](const std::string& x) {
              return data.has_data_centre(x);
            });
}

} // namespace covey::core::dynamodb
