// Repairs the damaged ranges of a host's replicas from their peers
// (docs/internals/design/damage.md).

#pragma once

#include "covey/actors/linearizable/range_server.hpp"
#include "covey/core/linearizable/repair/chunk_repair.hpp"

namespace covey {

/// For the log and the statistics.
struct repair_news {
  struct range {
    core::partition_id partition;
    /// If it is lost: as `core::describe_rows`.
    std::string keys;
    bool is_lost = false;
  };

  std::vector<range> ranges;
  uint64_t fetched_bytes = 0;
};

/// Works on one chunk at a time.
class row_repairer {
public:
  struct links {
    range_server::sender send;
    /// The other members that may have a replica, the best first.
    std::function<std::vector<core::member_index>(const core::partition_id&)>
      peers;
    /// A large transfer with that member is advancing.
    std::function<bool(core::member_index)> is_transferring;
  };

  /// The references outlive the repairer, and `jobs` must forget its jobs when
  /// the repairer is destroyed.
  row_repairer(storage::engine& engine, replica_set& replicas, job_queue& jobs,
               links to_peers, uint64_t seed);

  void tick(uint64_t now_ms, uint32_t round_trip_ms,
            const core::feature_set& features);
  void receive(core::member_index from, core::repair_message x);
  /// Call it after each turn.
  void advance();
  repair_news take_news() {
    return std::exchange(news_, {});
  }

private:
  /// The rest of one damaged range within one space. Keys are without the
  /// space.
  struct target {
    uint32_t space = 0;
    /// Nothing if no replica has the space, so that it must have no rows.
    std::optional<core::partition_id> partition;
    std::string from;
    std::string to;
    /// Where the range ends in the table, if it covers the end of this space.
    std::string table_end;
    bool was_lost = false;
    /// Of the newest damage that was known before the rows were read.
    uint64_t number = 0;
  };

  /// Tells the replicas which of them have damage, and chooses the next target.
  void survey();
  std::optional<target> target_in(const storage::damaged_range& range);
  void read_own_rows();
  void compare(core::row_chunk own, uint64_t applied);
  void advance_chunk();
  void advance_overlap();
  bool has_applied(uint64_t index) const;
  /// These two end the work on the target's rows up to `end`.
  void patch(core::row_changes changes, const std::string& end);
  void give_up(const core::row_changes& known, const std::string& end);
  storage::damaged_range table_range(const std::string& end,
                                     storage::damage_state state) const;

  storage::engine& engine_;
  replica_set& replicas_;
  job_queue& jobs_;
  links links_;
  range_server server_;
  uint64_t last_request_;
  uint64_t now_ms_ = 0;
  uint64_t timeout_ms_ = 0;
  /// Whether all members understand an `overlap_request`.
  bool may_ask_for_overlap_ = false;
  bool has_damage_ = false;

  std::optional<target> target_;
  bool is_reading_ = false;
  std::optional<core::chunk_repair> chunk_;
  /// Exists only after `chunk_` is lost.
  std::optional<core::overlap_repair> overlap_;
  /// The patcher has the target's rows.
  bool is_patching_ = false;
  /// Lost ranges are tried again from this key of the table on.
  std::string retry_cursor_;
  uint64_t next_retry_ms_ = 0;
  repair_news news_;
};

} // namespace covey
