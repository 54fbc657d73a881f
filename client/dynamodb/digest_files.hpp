// Finds the keys whose digests differ between two tables, in bounded memory.

#pragma once

#include "covey/client/backup/object_store.hpp"
#include "covey/core/dynamodb/client/copied_items.hpp"

namespace covey::client {

/// Spreads the digests over temporary files by key. Failures throw
/// `tool_error`.
class digest_files {
public:
  enum class side : uint8_t { source = 0, target = 1 };

  void add(side from, const core::dynamodb::item_digest& x);
  /// Passes the keys that differ, or that only one side has, to `differs`.
  /// `tick` is called often. The digests are gone afterwards.
  void compare(const std::function<void(std::string)>& differs,
               const std::function<void()>& tick);

private:
  static constexpr size_t file_count = 64;

  /// Selects the byte of a key's hash that chooses its file.
  size_t depth_ = 0;
  std::array<file_ptr, file_count> files_;
};

} // namespace covey::client
