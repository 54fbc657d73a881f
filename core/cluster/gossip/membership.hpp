// Membership and failure detection of one node: gossip, accusations, views.

#pragma once

#include "covey/core/cluster/gossip/failure_detector.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/gossip/member_table.hpp"
#include "covey/core/cluster/gossip/testimony.hpp"
#include "covey/core/cluster/gossip/watch_circle.hpp"

#include <random>
#include <vector>

namespace covey::core {

struct membership_config {
  uint64_t heartbeat_ms = 1'000;
  /// Peers that a node gossips with in a round, one round a heartbeat.
  uint32_t fanout = 3;
  failure_detector_config watching;
  /// Accusations that their accuser does not renew count no longer after this.
  uint64_t accusation_ms = 120'000;
  /// A member whose oldest unflushed commit is older is not written to.
  uint64_t stalled_ms = 5'000;
};

/// What a node says of itself beside that it lives.
struct own_state {
  uint64_t unflushed_ms = 0;
  uint32_t load = 0;
  bool catching_up = false;
  move_state moving;
  // As in member_row.
  uint64_t carriers_ms = 0;
  uint64_t written = 0;
  bool disk_full = false;
  told_load told;
  uint16_t redis_port = 0;
  std::string host;
  uint16_t port = 0;
  std::string build{};
  std::string redis_host{};
  member_condition condition{};
};

/// What has happened so far, for people.
struct membership_counters {
  /// Members that this node has come to see as suspect, and as down.
  uint64_t suspects = 0;
  uint64_t downs = 0;
  /// Accusations that this node has made, and has refuted of itself.
  uint64_t accusations = 0;
  uint64_t refutations = 0;
  /// Times that this node did not run for too long.
  uint64_t pauses = 0;
  /// Rows of nobody we know, or of damaged runs.
  uint64_t refused_rows = 0;
};

/// One node's part in the gossip, as a value: it is told of time and of what
/// arrived, and says what to send. `now_ms` is of a monotonic clock, `wall_us`
/// the time of day.
///
/// A member is down when two of its watchers accuse the same run (in a cluster
/// of two: the other one) and no data centre of others contradicts them, and
/// stays so while an accusation holds. It is no
/// longer held when the member shows a later heartbeat or run, when its accuser
/// hears it again, or when it is not renewed. Source of votes that expire:
/// the membership protocol of Orleans.
class membership {
public:
  membership(const membership_config& config, const std::vector<uuid>& members,
             member_index self, uint64_t run, uint64_t seed, uint64_t now_ms);

  /// A later epoch: `members` begin with those known so far, or others in their
  /// places; `removed` says by index who is none any more. Gossip alone adds
  /// nobody.
  void grow(const std::vector<uuid>& members, const std::vector<bool>& removed,
            uint64_t now_ms);
  /// By member, whether it has a vote: a node accuses nobody unless it reaches
  /// most of those. Others may join and be lost in any number.
  void count_only(std::vector<bool> voters) {
    detector_.count_only(std::move(voters));
    most_heard_until_ms_ = 0;
  }

  /// By member, the data centre that it is in.
  void place(std::vector<std::string> data_centres) {
    testimony_.place(std::move(data_centres));
    reports_due_ms_ = 0;
  }

  struct letter {
    member_index to;
    gossip_message what;
  };
  struct output {
    std::vector<letter> letters;
    std::vector<failure_detector::due> probes;
  };
  /// Call often, as time passes; `reachable`: whom letters can be sent to.
  output tick(uint64_t now_ms, const own_state& own,
              const std::vector<member_index>& reachable);
  /// The answer to a message; nothing is to be sent if it is empty.
  gossip_message receive(const gossip_message& in, uint64_t now_ms);
  probe_answer answer(const probe& in) const;
  void answered(member_index from, const probe_answer& in, uint64_t now_ms);
  /// A session with this run of a peer has begun.
  void connected(member_index m, uint64_t run, uint64_t now_ms);
  /// Whether its machine refuses connections to its port.
  void refused(member_index m, bool is_refused);

  /// Brings the view up to date; true if it is another than before. The cost
  /// depends on what has changed, not on the size of the cluster.
  bool refresh(uint64_t now_ms, uint64_t wall_us);
  /// The members whose rows or health the last refresh may have changed.
  const std::vector<member_index>& refreshed() const {
    return refreshed_;
  }
  const liveness_view& view() const {
    return view_;
  }
  const member_table& table() const {
    return table_;
  }
  const membership_counters& counters() const {
    return counters_;
  }
  const failure_detector& watching() const {
    return detector_;
  }

private:
  /// Notes that the node runs; whatever comes first after a pause tells.
  void wake(uint64_t now_ms);
  uint64_t own_heartbeat(uint64_t now_ms) const;
  void learn(member_index m, uint64_t run, uint64_t heartbeat, uint64_t now_ms);
  void note_majority(uint64_t now_ms);
  void update_own(uint64_t now_ms, const own_state& own);
  std::vector<accusation> accusations(uint64_t now_ms);
  bool may_accuse(uint64_t now_ms) const;
  bool watches_all() const;
  /// So long heartbeats of members that live may take.
  uint64_t patience_ms() const;
  /// Until when those of most members will have come within that, if no more
  /// arrive.
  uint64_t most_heard_until_ms() const;
  bool holds(member_index accuser, member_index m, const accusation& x,
             uint64_t now_ms) const;
  /// Acts on the failure reports in a row that has just been merged.
  void read_reports(const member_row& row, uint64_t now_ms);
  void defend(const member_row& row);
  /// Finds the reports that hold. Their subjects, past and present, are stale.
  void collect_reports(uint64_t now_ms);
  /// True if the member's entry in the view has changed.
  bool refresh_member(member_index m, uint64_t now_ms, uint64_t wall_us);
  /// Watchers of `m` who are not missed themselves, as far as this node knows.
  std::vector<member_index> witnesses(member_index m) const;
  member_liveness judge(member_index m, std::vector<member_index> accusers,
                        uint64_t now_ms) const;
  std::vector<member_index> pick(std::vector<member_index> from);

  membership_config config_;
  std::mt19937_64 random_;
  member_table table_;
  watch_circle circle_;
  failure_detector detector_;
  testimony testimony_;
  /// The reports that hold, as sorted pairs of subject and reporter.
  std::vector<std::pair<member_index, member_index>> reports_;
  member_set accused_;
  /// They are collected again at this time, or when the table's revision
  /// changes.
  uint64_t reports_due_ms_ = 0;
  uint64_t reports_revision_ = 0;
  /// Members that the next refresh must judge again.
  member_set stale_;
  std::vector<member_index> refreshed_;
  /// Whether the node reaches a majority of those it watches, and since when.
  bool among_most_ = false;
  uint64_t most_changed_ms_;
  /// When heartbeats of most were missing last.
  uint64_t unheard_ms_;
  /// Computed again only once it has passed.
  uint64_t most_heard_until_ms_ = 0;
  /// Our accusation was refuted: the next one waits.
  std::vector<bool> refuted_;
  liveness_view view_;
  membership_counters counters_;
  uint64_t start_ms_;
  /// Heartbeats beyond those that time has brought.
  uint64_t extra_ = 0;
  uint64_t last_round_ms_;
  /// Something that should not wait for the next round.
  bool urgent_ = true;
};

} // namespace covey::core
