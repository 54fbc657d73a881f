// The contents of `table_record::settings`.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/dynamodb/api/tables/capacity.hpp"

#include <map>

namespace covey::core::dynamodb {

using tag_map = std::map<std::string, std::string, std::less<>>;

/// The other tags are only labels.
inline constexpr std::string_view setting_tag_prefix = "covey:";

/// DO NOT REORDER: the numbers are stored.
enum class insights_mode : uint8_t { all_keys = 0, throttled_keys = 1 };

struct enabled_insights {
  insights_mode mode = insights_mode::all_keys;
  uint64_t updated_ms = 0;
};

/// By the name of the index, which is empty for the table.
using insights_map = std::map<std::string, enabled_insights>;

/// Only `is_protected` and some tags have an effect. The rest is stored for
/// tools that compare a table with its declaration.
struct table_settings {
  bool is_on_demand = true;
  /// When the table last became on-demand, or 0.
  uint64_t on_demand_ms = 0;
  capacity throughput{};
  /// Of each global index, by name.
  std::map<std::string, capacity> index_throughput{};
  /// Against deletion.
  bool is_protected = false;
  /// Empty if none was ever given.
  std::string table_class{};
  /// As the client named it. Empty unless SSESpecification is enabled.
  std::string kms_key{};
  tag_map tags{};
  insights_map insights{};
};

std::string encode(const table_settings& x);
/// No bytes give the defaults. Throws an InternalServerError for damaged bytes.
table_settings decode_table_settings(std::string_view bytes);

// Parts of that format.

void encode_tags(byte_writer& out, const tag_map& x);
tag_map decode_tags(byte_reader& in);
void encode_insights(byte_writer& out, const insights_map& x);
insights_map decode_insights(byte_reader& in);

} // namespace covey::core::dynamodb
