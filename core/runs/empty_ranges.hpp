// Key ranges of a table that hold only deletion markers.

#pragma once

#include <map>
#include <string>
#include <string_view>

namespace covey::core::runs {

/// Lets a scan at the head of a queue skip the markers that an earlier scan has
/// passed. A range includes its first key but not its end. Any range may be
/// forgotten.
class empty_ranges {
public:
  static constexpr size_t max_ranges = 1024;

  void add(std::string_view from, std::string_view to);
  /// The table has got a row with this key.
  void note_row(std::string_view key);

  /// The end of the range that has `from`, or else `from`. Like the next
  /// result, it is valid until this object changes.
  std::string_view skip(std::string_view from) const;
  /// The start of the range that has the keys just before `to`, or else `to`.
  std::string_view skip_back(std::string_view to) const;

  bool empty() const {
    return ends_.empty();
  }

private:
  /// By first key. The ranges neither overlap nor touch.
  std::map<std::string, std::string, std::less<>> ends_;
};

} // namespace covey::core::runs
