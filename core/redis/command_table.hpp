// Looks up Redis commands by name.

#pragma once

#include "covey/core/redis/command_spec.hpp"

#include <string_view>
#include <vector>

namespace covey::core {

class command_table {
public:
  /// Names must be unique.
  explicit command_table(std::vector<command_spec> specs);
  command_table(const command_table&) = delete;
  command_table& operator=(const command_table&) = delete;

  /// Ignores case. Null if there is no such command.
  const command_spec* find(std::string_view name) const;
  /// Sorted by name.
  const std::vector<command_spec>& rows() const {
    return rows_;
  }

private:
  struct named_row {
    /// Equal words mean equal names, if these are short.
    uint64_t word = 0;
    const command_spec* row = nullptr;
  };

  std::vector<command_spec> rows_;
  /// A hash table with linear probing. Its size is a power of two.
  std::vector<named_row> by_name_;
  size_t mask_ = 0;
};

} // namespace covey::core
