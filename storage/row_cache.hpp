// Rows that were read or written last, found by their key.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::storage {

/// Rows lie one after the other in a ring of bytes, and the newest go over the
/// oldest: nothing is allocated for a row. Of keys whose hashes fall together
/// the newest four are found.
class row_cache {
public:
  /// Bytes that can be counted: then all is forgotten once.
  static constexpr uint64_t last_position = (uint64_t{1} << 48) - 1;

  /// Larger ones are not kept: to find them is little of what they cost.
  static constexpr size_t max_row = 16'384;

  /// `capacity`: bytes of all rows. `written`: as if so many had been.
  explicit row_cache(size_t capacity, uint64_t written = 0);

  /// Valid until the next call that is not const.
  std::optional<std::string_view> find(std::string_view key) const;
  /// Starts loading the rows with these key hashes into the CPU's cache, so
  /// that their cache misses overlap.
  void prefetch(const std::vector<uint64_t>& hashes) const;

  /// `value` is no view of this cache.
  void keep(std::string_view key, std::string_view value);
  void forget(std::string_view key);
  void clear();

private:
  /// Where a row begins, counted from the first byte ever written; above that
  /// 16 bits of its key's hash. Zero: nothing.
  using place = uint64_t;

  struct row {
    std::string_view key;
    std::string_view value;
  };

  size_t first_place(uint64_t hash) const;
  /// Index of the place of `key`, if it is here.
  std::optional<size_t> find_place(std::string_view key, uint64_t hash) const;
  bool is_alive(place x) const;
  row row_at(place x) const;
  /// Returns where it is.
  uint64_t append(std::string_view key, std::string_view value);

  size_t capacity_;
  /// Memory that no row has had yet is not touched.
  std::unique_ptr<char[]> bytes_;
  std::vector<place> places_;
  uint64_t next_;
};

} // namespace covey::storage
