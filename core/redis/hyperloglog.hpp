// HyperLogLog sketches in the string format of Redis
// (docs/internals/format/collections.md).

#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core {

class hyperloglog {
public:
  static constexpr size_t register_count = 16384;

  /// Whether the header is valid, and a dense value has the right size.
  static bool has_header(std::string_view value);

  /// Adds the elements of a value with a valid header. Returns false if its
  /// registers are malformed.
  bool merge(std::string_view value);
  /// Returns true if a register has changed.
  bool add(std::string_view element);
  /// The improved raw estimator of Ertl, "New cardinality estimation algorithms
  /// for HyperLogLog sketches", 2017.
  int64_t count() const;
  /// Sparse while that is short, unless a dense value has been merged.
  std::string encode() const;

private:
  bool merge_sparse(std::string_view opcodes);
  /// Returns false if the sketch needs the dense encoding.
  bool append_sparse(std::string& out) const;

  std::array<uint8_t, register_count> registers_{};
  bool is_dense_ = false;
};

} // namespace covey::core
