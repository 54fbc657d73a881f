// How far a node has seen the catalog advance.

#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <unordered_map>

namespace covey::core::dynamodb {

/// Orders the records that a name has had. A recreated table has a higher ID.
struct table_revision {
  /// The `number` of a table that no longer exists.
  static constexpr uint64_t gone = UINT64_MAX;

  uint32_t table = 0;
  /// 0 if nothing is known.
  uint64_t number = 0;

  bool operator==(const table_revision& x) const {
    return table == x.table && number == x.number;
  }
  bool operator<(const table_revision& x) const {
    return std::tie(table, number) < std::tie(x.table, x.number);
  }
};

/// By name, the newest revision that any worker of a node has stored, or has
/// read from the leader. The node uses no older record from a replica.
class known_revisions {
public:
  /// Beyond this, the name that has been unchanged for longest is forgotten.
  static constexpr size_t max_names = 5000;

  table_revision of(const std::string& name) const;
  /// The leader has reported `found` to a call that began while the name was at
  /// `before`. Unless another call has noted something since, `found` counts
  /// even if it is lower, because a restore takes the catalog back. Returns
  /// whether the name's revision has changed.
  bool note(const std::string& name, table_revision found,
            table_revision before);

private:
  struct entry {
    table_revision revision;
    /// The value of `changes_` when it was set.
    uint64_t change = 0;
  };

  std::unordered_map<std::string, entry> by_name_;
  uint64_t changes_ = 0;
};

} // namespace covey::core::dynamodb
