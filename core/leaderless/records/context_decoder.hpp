// Decoding of dots and contexts, inline because every write decodes records.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/leaderless/records/context.hpp"

#include <cstddef>

namespace covey::core {

/// Both functions return false for malformed bytes, and then leave `out` in an
/// unspecified state.
struct context_decoder {
  // Fewest bytes that a vector entry and a dot take.
  static constexpr size_t min_entry_size = 9;
  static constexpr size_t min_dot_size = 2;

  static bool read(byte_reader& in, const context::entries& vector, dot& out) {
    auto index = in.varint();
    if (index > vector.size())
      return false;
    out.inc = index == 0 ? in.u64() : vector[index - 1].inc;
    out.counter = in.varint();
    // A failed read returns zero.
    return out.inc != 0 && out.counter != 0;
  }

  /// Reuses the memory of `out`.
  static bool read(byte_reader& in, context& out) {
    out.clear();
    auto n = in.varint();
    if (n > out.vector_.capacity()) {
      if (n > in.remaining() / min_entry_size)
        return false;
      out.vector_.reserve(n);
    }
    for (incarnation previous = 0; n > 0; --n) {
      dot entry{in.u64(), in.varint()};
      if (entry.inc <= previous || entry.counter == 0)
        return false;
      previous = entry.inc;
      out.vector_.push_back(entry);
    }
    n = in.varint();
    if (n == 0)
      return in.ok();
    if (n > in.remaining() / min_dot_size)
      return false;
    out.singles_.resize(n);
    for (auto& single : out.singles_)
      if (!read(in, out.vector_, single))
        return false;
    return out.is_canonical();
  }
};

} // namespace covey::core
