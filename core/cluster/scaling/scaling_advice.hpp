// Whether a cluster has enough nodes for its load, or more than that.

#pragma once

#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/scaling/calendar.hpp"
#include "covey/core/cluster/scaling/node_load.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

struct scaling_goals {
  /// Shares that no node should exceed for long: of its processors, and of its
  /// disk.
  double busy = 0.6;
  double disk = 0.75;
  /// Of latencies; 0: they are not looked at.
  uint64_t p99_us = 0;
  uint32_t least_nodes = 3;
  uint32_t most_nodes = 64;
  /// That are added in one go.
  uint32_t step = 1;
};

/// What is known of the time ahead.
struct scaling_outlook {
  /// By the calendar, by the time that a node would have joined.
  scaling_hours hours;
  /// How much the disk of a node gains in a second.
  double disk_growth = 0;
  /// How long a node takes from the order until it has its share.
  uint64_t join_s = 0;
  /// Orders that were given up, one after the other, until now.
  uint32_t failures = 0;
  cluster_space space{};
  /// Names some data that is short of copies, or is empty.
  std::string missing_copy{};
};

struct scaling_advice {
  scaling what = scaling::stay;
  /// Where to add nodes, how many, and what weight fits.
  std::string data_centre;
  std::string rack;
  uint32_t nodes = 1;
  uint32_t weight = 1;
  /// The member to retire; the acting autoscaler only if it has a standby.
  member_index who = 0;
  /// For people: what it was seen from.
  std::string why;
};

/// "60 %".
std::string percent(double share);

/// A member that could take over from the acting autoscaler; null if none can.
const member* standby_scaler(const epoch& x,
                             const std::vector<node_load>& load);

/// Pure. `load` has the members of `x` that hold slots, each once. A member
/// that is busy with leading partitions is judged by its planned load.
/// Otherwise the median counts, so that one node that is slow, or lies, moves
/// nothing. A node is added for a full disk only if the planner could use it.
/// A retired member is one that the autoscaler has added, whose going leaves
/// every keyspace its replicas on as many racks, and whose load the others can
/// take with some to spare: so that none has to be added at once.
scaling_advice advise(const epoch& x, const std::vector<node_load>& load,
                      const scaling_goals& goals,
                      const scaling_outlook& outlook = {});

/// Advice that has held for long enough to be followed. Times are of a
/// monotonic clock.
class patient_scaler {
public:
  struct patience {
    uint64_t add_s = 120;
    uint64_t retire_s = 1'800;
    /// After each change.
    uint64_t rest_s = 600;
  };

  explicit patient_scaler(const patience& config) : config_(config) {}

  /// What to do now. Once it is done, `changed` is told. Each time that a node
  /// is wanted soon after one was retired, the next one waits twice as long.
  scaling_advice look(const scaling_advice& now, uint64_t now_s);
  void changed(scaling what, uint64_t now_s);

private:
  static constexpr uint64_t soon_s = 21'600;
  static constexpr uint64_t most_caution = 16;

  patience config_;
  scaling held_ = scaling::stay;
  uint64_t since_s_ = 0;
  uint64_t not_before_s_ = 0;
  /// When a node was retired last; 0: never.
  uint64_t retired_s_ = 0;
  uint64_t caution_ = 1;
};

} // namespace covey::core
