// One node's part in scaling the cluster: what it decides, and how it has that
// done.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/scaling/calendar.hpp"
#include "covey/core/cluster/scaling/growth.hpp"
#include "covey/core/cluster/scaling/scaling_advice.hpp"
#include "covey/core/cluster/scaling/scaling_calls.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::core {

struct scaling_policy {
  scaling_goals goals;
  patient_scaler::patience patience;
  std::vector<calendar_entry> calendar;
  /// How long a node may take to join once the program has ended.
  uint64_t limit_s = 3'600;
  /// How often the program is called for one thing, and the first pause, which
  /// doubles.
  uint32_t attempts = 4;
  uint64_t retry_s = 10;
  /// Somebody else takes over once who scales has been down for so long.
  uint64_t takeover_s = 30;
  /// A node that was removed finishes its requests before its process ends.
  uint64_t farewell_s = 20;
};

/// How things stand.
struct scaling_look {
  /// Of a monotonic clock, and since 1970.
  uint64_t now_s = 0;
  uint64_t date_s = 0;
  const epoch& now;
  member_index self = 0;
  /// Members that hold slots, each once.
  std::vector<node_load> load;
  uint64_t random = 0;
  /// Members that most agree are down, those that are joining, too.
  std::vector<member_index> down{};
  /// As in `scaling_outlook`.
  cluster_space space{};
  std::string missing_copy{};
};

/// What a node that never acts tells of why; clients know it by that.
inline constexpr std::string_view no_scaling_program
  = "this node has no autoscale.program";

/// For people. One that warns is about something that they may have to do.
struct scaling_event {
  std::string text;
  bool warns = false;
};

/// At most one of the two: it is done before the next look.
struct scaling_step {
  std::optional<epoch_change> change;
  std::optional<scaling_call> call;
};

/// Acts only if the epoch names this node. An order is part of the epoch before
/// anything is done for it, and carried out by whoever scales the cluster then:
/// the program is called again, with the same id, after a failure, or by the
/// member that took over. An order to add that is given up ends once the
/// machine that was asked for is free, unless its node joins after all.
class scaler {
public:
  explicit scaler(const scaling_policy& policy)
    : policy_(policy), patience_(policy.patience) {}

  scaling_step look(const scaling_look& x);
  /// The change of the last step was decided, or why it was not.
  void decided(const std::string& error, uint64_t now_s);
  /// The program has ended: empty if well.
  void called(const std::string& failure, uint64_t now_s);

  /// Of the last look, for people.
  const std::string& why() const {
    return why_;
  }
  /// What has happened since this was asked last, a line each.
  std::vector<scaling_event> news() {
    return std::exchange(news_, {});
  }
  /// What it advises by, whether it acts or not.
  scaling_outlook outlook(const scaling_look& x) const;

private:
  /// Of one order, and anew once its machine is to be freed.
  struct progress {
    bool frees = false;
    bool ended = false;
    uint32_t attempts = 0;
    std::string failure;
    /// When the program ended well; 0: it has not.
    uint64_t called_s = 0;
    /// Since when nobody needs the machine that is to be freed.
    uint64_t gone_s = 0;
    /// Since when the node that joins is down; 0: it is not.
    uint64_t down_s = 0;
  };

  /// Null: none.
  static const member* lost_while_joining(const scaling_look& x);
  static std::string what_to_do(const member& lost);
  scaling_step apply(const scaling_look& x);
  scaling_step decide(const scaling_look& x);
  scaling_step carry_out(const scaling_look& x);
  scaling_step add(const scaling_look& x);
  scaling_step free_asked(const scaling_look& x);
  scaling_step retire(const scaling_look& x);
  /// Nothing once no slots move. A node that dies while it joins is given up.
  std::optional<scaling_step> wait_for_slots(const scaling_look& x);
  scaling_step end(const scaling_look& x, bool failed, scaling_event news);
  scaling_step end_adding(const scaling_look& x, const std::string& failure);
  scaling_step end_retiring(const scaling_look& x, const std::string& failure);
  /// Again, unless it was often enough.
  scaling_step call(const scaling_look& x, scaling_call what);
  void note_members(const epoch& x);
  /// Who has come since the order, if known; who stays counts more.
  const member* newcomer(const epoch& x) const;
  /// Until the next order, after some that were given up.
  uint64_t pause_s() const;
  /// What the calendar says from now on until as many nodes as it wants could
  /// have joined.
  scaling_hours hours(const scaling_look& x, uint64_t join_s) const;
  void note_disks(const scaling_look& x);

  scaling_policy policy_;
  patient_scaler patience_;
  growth disks_;
  std::string why_;
  std::vector<scaling_event> news_;
  /// What is news once the last change was decided.
  scaling_event pending_;
  /// Since when nobody is there who scales; 0: somebody is.
  uint64_t vacant_s_ = 0;
  /// Somebody was named, in this run.
  bool was_named_ = false;
  bool acts_ = false;
  uint64_t not_before_s_ = 0;
  uint32_t failures_ = 0;
  /// The pause is not doubled more often.
  static constexpr uint32_t most_failures = 8;
  /// How long the last node took to join; 0: not known.
  uint64_t join_s_ = 0;
  /// Nodes to add in the same go, after the one that is being added.
  uint32_t more_ = 0;

  // Of the order that is being carried out.
  epoch_id order_;
  uint64_t begun_s_ = 0;
  progress at_;
  /// Who was listed when it was given.
  std::set<uuid> known_;
  /// Somebody has come before this node saw the order, and may be who was asked
  /// for.
  bool came_unseen_ = false;
};

} // namespace covey::core
