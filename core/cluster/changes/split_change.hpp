// The changes of an epoch that begin and end splits and merges.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"

namespace covey::core {

inline constexpr uint32_t max_split_restarts = 5;

/// Each changes a keyspace of `next`, and returns what is wrong, or nothing.
std::string change(epoch& next, const begin_split& x);
std::string change(epoch& next, const begin_merge& x);
std::string change(epoch& next, const end_split& x);

/// What the node that leads a partition knows about workers. Utilisation is
/// from 0 to 1.
struct worker_loads {
  uint32_t per_node = 1;
  /// Of the worker that runs the partition.
  double own = 0;
  /// Of the least busy other worker in the data centre.
  double least = 1;
  /// False while the figures may be older than the last split or move.
  bool are_current = true;
};

/// Both are empty if the partition needs no split, or waits for its turn.
struct split_decision {
  std::optional<begin_split> split{};
  /// For operators: why a partition that needs a split does not get one.
  std::string obstacle{};
};

/// Judges the report of a partition's replica. Size takes precedence over load.
split_decision automatic_split(const epoch& now, const keyspace& ks,
                               uint32_t partition, const split_report& report,
                               const worker_loads& workers);

/// The merge to propose if the leader advises one. Membership changes go first.
std::optional<begin_merge> automatic_merge(const epoch& now, const keyspace& ks,
                                           uint32_t partition);

/// Whether a later epoch may give this label of an ordered keyspace to a new
/// partition. A label that a merge has freed recently is not such a label.
bool is_future_label(const keyspace& ks, uint32_t label);

/// What has happened to the splits of a keyspace; empty if nothing has.
std::string split_difference(const keyspace& from, const keyspace& to);

} // namespace covey::core
