// Runs plain reads on the port's own worker, on the views that this node's
// leaders publish (docs/internals/design/linearizable.md).

#pragma once

#include "covey/actors/node/clients/published_views.hpp"
#include "covey/actors/ports/call_pipeline.hpp"

#include <array>
#include <optional>
#include <vector>

namespace covey {

/// The replies of all lanes that read a partition in one turn wait for one
/// check of its leader. If that fails, their calls go to whichever replica
/// leads.
class view_reads {
public:
  struct node_access {
    std::shared_ptr<node_views> views;
    uint32_t workers = 1;
    /// The time by which keys expire, or nothing while the clocks disagree.
    std::function<std::optional<uint64_t>()> date_ms;
    /// Monotonic and exact.
    std::function<uint64_t()> now_us;
  };

  explicit view_reads(keyspace_host& host) : host_(host) {}

  /// From now on `read` can succeed, and the caller must call `flush`.
  void attach(node_access node) {
    node_ = std::move(node);
  }
  /// Runs all calls of the lane, or returns false if they need the leader.
  bool read(call_lane& from);
  /// Asks for the checks, and releases the view.
  void flush();
  bool has_unsent() const {
    return !open_.empty();
  }

private:
  /// Lanes, and the encoded replies of their calls.
  struct reply_group {
    core::linked_queue<call_lane> lanes;
    size_t calls = 0;
    std::string replies;
    uint64_t execution_ns = 0;
  };
  /// What waits for one check.
  struct held_replies {
    keyspace_scope scope;
    uint32_t partition = 0;
    std::shared_ptr<const view_terms> terms;
    std::vector<reply_group> groups;
  };
  /// Keeps calls that usually need the leader from running twice.
  struct miss_record {
    uint8_t penalty = 0;
    uint8_t skips = 0;
  };

  /// Makes `view_` the partition's newest one. False if there is none.
  bool take_view(const core::partition_id& id);
  reply_group& group_for(const pending_call& first, uint32_t partition);
  /// Adds the replies to the group, unless it returns false.
  bool run(call_lane& from, reply_group& to);
  void release(held_replies& x, bool is_confirmed);

  keyspace_host& host_;
  node_access node_;
  core::view_executor executor_;
  /// The view of the last read in this turn, and what it was taken from.
  leader_view view_;
  core::partition_id partition_;
  uint64_t version_ = 0;
  /// Those that the executor has adopted.
  std::shared_ptr<const view_terms> adopted_;
  std::vector<held_replies> open_;
  /// Of all replies that wait.
  size_t held_bytes_ = 0;
  /// By a hash of the procedure and the partition.
  std::array<miss_record, 128> misses_{};
  /// Only some series are timed, and the others get their time for each call.
  uint32_t untimed_series_ = 0;
  uint64_t call_ns_ = 1;
};

} // namespace covey
