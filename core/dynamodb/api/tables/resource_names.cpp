// The ARNs of tables and streams.

#include "covey/core/dynamodb/api/tables/resource_names.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/base/utc_text.hpp"

#include <algorithm>
#include <array>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_arn_bytes = 1283;

} // namespace

std::string arn_prefix(std::string_view service, std::string_view region) {
  return "arn:aws:" + std::string{service} + ':' + std::string{region}
         + ":000000000000:";
}

std::string table_arn(std::string_view region, std::string_view table) {
  return arn_prefix("dynamodb", region).append("table/").append(table);
}

std::string stream_arn(std::string_view region, std::string_view table,
                       std::string_view label) {
  return table_arn(region, table).append("/stream/").append(label);
}

std::string backup_arn(std::string_view region, std::string_view table,
                       std::string_view id) {
  return table_arn(region, table).append("/backup/").append(id);
}

std::string stream_label(uint64_t created_ms) {
  return utc_text_with_ms(created_ms);
}

bool is_table_name(std::string_view x) {
  auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
           || (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
  };
  return x.size() >= 3 && x.size() <= 255
         && std::all_of(x.begin(), x.end(), is_allowed);
}

std::optional<resource_name> parse_arn(std::string_view x) {
  if (x.size() > max_arn_bytes || x.empty() || x.back() == '/')
    return std::nullopt;
  // "arn", the partition, the service, the region and the account.
  std::array<std::string_view, 5> fields;
  for (auto& field : fields)
    field = take_until(x, ':');
  if (fields[0] != "arn" || fields[2] != "dynamodb"
      || take_until(x, '/') != "table")
    return std::nullopt;
  auto table = take_until(x, '/');
  if (!is_table_name(table))
    return std::nullopt;
  if (!x.empty() && (take_until(x, '/') != "stream" || x.empty()))
    return std::nullopt;
  return resource_name{std::string{table}, std::string{x},
                       std::string{fields[3]}};
}

std::string excerpt_of(std::string_view x) {
  return std::string{x.substr(0, max_arn_bytes)};
}

} // namespace covey::core::dynamodb
