// Which keys the running commands of one connection name.

#pragma once

#include "covey/core/base/flat_table.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace covey {

/// Pipelined commands run concurrently unless the client could tell: that is,
/// unless one changes a key that another one names.
class key_order {
public:
  /// The keys of one command, as hashes. Most commands have one.
  struct claim {
    std::optional<uint64_t> first;
    std::vector<uint64_t> others;
    bool writes = false;
  };

  enum class conflict : uint8_t {
    none,
    /// With commands that are batched for the key, and so stay in order.
    batched,
    must_wait,
  };

  bool empty() const {
    return holds_.empty();
  }
  conflict conflict_of(std::string_view key, bool writes) const;
  /// `x.writes` must not change until it is released.
  void add(claim& x, std::string_view key, bool is_batched);
  void release(const claim& x);

private:
  struct hold {
    uint32_t commands = 0;
    uint32_t writers = 0;
    bool is_batched = false;
  };

  core::flat_table<hold, 1 << 10> holds_;
};

} // namespace covey
