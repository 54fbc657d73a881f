// DynamoDB's TableDescription.

#pragma once

#include "covey/core/dynamodb/api/tables/capacity.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

/// What a description says beyond the table's record. covey changes a table
/// before it responds, but the response shows the change as DynamoDB's does:
/// as still in progress.
struct description_context {
  const store& data;
  std::string region;
  uint64_t now_ms = 0;
  std::string_view status = "ACTIVE";
  /// The table before the request, if that has deleted a global index.
  const table_record* before = nullptr;
  /// The table's provisioned units, if the request has replaced them.
  std::optional<capacity_units> old_units{};
};

void write_description(json_writer& out, const table_record& table,
                       const description_context& context);
/// Writes the member KeySchema.
void write_key_schema(json_writer& out, const key_schema& keys);

/// Writes the members of SourceTableFeatureDetails.
void write_features(json_writer& out, const table_record& table,
                    const description_context& context);
/// In the form of a random UUID.
std::string table_id(const table_record& table);

/// The first 32 hexadecimal digits of the SHA-256 of `text`.
std::string hex_id(std::string_view text);

} // namespace covey::core::dynamodb
