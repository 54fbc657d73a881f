// What an epoch records about single partitions of a linearizable keyspace.

#pragma once

#include "covey/core/cluster/ring/epoch_id.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace covey::core {

class byte_reader;
class byte_writer;

struct partition_place {
  uint32_t id = 0;
  /// The number of the last epoch that concerned the partition, if that is
  /// after `partition_places::since`. Otherwise 0.
  uint64_t changed_in = 0;
  /// The partition belongs on the replicas of this slot, not its default one.
  std::optional<uint16_t> slot{};
  /// The index of the member that should lead. It counts only while the member
  /// is a voter in a data centre of the best rank.
  std::optional<uint16_t> leader{};

  bool is_default() const {
    return changed_in == 0 && !slot && !leader;
  }
};

/// Places are turned on by an epoch that all members of release 0.5 or later
/// can read. Until then, partitions have their default places, and every epoch
/// concerns them all.
struct partition_places {
  /// The number of the last epoch that concerned all partitions; 0 while off.
  uint64_t since = 0;
  /// Sorted by ID.
  std::vector<partition_place> exceptions{};

  bool is_on() const {
    return since != 0;
  }
  partition_place of(uint32_t id) const;
  /// Adds an exception for the partition if it has none.
  partition_place& edit(uint32_t id);
  /// The last epoch that concerned the partition, but at most `limit`.
  epoch_id changed_in(uint32_t id, const epoch_id& limit) const;
  /// `now` is the epoch that has the places.
  bool is_valid(const epoch_id& now) const;
};

/// Only places that are on are stored.
void write_places(byte_writer& out, const partition_places& x);
/// The result is not validated.
partition_places read_places(byte_reader& in);

} // namespace covey::core
