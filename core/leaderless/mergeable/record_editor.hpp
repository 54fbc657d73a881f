// Changes the entries of a mergeable record at one replica.

#pragma once

#include "covey/core/base/planted.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

namespace covey::core {

/// Defects that the tests must find.
enum class edit_defect : uint8_t {
  none,
  join_context,
  collapse_entries,
  skip_readd,
};

/// Who writes, and when.
struct edit_author {
  visibility when;
  /// The incarnation of the dots from `next_dot`.
  incarnation writer = 0;
  /// Returns rising dots that the record does not cover.
  std::function<dot()> next_dot;
  /// Of all new entries. Must exceed `when.emptied_us` and the record's stamps.
  uint64_t stamp = 0;
  /// Unless empty, removes drop only the entries that it covers.
  context observed;
  edit_defect defect = edit_defect::none;
};

/// Enforces no types and no limits. Both arguments must outlive the editor, and
/// after `finish` the record has views into the editor.
class record_editor {
public:
  record_editor(record& target, const edit_author& author);
  record_editor(const record_editor&) = delete;
  record_editor& operator=(const record_editor&) = delete;

  const visible_entries& entries() const {
    return entries_;
  }
  bool exists() const {
    return !entries_.elements.empty();
  }
  /// The payload bytes of all elements.
  size_t bytes() const {
    return bytes_;
  }
  /// The entries of one element; none if it does not exist.
  const std::vector<sibling>& find(std::string_view name) const;

  /// Replaces the element's entries with one register or member.
  void put(entry_kind kind, const entry_payload& payload);
  /// Adds to this writer's total for the element.
  void increment(entry_kind kind, std::string_view name, int64_t amount);
  /// Replaces the key with a packed string, hash or set, without an expiry.
  void assign(std::string_view packed);
  /// Returns true if that has removed the element.
  bool remove(std::string_view name);
  /// Removes all elements, subject to `observed`.
  void remove_all();
  /// Removes all elements, whatever the client has observed.
  void clear();
  /// 0 removes the expiry. A time that is due deletes the key.
  void set_expiry(uint64_t at_ms);
  /// Has `finish` give the record a current timestamp.
  void touch() {
    changed_ = true;
  }

  /// Updates the record. Afterwards it has at least one sibling.
  void finish();

private:
  sibling make_entry(entry_kind kind, std::string payload);
  void insert(entry_kind kind, const entry_payload& payload);
  /// Returns true if the element existed and has no entries left.
  bool drop(std::string_view name,
            const std::function<bool(const sibling&)>& selects);
  void append_expiry_entries();
  bool is_observed(const sibling& entry) const;

  record& target_;
  const edit_author& author_;
  visible_entries entries_;
  /// Of new entries.
  uint64_t stamp_;
  size_t bytes_ = 0;
  /// The payloads of new entries.
  std::deque<std::string> payloads_;
  bool changed_ = false;
};

} // namespace covey::core
