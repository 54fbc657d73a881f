// A hash as commands see it: without the fields that have expired
// (docs/internals/design/linearizable.md).

#pragma once

#include "covey/core/linearizable/rows/row_collection.hpp"
#include "covey/core/values/hash_value.hpp"

namespace covey::core {

class hash_fields final : public collection_access {
public:
  /// `head` is what `database::find` has returned, and a hash if it exists.
  hash_fields(database& db, const std::optional<key_head>& head);

  size_t size() const override {
    return rows_.size() - expired_;
  }
  std::optional<std::string_view> find(std::string_view field) override;
  std::optional<size_t> size_of(std::string_view field) override;
  /// Removes the field's expiry time.
  bool put(std::string_view field, std::string_view value) override {
    return put(field, hash_value{value});
  }
  void update(std::string_view field, std::string_view value) override;
  bool erase(std::string_view field) override;
  collection_items all() override;
  collection_items all_names() override {
    return rows_.all();
  }
  collection_items sample(size_t count, uint64_t random) override;
  uint64_t page(uint64_t cursor, size_t count, collection_items& out) override;

  /// See `core::read_part`.
  uint64_t read_part(uint64_t cursor, collection_part& out) {
    return rows_.read_part(cursor, out);
  }

  /// Times up to this one have passed.
  uint64_t now_ms() const {
    return now_ms_;
  }
  std::optional<hash_value> find_with_expiry(std::string_view field);
  /// `x` must not have expired. Returns true if the field is new.
  bool put(std::string_view field, const hash_value& x);
  /// As `put`, for a field that exists with these bytes. It works in a full
  /// keyspace too.
  void set_expiry(std::string_view field, const hash_value& x);
  /// Stores the changes under `key`, whose head was `old`.
  void save(std::string_view key, const std::optional<key_head>& old) {
    rows_.save(key, old, size() > 0);
  }

private:
  friend bool expire_fields(database& db, std::string_view key,
                            const key_head& head);

  row_collection rows_;
  uint64_t now_ms_ = 0;
  /// The stored fields that have expired.
  size_t expired_ = 0;
};

/// For `database::find`, once the `field_expiry_ms` of a hash has passed. Logs
/// that its fields have expired, and deletes a bounded number of them. Returns
/// false if the key has no field left.
bool expire_fields(database& db, std::string_view key, const key_head& head);

} // namespace covey::core
