// The elements of one hash or set, however they are stored.

#pragma once

#include "covey/core/values/collection.hpp"

namespace covey::core {

/// Returned views stay valid as long as this object. Set members have an empty
/// value. A command calls `all`, `sample` and `page` only before it changes
/// anything.
class collection_access {
public:
  /// Redis promises no order, but keeps one in collections up to this size.
  static constexpr size_t max_sorted_size = 512;

  virtual ~collection_access() = default;

  virtual size_t size() const = 0;
  virtual std::optional<std::string_view> find(std::string_view field) = 0;
  /// The size of the field's value, which need not be read for that.
  virtual std::optional<size_t> size_of(std::string_view field) {
    auto value = find(field);
    return value ? std::optional{value->size()} : std::nullopt;
  }
  /// Returns true if the field is new. `field` must outlive this object.
  virtual bool put(std::string_view field, std::string_view value) = 0;
  /// As `put`, but a field of a hash keeps its expiry time.
  virtual void update(std::string_view field, std::string_view value) {
    put(field, value);
  }
  /// Returns true if the field existed. `field` must outlive this object.
  virtual bool erase(std::string_view field) = 0;
  /// Sorted by field, at least up to `max_sorted_size`.
  virtual collection_items all() = 0;
  /// As `all`, for a caller that ignores the values.
  virtual collection_items all_names() {
    return all();
  }
  /// `count` different elements, or all if there are fewer.
  virtual collection_items sample(size_t count, uint64_t random) = 0;
  /// Adds about `count` elements from `cursor` on, and returns the next cursor.
  /// The first and the last cursor are 0.
  virtual uint64_t page(uint64_t cursor, size_t count, collection_items& out)
    = 0;
};

/// `count` different items, or all if there are fewer.
collection_items draw(const collection_items& items, size_t count,
                      uint64_t random);

} // namespace covey::core
