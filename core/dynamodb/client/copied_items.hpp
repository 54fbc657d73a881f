// The items of a table copy: their writes, and their digests for comparisons.

#pragma once

#include "covey/core/dynamodb/client/import_format.hpp"
#include "covey/core/dynamodb/client/stream_messages.hpp"
#include "covey/core/dynamodb/values/json_value.hpp"

namespace covey::core::dynamodb {

struct item_digest {
  /// As in `exported_item`.
  std::string key;
  /// Equal for equal items, however they are spelled.
  std::string digest;
};

inline constexpr size_t item_digest_bytes = 16;

/// Its functions throw an `api_error` for malformed JSON.
class item_parser {
public:
  explicit item_parser(table_schema table) : table_(std::move(table)) {}

  exported_item put_of(std::string item_json);
  /// The last write of each item in a stream that has new images.
  std::vector<exported_item>
  last_writes(const std::vector<received_record>& records);
  item_digest digest_of(std::string_view item_json);
  /// Adds the items of a response of BatchGetItem to `digests`, by key. Leaves
  /// out those that the table's TTL may have deleted by `date_ms`. Returns the
  /// unprocessed keys.
  std::vector<std::string>
  add_found_items(std::string_view response, uint64_t date_ms,
                  std::map<std::string, std::string>& digests);

private:
  item_digest digest_of(json_value item_json) const;
  bool has_expired(json_value item_json, uint64_t date_ms) const;

  table_schema table_;
  json_document document_;
};

/// `keys` are as in `exported_item`. The read is strongly consistent.
std::string batch_get_request(const std::string& table,
                              const std::vector<std::string>& keys);

} // namespace covey::core::dynamodb
