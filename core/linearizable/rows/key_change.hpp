// The changes of keys that a leader reports once they are committed.

#pragma once

#include "covey/core/values/collection.hpp"

#include <optional>
#include <string>
#include <vector>

namespace covey::core {

struct key_change {
  /// DO NOT REORDER: the numbers travel.
  enum class action : uint8_t {
    created = 0,
    updated = 1,
    removed = 2,
    expired = 3,
    /// Any key of the partition may have changed.
    unknown = 4,
    evicted = 5,
    fields_expired = 6,
    last_field_expired = 7,
  };

  action what = action::unknown;
  value_kind kind = value_kind::string;
  std::string key{};
  /// How the protocol that has made the change describes it. Empty: it has no
  /// description.
  std::string label{};
};

/// The changes of one operation or log entry. Beyond a limit, it records only
/// that there were further ones.
class change_list {
public:
  static constexpr size_t max_bytes = 32 << 20;

  void add(key_change x);
  std::vector<key_change>& items() {
    return items_;
  }
  /// Empties the list. Each string holds about 64 KB of encoded changes.
  std::vector<std::string> take_encoded();

private:
  std::vector<key_change> items_;
  size_t bytes_ = 0;
};

/// Reads one string of `change_list::take_encoded`. A malformed string reads as
/// an unknown change.
std::vector<key_change> decode_changes(std::string_view bytes);

} // namespace covey::core
