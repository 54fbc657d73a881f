// What readers see of a mergeable record.

#pragma once

#include "covey/core/leaderless/mergeable/entry.hpp"
#include "covey/core/values/value_state.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

struct visibility {
  /// Expiry times up to this one are due.
  uint64_t now_ms = 0;
  /// keyspace::emptied_us.
  uint64_t emptied_us = 0;
};

/// The entries that are not deleted, expired or of a losing type. Views point
/// where the record's views point.
struct visible_entries {
  visible_entries(const record& r, const visibility& when);

  uint64_t expires_at_ms() const {
    return expiry && !elements.empty() ? expiry_of(*expiry) : 0;
  }
  /// The packed value (core/values/collection.hpp) and its expiry time.
  value_state render() const;
  /// The packed value of a string to which no counter adds.
  std::optional<std::string_view> plain_string() const;

  /// That of the newest entry. Meaningless without elements.
  value_kind type = value_kind::string;
  /// By member or field; a string has one element with an empty name. An
  /// element has one entry for each concurrent write and for each total.
  std::map<std::string_view, std::vector<sibling>> elements;
  /// Not due. A key without elements keeps it for concurrent adds.
  std::optional<sibling> expiry;
  /// The latest expiry that is due.
  std::optional<sibling> elapsed;
};

/// The value of a string or field: the newest register plus all totals. A
/// register that is not an integer counts only if no total is newer.
std::string element_value(const std::vector<sibling>& entries);

/// The same as a number. Nothing if it is not an integer.
std::optional<counter_total>
element_number(const std::vector<sibling>& entries);

/// The value of a record from a keyspace of any policy. Of several plain
/// siblings, the newest one counts.
value_state visible_value(const record& r, const visibility& when);

} // namespace covey::core
