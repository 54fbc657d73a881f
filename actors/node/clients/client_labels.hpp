// The user and the names of one connected client, for `covey clients`.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace covey {

enum class client_label : uint8_t {
  user,
  /// What the application calls itself.
  name,
  library,
  library_version,
};

/// Thread-safe. A front end sets a label when it changes, not for each request.
/// Labels are stored as `core::printable_text`, and are empty if unknown.
class client_labels {
public:
  static constexpr size_t max_bytes = 100;

  void set(client_label which, std::string_view text);
  std::string get(client_label which) const;

private:
  mutable std::mutex mutex_;
  std::array<std::string, 4> texts_;
};

} // namespace covey
