// What a gateway asks of tables, once a request has been validated.

#pragma once

#include "covey/core/dynamodb/expressions/expression.hpp"
#include "covey/core/dynamodb/rows/table_schema.hpp"

namespace covey::core::dynamodb {

/// For a write, the first two are the same.
enum class access_mode : uint8_t { eventual, consistent, transactional };

struct item_write {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t { put = 0, update = 1, remove = 2, check = 3 };

  kind what = kind::put;
  /// The whole item of a put, which has passed `check_item`. Otherwise the key,
  /// which has passed `check_key`.
  item attributes{};
  std::optional<expression> condition{};
  /// It names no key attribute.
  update_expression update{};
  /// Which images the outcome has.
  bool returns_old = false;
  bool returns_new = false;
  bool returns_old_on_failure = false;
  /// False: an update that leaves only the key does not create an absent item.
  bool creates_empty_item = true;
};

struct index_usage {
  part_number part = 0;
  /// Write capacity units.
  uint32_t units = 0;
};

struct write_outcome {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    done = 0,
    condition_failed = 1,
    /// `error` has the message of a ValidationException.
    invalid = 2,
  };

  kind what = kind::done;
  std::string error{};
  /// Only if they were asked for, and exist.
  std::optional<item> old{};
  std::optional<item> next{};
  /// The greater `size_of` of the two images.
  size_t bytes = 0;
  /// Of the indexes that have changed.
  std::vector<index_usage> indexes{};
  /// Index entries or stream records are still on their way.
  bool has_deliveries = false;
};

/// A condition on one sort attribute.
struct sort_condition {
  /// A comparison other than `not_equal`, `between` or `begins_with`.
  expression::kind what = expression::kind::equal;
  attribute value{};
  /// Only of `between`.
  attribute high{};
};

/// One page of a Query or Scan. All key values have the schema's types.
struct range_read {
  /// 0: the table.
  part_number index = 0;
  /// A value for each partition attribute. Empty for a Scan.
  std::vector<attribute> partition{};
  /// For the first sort attributes, in order. All but the last are `equal`.
  std::vector<sort_condition> sort{};
  uint32_t segment = 0;
  uint32_t segments = 1;
  /// ExclusiveStartKey, with the keys of the table and the index. The read is
  /// refused if the key is outside the range or segment.
  std::optional<item> after{};
  bool is_reverse = false;
  /// Of the items before the filter; 0: none.
  uint64_t limit = 0;
  std::optional<expression> filter{};
  bool counts_only = false;
  /// Of a local index: filters and returns the table's items, not the entries.
  bool fetches_items = false;
  access_mode mode = access_mode::consistent;
};

struct range_page {
  /// Of the items that have passed the filter.
  uint64_t count = 0;
  uint64_t scanned = 0;
  /// The sum of `size_of` over the scanned items or entries.
  uint64_t bytes = 0;
  /// With `fetches_items`: the 4 KB units of the fetched items.
  uint64_t fetched_units = 0;
  /// LastEvaluatedKey: set if the limit or 1 MB was reached.
  std::optional<item> last_key{};
};

/// The longest retention, after which a record expires.
inline constexpr uint64_t stream_retention_ms = 24ULL * 3600 * 1000;

struct stream_record {
  /// DO NOT REORDER: the numbers are stored.
  enum class kind : uint8_t { insert = 0, modify = 1, remove = 2, expiry = 3 };

  /// The records of a shard are numbered from 1, without gaps.
  uint64_t sequence = 0;
  kind what = kind::insert;
  uint64_t time_ms = 0;
  item key{};
  /// As the stream's view asks for them.
  std::optional<item> old{};
  std::optional<item> next{};
  /// The latest `time_ms` of all earlier records of the shard, which are not in
  /// the order of their times. 0 if there are none, or release 0.5 stored this
  /// record or the one before.
  uint64_t latest_earlier_ms = 0;
};

struct shard_address {
  uint32_t table = 0;
  part_number stream = 0;
  uint32_t shard = 0;
};

} // namespace covey::core::dynamodb
