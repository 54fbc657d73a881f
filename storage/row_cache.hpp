// Rows that were read or written last, found by their key.

#pragma once

#include "covey/storage/engine.hpp"

#include <array>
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

  /// Larger ones are not kept; see `large_row_cache`.
  static constexpr size_t max_row = 16'384;

  /// `capacity`: bytes of all rows. `written`: as if so many had been.
  explicit row_cache(size_t capacity, uint64_t written = 0);

  /// Valid until the next call that is not const.
  std::optional<std::string_view> find(const hashed_key& key) const;
  std::optional<std::string_view> find(std::string_view key) const {
    return find(with_hash(key));
  }
  /// Starts loading the rows with these key hashes into the CPU's cache, so
  /// that their cache misses overlap.
  void prefetch(const std::vector<uint64_t>& hashes) const;

  /// `value` is no view of this cache.
  void keep(const hashed_key& key, std::string_view value);
  void keep(std::string_view key, std::string_view value) {
    keep(with_hash(key), value);
  }
  void forget(std::string_view key);
  void clear();

private:
  /// Where a row begins, counted from the first byte ever written; above that
  /// 16 bits of its key's hash. Zero: nothing.
  using place = uint64_t;

  static constexpr size_t group_size = 4;

  /// The places that a key can have. Never spans two cache lines.
  struct alignas(group_size * sizeof(place)) group {
    std::array<place, group_size> places{};
  };
  struct found_row {
    /// In the key's group.
    size_t index = 0;
    /// Null if the key is absent.
    char* value = nullptr;
    size_t value_size = 0;
  };

  size_t group_of(uint64_t hash) const;
  found_row search(const group& in, const hashed_key& key) const;
  bool is_alive(place x) const;
  /// Of a place that is alive, in `bytes_`.
  size_t offset_of(place x) const;
  /// Returns where it is.
  uint64_t append(std::string_view key, std::string_view value);

  size_t capacity_;
  /// Memory that no row has had yet is not touched.
  std::unique_ptr<char[]> bytes_;
  /// Likewise, because it comes zeroed from the system.
  std::unique_ptr<void, void (*)(void*)> group_memory_;
  size_t group_count_;
  group* groups_ = nullptr;
  uint64_t next_;
  /// The position of the first byte of the ring, in the lap of `next_`.
  uint64_t lap_start_;
};

} // namespace covey::storage
