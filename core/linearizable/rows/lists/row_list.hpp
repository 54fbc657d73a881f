// A list with one row per element (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/linearizable/rows/lists/list_positions.hpp"

#include <functional>
#include <vector>

namespace covey::core::lists {

enum class side : uint8_t { left, right };

/// The head maps each index to a position, which names its row. Indexes
/// count from 0 and must be within the list. After the database has failed,
/// elements read as empty and all loops stop.
class row_list {
public:
  /// `head` is a list, or nothing for a new one.
  row_list(database& db, const std::optional<key_head>& head);

  uint64_t size() const {
    return head_.size;
  }
  /// Valid until the next use of the database.
  std::string_view at(uint64_t index);
  /// Visits `count` elements from `first` on, until `visit` returns false.
  /// `visit` must not use the database.
  void read(uint64_t first, uint64_t count,
            const std::function<bool(uint64_t, std::string_view)>& visit);
  /// The indexes of up to `wanted` elements that equal `value`, among the
  /// `searched` elements nearest to `from`, in the order found.
  std::vector<uint64_t> find(std::string_view value, side from, uint64_t wanted,
                             uint64_t searched = UINT64_MAX);

  void set(uint64_t index, std::string_view value);
  void push(side to, std::string_view value);
  std::string pop(side from);
  /// `index` may be the size. Moves the elements up to the nearest gap or end.
  void insert(uint64_t index, std::string_view value);
  /// `indexes` ascend.
  void erase(const std::vector<uint64_t>& indexes);
  /// Keeps `count` elements from `first` on.
  void trim(uint64_t first, uint64_t count);
  /// Adds `shift` to the first position, modulo 2^64, and sets the size. The
  /// remaining elements keep their positions, and new ones are empty.
  void move_ends(uint64_t shift, uint64_t count);

  key_head head() const;
  /// Stores the list, or removes the key if the list is empty. `old` is the
  /// key's current head, of any type.
  void save(std::string_view key, const std::optional<key_head>& old);

private:
  std::string row_at(uint64_t index) const;
  std::string_view element_in(std::string_view row);
  /// Up to this many elements are moved to avoid a gap.
  uint64_t max_moved() const;
  /// As `list_positions::slide`, with the rows.
  void slide(list_positions::run x, int64_t distance);
  /// Moves elements aside, so that a gap precedes `index`.
  void open_gap(uint64_t index);
  /// Closes gaps until the head is small again.
  void limit_gaps();
  void erase_one(uint64_t index);
  /// Moves all elements but the longest stretch between the `indexes`.
  void compact(const std::vector<uint64_t>& indexes);
  void drop(side from, uint64_t count);
  bool is_cheaper_to_copy(uint64_t first, uint64_t count);
  bool ok() {
    return db_.status() == operation_status::ok;
  }

  database& db_;
  key_head head_;
  list_positions positions_;
};

} // namespace covey::core::lists
