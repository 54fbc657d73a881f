// Who adds and retires nodes, and what is being done: part of the epoch, so
// that two never act, and another goes on where one has died.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/ring/epoch_id.hpp"

#include <cstdint>
#include <string>

namespace covey::core {

/// DO NOT REORDER: these numbers travel and are stored.
enum class scaling : uint8_t {
  stay = 0,
  /// A node is to join.
  add = 1,
  /// A member hands over its slots and goes, and its machine is to be freed.
  retire = 2,
};

struct scaling_order {
  scaling what = scaling::stay;
  /// The epoch that it came with, which names it.
  epoch_id since;
  /// Drawn at random: what it is called outside the cluster.
  uint64_t ticket = 0;
  // Of add: where, how many members there are to be then, and what weight fits.
  std::string data_centre;
  std::string rack;
  uint32_t members = 0;
  uint32_t weight = 1;
  /// Of retire.
  uuid member;
};

struct scaling_duty {
  /// The member that acts; none: nobody ever has.
  uuid who;
  /// An operator wants nothing to be done.
  bool paused = false;
  /// The last order that ended was given up.
  bool failed = false;
  scaling_order order;
};

} // namespace covey::core
