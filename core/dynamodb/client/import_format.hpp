// The JSON of an import: records of DynamoDB's exports, and batches of items.

#pragma once

#include "covey/core/dynamodb/rows/table_schema.hpp"
#include "covey/core/dynamodb/values/json_value.hpp"

#include <variant>

namespace covey::core::dynamodb {

inline constexpr const char* ion_export
  = "it is an export in Amazon Ion; export the table again with "
    "--export-format DYNAMODB_JSON";
inline constexpr const char* incremental_export
  = "it is an incremental export; export the table again with --export-type "
    "FULL_EXPORT";
inline constexpr const char* scan_output
  = "the output of `aws dynamodb scan` needs converting first, with jq -c "
    "'{Item: .Items[]}'";

struct exported_item {
  /// As `canonical_key` returns it.
  std::string key;
  /// Empty if the item is to be deleted.
  std::string json;
};

/// The JSON of an item's primary key, which is the same however the item spells
/// the key. Throws an `api_error` if the item lacks the key.
std::string canonical_key(const table_schema& table, json_value item_json);

/// One of the texts above if a file that begins with this record is such an
/// export, and otherwise empty.
std::string unsupported_export(std::string_view first_record);

/// The item of a record {"Item":{...}}, or why the table cannot hold it. Keys
/// of indexes are not checked.
std::variant<exported_item, std::string>
parse_export_record(const table_schema& table, std::string_view record);

/// A schema with only the primary key, from a response of DescribeTable.
/// Nothing if the response is malformed.
std::optional<table_schema> parse_described_keys(std::string_view response);

/// The keys of the items that a response of BatchWriteItem lists as
/// unprocessed. Nothing if the response is malformed.
std::optional<std::vector<std::string>>
parse_unprocessed_keys(const table_schema& table, std::string_view response);

} // namespace covey::core::dynamodb
