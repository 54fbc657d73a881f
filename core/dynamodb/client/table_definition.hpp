// What DescribeTable says about a table, and how to create a copy of it.

#pragma once

#include "covey/core/dynamodb/rows/table_schema.hpp"

namespace covey::core::dynamodb {

// These functions throw an `api_error` for a malformed response.

struct table_definition {
  std::string arn{};
  /// Differs from that of an earlier or later table with the name.
  std::string identity{};
  /// TableId, which some servers lack.
  std::string id{};
  std::string status{};
  /// Has only the primary key.
  table_schema schema{};
  std::vector<std::string> index_names{};
  /// Both are empty unless a stream is enabled.
  std::string stream_arn{};
  std::string stream_view{};
  /// The whole response.
  std::string json{};

  bool has_stream_of_items() const {
    return !stream_arn.empty()
           && (stream_view == "NEW_IMAGE"
               || stream_view == "NEW_AND_OLD_IMAGES");
  }
};

table_definition parse_table_definition(std::string response);
bool has_same_keys(const table_definition& x, const table_definition& y);

using tag_list = std::vector<std::pair<std::string, std::string>>;

/// Adds a page of ListTagsOfResource, without the tags that only AWS can set.
/// Returns the token of the next page, or an empty text.
std::string parse_tag_page(std::string_view response, tag_list& out);
/// From a response of DescribeTimeToLive. Empty if TTL is off.
std::string parse_ttl_attribute(std::string_view response);

struct table_copy_plan {
  /// Of CreateTable. It enables no stream.
  std::string request;
  /// The features of the source that the copy lacks.
  std::vector<std::string> left_out;
};

table_copy_plan plan_table_copy(const table_definition& source,
                                const std::string& name, const tag_list& tags);

} // namespace covey::core::dynamodb
