#include "covey/client/trigger/own_tables.hpp"

#include "covey/client/common/report.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"

#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

/// Another copy may have just created the table.
constexpr std::chrono::seconds max_table_creation_delay{30};

std::string own_table_request(const std::string& table,
                              const std::vector<std::string_view>& keys) {
  nlohmann::json result{{"TableName", table},
                        {"BillingMode", "PAY_PER_REQUEST"}};
  for (auto name : keys) {
    result["KeySchema"].push_back(
      {{"AttributeName", name},
       {"KeyType", name == keys.front() ? "HASH" : "RANGE"}});
    result["AttributeDefinitions"].push_back(
      {{"AttributeName", name}, {"AttributeType", "S"}});
  }
  return result.dump();
}

bool has_string_keys(core::dynamodb::json_value table,
                     const std::vector<std::string_view>& keys) {
  using namespace core::dynamodb;
  std::vector<std::string_view> found;
  for_each_in(table, "KeySchema", [&found](json_value x) {
    found.push_back(required_member(x, "AttributeName").as_string());
  });
  size_t strings = 0;
  for_each_in(table, "AttributeDefinitions", [&](json_value x) {
    if (text_member(x, "AttributeType") == "S")
      strings += static_cast<size_t>(
        std::count(keys.begin(), keys.end(), text_member(x, "AttributeName")));
  });
  return found == keys && strings == keys.size();
}

} // namespace

void prepare_own_table(dynamodb_connection& link, const std::string& table,
                       const std::vector<std::string_view>& keys,
                       const std::string& option) {
  auto advice = "; name another table with " + option;
  auto request = nlohmann::json{{"TableName", table}}.dump();
  retry_schedule retries{max_table_creation_delay};
  do {
    const auto* operation = "DescribeTable";
    auto response = link.call(operation, request);
    if (response.ok()) {
      core::dynamodb::json_document document;
      auto found = core::dynamodb::required_member(
        document.parse(response.text), "Table");
      if (!has_string_keys(found, keys))
        throw tool_error{std::string{"the table "}.append(table).append(
                           " has other keys than the trigger needs" + advice),
                         tool_error::kind::rejected};
      if (core::dynamodb::text_member(found, "TableStatus") != "CREATING")
        return;
    } else if (response.error_type == core::dynamodb::not_found_error) {
      operation = "CreateTable";
      response = link.call(operation, own_table_request(table, keys));
    }
    if (!response.ok() && response.error_type != "ResourceInUseException") {
      auto error
        = error_of(link.endpoint(), operation + (" of " + table), response);
      throw tool_error{error.what() + (" (the trigger's " + option + ')'),
                       error.cause, error.error_type};
    }
  } while (retries.pause());
  throw tool_error{"the table " + table
                   + " is still being created, or belongs to another region"
                   + advice};
}

} // namespace covey::client
