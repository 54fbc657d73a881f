// HyperLogLog sketches in the string format of Redis
// (docs/internals/format/collections.md).

#pragma once

#include "covey/core/values/string_access.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

class hyperloglog {
public:
  static constexpr size_t register_count = 16384;

  static constexpr size_t header_bytes = 16;

  /// What an element does to a sketch: it raises a register to a rank.
  using update = std::pair<size_t, uint8_t>;

  /// Whether a value that begins with `start` has a valid header, and the right
  /// size if it is dense.
  static bool has_header(std::string_view start, size_t size);
  static update update_for(std::string_view element);
  /// Applies the sorted `updates` to a value with a valid header, without
  /// unpacking its registers. Returns whether one has changed, or nothing if
  /// the value is malformed or must become dense. A sparse value that changes
  /// is returned in `replacement`.
  static std::optional<bool> edit(string_access& value,
                                  const std::vector<update>& updates,
                                  std::string& replacement);

  /// Adds the elements of a value with a valid header. Returns false if its
  /// registers are malformed.
  bool merge(std::string_view value);
  /// Returns true if a register has changed.
  bool add(update x);
  /// The improved raw estimator of Ertl, "New cardinality estimation algorithms
  /// for HyperLogLog sketches", 2017.
  int64_t count() const;
  /// Sparse while that is short, unless a dense value has been merged.
  std::string encode() const;

private:
  std::array<uint8_t, register_count> registers_{};
  bool is_dense_ = false;
};

} // namespace covey::core
