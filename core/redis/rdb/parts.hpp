// A value as a sequence of parts of bounded size.

#pragma once

#include "covey/core/redis/rdb/input.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::core::rdb {

/// What a value has in Redis, and covey cannot keep.
enum class loss : uint8_t {
  none,
  /// The IDs by which XADD with IDMP recognizes a repeated entry.
  idempotency_ids,
};

/// Completes the phrase "key 'x' loses".
const char* to_string(loss x);

/// A string, or some items of a collection
/// (docs/internals/format/collections.md).
struct value_part {
  value_kind kind = value_kind::string;
  std::string text;
  /// Ascending, and valid until the consumer returns. Empty only for a string
  /// or a collection without elements.
  collection_items items;
  bool is_last = true;
  /// Complete only in the last part.
  loss lost = loss::none;
};

using part_consumer = std::function<void(value_part&)>;

/// Gathers items into parts. It passes on nothing after `in` has failed or has
/// skipped a string.
class part_builder {
public:
  static constexpr size_t max_items = 4096;
  /// A single item may be larger.
  static constexpr size_t max_bytes = 512 << 10;

  part_builder(input& in, value_kind kind, const part_consumer& consume)
    : in_(in), kind_(kind), consume_(consume) {}

  void add(std::string field, std::string value);
  /// Passes on the last part.
  void finish() {
    flush(true);
  }

  /// Of a stream: the value of item "a", with which each part begins.
  std::string stream_head;
  loss lost = loss::none;

private:
  void flush(bool is_last);

  input& in_;
  value_kind kind_;
  const part_consumer& consume_;
  std::vector<std::pair<std::string, std::string>> items_;
  size_t bytes_ = 0;
};

/// Joins the parts of one value.
class part_joiner {
public:
  /// Returns false if an element occurs twice.
  bool add(value_part& part);
  size_t items() const {
    return items_.size();
  }
  size_t bytes() const {
    return bytes_;
  }
  std::string take_packed_value();

private:
  value_kind kind_ = value_kind::string;
  std::string text_;
  std::map<std::string, std::string> items_;
  size_t bytes_ = 0;
};

} // namespace covey::core::rdb
