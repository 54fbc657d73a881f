// The parameters that several table operations share.

#pragma once

#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/rows/table_schema.hpp"

namespace covey::core::dynamodb {

inline constexpr size_t max_kms_key_length = 2048;
inline constexpr std::string_view default_kms_key = "alias/aws/dynamodb";

/// DynamoDB checks TableName before all other parameters, and reports it alone.
std::string required_table_name(json_value request);
/// Reads the required member IndexName.
std::string read_index_name(constraints& check, json_value owner,
                            const std::string& owner_path);
/// The error of table operations for a missing table.
api_error no_such_table(const std::string& name);

/// Calls `f` with each element and its path, such as "keySchema.1.member". A
/// list that is longer than any valid request needs is refused unread.
void read_list(constraints& check, const constraints::parameter& list,
               const std::string& path,
               const std::function<void(json_value, const std::string&)>& f);

/// Such as "KEYS_ONLY".
std::string_view name_of(stream_view x);

struct stream_request {
  bool is_enabled = false;
  std::optional<stream_view> view{};
};

/// What both CreateTable and UpdateTable can set. An empty member is not given.
struct table_options {
  std::optional<bool> is_on_demand{};
  capacity_request throughput{};
  std::optional<stream_request> stream{};
  /// An empty key turns SSESpecification off.
  std::optional<std::string> kms_key{};
  std::optional<std::string> table_class{};
  std::optional<bool> is_protected{};
};

/// Call it after all other parameters have been read: it finishes `check`.
table_options read_options(constraints& check, json_value request);
/// Reads the parameters of a restore whose names end in "Override", likewise.
table_options read_overrides(constraints& check, json_value request);
/// Refuses a request that names a key, unless the operator has declared the
/// volumes encrypted.
void check_encryption(const std::string& kms_key, const store& data);
/// Applies the options other than the stream. `x.is_on_demand` is the billing
/// mode of a request that names none.
void apply_options(table_settings& x, const table_options& options,
                   uint64_t now_ms);

} // namespace covey::core::dynamodb
