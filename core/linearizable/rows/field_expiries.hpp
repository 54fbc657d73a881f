// The expiring fields of one hash, in the order of their times.

#pragma once

#include "covey/core/linearizable/rows/ranked_index.hpp"

namespace covey::core {

/// A spilled hash has a `ranked_index` of its times and fields. A packed one is
/// simply read. Each method takes the hash's current head.
class field_expiries {
public:
  explicit field_expiries(database& db) : db_(db) {}

  /// Call it after the stored value of a field has changed. A time of 0 stands
  /// for a field that is absent or does not expire.
  void note(const key_head& head, std::string_view field, uint64_t old_ms,
            uint64_t new_ms) {
    if (old_ms != new_ms)
      move(head, field, old_ms, new_ms);
  }
  /// The number of fields whose time is at most `ms`.
  uint64_t count_until(const key_head& head, uint64_t ms);
  /// At most `count` of them, and fewer if their names are long.
  std::vector<std::string> fields_until(const key_head& head, uint64_t ms,
                                        size_t count);
  /// Writes the index, and sets the times in `head`.
  void save(key_head& head);

private:
  void move(const key_head& head, std::string_view field, uint64_t old_ms,
            uint64_t new_ms);
  ranked_index& index_of(const key_head& head);
  /// 0 if no field expires.
  uint64_t first_ms(const key_head& head);

  database& db_;
  std::optional<ranked_index> index_;
  bool has_changed_ = false;
};

} // namespace covey::core
