// Checks what clients observed of one key in a mergeable keyspace.

#pragma once

#include "covey/tests/simulation/checks/history.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace covey::simulation {

/// A member or field, and its value. A string has an empty name, and a member
/// an empty value. A counter has one element for each amount in its sum.
using merge_element = std::pair<std::string, std::string>;

/// One request with its retries. Times are those of the simulation.
struct merge_event {
  enum class kind : uint8_t {
    /// SADD, HSET or SET: replaces the elements that have the same names.
    add,
    /// INCRBY or HINCRBY, by an amount that is unique within the key.
    increment,
    /// SREM or HDEL; without elements, DEL.
    remove,
    expire,
    read,
  };

  kind what = kind::read;
  /// The elements that were written, removed (by name) or returned.
  std::vector<merge_element> elements;
  uint64_t start_us = 0;
  /// When the acknowledgement arrived. If the outcome is unknown, the latest
  /// time at which a node can execute the request.
  uint64_t end_us = 0;
  outcome result = outcome::refused;
  /// The consistency level, as an index into `merge_rules::overlaps`.
  size_t access = 0;
  /// False if fallback nodes were needed to meet the level.
  bool by_replicas = true;
  /// The index of the read whose context a remove carries.
  std::optional<size_t> context{};
  /// The time that an `expire` sets.
  uint64_t due_us = 0;
  /// A read of all replicas, with no faults, hints or writes outstanding.
  bool settled = false;
};

struct merge_rules {
  std::vector<std::vector<bool>> overlaps;
  /// How far a node's idea of an expiry time or timestamp can be off.
  uint64_t clock_error_us = 0;
};

/// Describes the first violation, followed by the history; empty if there is
/// none. Only what is certain from times, levels and contexts counts.
std::string check_merges(const std::vector<merge_event>& events,
                         const merge_rules& rules);

} // namespace covey::simulation
