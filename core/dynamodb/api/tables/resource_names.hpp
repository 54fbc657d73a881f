// The ARNs of tables and streams.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::dynamodb {

/// Such as "arn:aws:kms:us-east-1:000000000000:", for the service "kms".
std::string arn_prefix(std::string_view service, std::string_view region);
std::string table_arn(std::string_view region, std::string_view table);
std::string stream_arn(std::string_view region, std::string_view table,
                       std::string_view label);
std::string backup_arn(std::string_view region, std::string_view table,
                       std::string_view id);
/// The time in UTC, such as "2026-01-31T12:00:00.000". Labels sort by time.
std::string stream_label(uint64_t created_ms);

bool is_table_name(std::string_view x);

struct resource_name {
  std::string table;
  /// The label, if the resource is a stream.
  std::string stream;
  std::string region{};
};

/// Accepts any partition, region and account.
std::optional<resource_name> parse_arn(std::string_view x);

/// The start of a client's text, short enough to repeat in an error.
std::string excerpt_of(std::string_view x);

} // namespace covey::core::dynamodb
