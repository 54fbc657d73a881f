// A hash or set: packed into the row of its key, or with one row per element.

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"
#include "covey/core/linearizable/rows/expired_field_filter.hpp"
#include "covey/core/linearizable/rows/field_expiries.hpp"
#include "covey/core/linearizable/rows/large_fields.hpp"
#include "covey/core/linearizable/rows/packed_elements.hpp"

#include <forward_list>

namespace covey::core {

/// An element's row is named by a 63-bit hash of its field, so that row keys
/// are short, the hash is a stable scan cursor, and a random element is one
/// seek away. Fields with the same hash share the row.
///
/// A new hash or set is packed if the context allows it, and *spills* into rows
/// when it outgrows the limits of `packed_elements`.
///
/// The values of a hash are in their stored form, and include those that have
/// expired. Only `read_part` and `bucket` load the `large` ones. Commands use
/// `hash_fields` instead.
class row_collection final : public collection_access {
public:
  /// `head` is the key's collection of this kind, or nothing for a new one.
  row_collection(database& db, value_kind kind,
                 const std::optional<key_head>& head);

  size_t size() const override {
    return head_.size;
  }
  std::optional<std::string_view> find(std::string_view field) override;
  bool put(std::string_view field, std::string_view value) override;
  /// As `put`, but allowed when the keyspace is full, for a change of expiry.
  bool replace(std::string_view field, std::string_view value);
  bool erase(std::string_view field) override;
  collection_items all() override;
  collection_items sample(size_t count, uint64_t random) override;
  uint64_t page(uint64_t cursor, size_t count, collection_items& out) override;
  /// See `core::read_part`.
  uint64_t read_part(uint64_t cursor, collection_part& out);

  /// The elements whose `bucket_of_field` is `number`.
  collection_items bucket(uint64_t number);

  bool changed() const {
    return changed_;
  }
  /// Only `finish` updates its `field_expiry_ms`.
  const key_head& head() const {
    return head_;
  }
  /// Returns the head to store; without elements the key must be removed
  /// instead.
  const key_head& finish();
  /// As `finish`, after packing a hash or set that has shrunk to half the
  /// limits. Storing the head then makes its rows garbage.
  const key_head& pack_and_finish();
  /// Stores the changes under `key`, whose head was `old`. Removes the key
  /// unless `has_elements`.
  void save(std::string_view key, const std::optional<key_head>& old,
            bool has_elements);

  field_expiries expiries;
  /// Applies to `all`, `sample`, `page` and `read_part`.
  expired_field_filter expired;
  large_fields large;

private:
  bool may_pack() const {
    return head_.kind == value_kind::hash || head_.kind == value_kind::set;
  }
  uint64_t expiry_of(std::string_view stored) const;
  void pack_if_small();
  packed_elements::position find_packed(std::string_view field);
  /// Those whose `bucket_of_field` is in [first, end), sorted by field.
  collection_items packed_items(uint64_t first, uint64_t end);
  /// Nothing if the element does not fit.
  std::optional<bool> put_packed(std::string_view field,
                                 std::string_view value);
  void spill();
  bool put_in_row(std::string_view field, std::string_view value);
  /// Updates the head's lower bound on the size that the elements would have if
  /// they were packed. The bound spares `pack_if_small` useless scans.
  void count_bytes(size_t removed, size_t added);
  uint64_t min_bytes() const;

  std::string key_of(uint64_t bucket) const;
  /// Returns `last_items_`.
  collection_items& read_bucket(std::string_view field);
  /// Writes `last_items_` back. The bucket had `large_bytes` in pieces.
  void write_bucket(uint64_t large_bytes);
  void decode_bucket(std::string_view bytes, collection_items& out);
  /// Reads buckets in [first, end) until `out` has `count` elements, or
  /// `max_skipped` rows were hidden. Returns the first unread bucket, or 0 if
  /// there is none.
  uint64_t read_range(uint64_t first, uint64_t end, size_t count,
                      collection_items& out, size_t max_skipped = SIZE_MAX);

  database& db_;
  key_head head_;
  /// The key did not exist, so it gets the keyspace's default expiry.
  bool is_new_;
  /// The collection had no elements, so only this operation has rows of it.
  bool was_empty_;
  bool changed_ = false;
  /// The bucket that was read last, unless there has been a write since. A
  /// change usually follows a lookup of the same field.
  std::optional<uint64_t> last_bucket_;
  collection_items last_items_;
  /// Owns the rows that returned views point into.
  std::forward_list<std::string> rows_;
};

} // namespace covey::core
