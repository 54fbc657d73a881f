// The values of a hash that are stored in pieces
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/row_format.hpp"

#include <forward_list>
#include <map>

namespace covey::core {

class database;

/// The bucket of such a value is a *stub*, with the field and only the start of
/// the value. The start has the field's expiry time, so it can stand in for the
/// value until a command needs the bytes.
class large_fields {
public:
  /// `db` outlives this object.
  explicit large_fields(database& db) : db_(db) {}

  static bool is_stub(std::string_view row);
  /// Adds the field and the start to `out`. `stub` outlives this object.
  void open(std::string_view stub, collection_items& out);
  /// The size of the whole value if `stored` is a start, and otherwise 0.
  uint64_t size_behind(std::string_view stored) const {
    auto i = sizes_.empty() ? sizes_.end() : sizes_.find(stored.data());
    return i != sizes_.end() ? i->second : 0;
  }
  /// The whole value for a start, and otherwise `stored`. The view is valid as
  /// long as this object.
  std::string_view load(const key_head& head, std::string_view field,
                        std::string_view stored);
  /// Writes the pieces for the new `items` of a bucket, whose earlier pieces
  /// had `old_size` bytes. Returns the stub, or nothing if the row holds the
  /// items.
  std::optional<std::string> store(const key_head& head, uint64_t bucket,
                                   const collection_items& items,
                                   uint64_t old_size);

private:
  database& db_;
  /// By the address of each start.
  std::map<const char*, uint64_t> sizes_;
  std::forward_list<std::string> values_;
};

} // namespace covey::core
