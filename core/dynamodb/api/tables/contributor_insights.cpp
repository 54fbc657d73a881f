#include "covey/core/dynamodb/api/tables/contributor_insights.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr std::string_view all_keys_mode = "ACCESSED_AND_THROTTLED_KEYS";
constexpr std::string_view throttled_keys_mode = "THROTTLED_KEYS";

void require_insights_index(const table_record& table,
                            const std::string& index) {
  if (!index.empty() && table.schema.find_index(index) == nullptr)
    throw api_error{not_found_error,
                    "Requested resource not found: Index: " + index
                      + " not found for table: " + table.name};
}

} // namespace

insights_request read_insights_target(json_value request) {
  constraints check;
  insights_request result{check.name(request.find("IndexName"), "indexName")};
  check.finish();
  return result;
}

insights_request read_insights_update(json_value request) {
  auto result = read_insights_target(request);
  constraints check;
  constexpr std::string_view path = "contributorInsightsAction";
  auto action = check.one_of(
    check.required(request.find("ContributorInsightsAction"), path), path,
    {"ENABLE", "DISABLE"});
  auto mode = check.one_of(request.find("ContributorInsightsMode"),
                           "contributorInsightsMode",
                           {all_keys_mode, throttled_keys_mode});
  check.finish();
  if (action == "ENABLE")
    result.mode = mode == throttled_keys_mode ? insights_mode::throttled_keys
                                              : insights_mode::all_keys;
  return result;
}

void change_insights(table_record& table, const insights_request& x,
                     uint64_t now_ms) {
  require_insights_index(table, x.index);
  auto settings = decode_table_settings(table.settings);
  if (x.mode)
    settings.insights[x.index] = {*x.mode, now_ms};
  else
    settings.insights.erase(x.index);
  table.settings = encode(settings);
}

void write_insights(json_writer& out, const table_record& table,
                    const std::string& index, bool is_update) {
  require_insights_index(table, index);
  out.name("TableName").string(table.name);
  if (!index.empty())
    out.name("IndexName").string(index);
  auto all = decode_table_settings(table.settings).insights;
  auto found = all.find(index);
  out.name("ContributorInsightsStatus");
  if (found == all.end()) {
    out.string(is_update ? "DISABLING" : "DISABLED");
    return;
  }
  out.string(is_update ? "ENABLING" : "ENABLED");
  out.name("ContributorInsightsMode")
    .string(found->second.mode == insights_mode::all_keys
              ? all_keys_mode
              : throttled_keys_mode);
  if (!is_update)
    out.name("LastUpdateDateTime").timestamp(found->second.updated_ms);
}

} // namespace covey::core::dynamodb
