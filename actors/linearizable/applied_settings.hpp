// The logged settings of a host's replicas, kept in memory.

#pragma once

#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/storage/partitions/row_buffer.hpp"

#include <map>
#include <set>

namespace covey {

/// Replicas are named by their space.
class applied_settings {
public:
  /// Reads the stored settings, on any thread.
  struct reading {
    void run(storage::session& table);

    storage::row_view view;
    std::set<uint32_t> spaces;
    /// Omits the spaces whose row is damaged.
    std::map<uint32_t, core::partition_settings> found{};
    storage::status failure = storage::status::ok;
  };

  /// Unless `is_new`, the settings are not known until they are read.
  void add(uint32_t space, bool is_new);
  void remove(uint32_t space);
  /// Takes the settings that these effects have, if any.
  void note(uint32_t space, std::string_view effects);

  const std::set<uint32_t>& unread() const {
    return unread_;
  }
  void adopt(const reading& x);

  bool knows(uint32_t space) const {
    return unread_.empty() || unread_.count(space) == 0;
  }
  /// As applied, or older until `knows`.
  const core::partition_settings& of(uint32_t space) const {
    return settings_.at(space);
  }

private:
  std::map<uint32_t, core::partition_settings> settings_;
  std::set<uint32_t> unread_;
};

} // namespace covey
