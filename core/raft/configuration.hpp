// The voters of a Raft group, and the quorums that they form.

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <vector>

namespace covey::core::raft {

/// Names one disk of one member. Never 0.
using voter_id = uint64_t;

inline constexpr size_t max_voters = 16;

inline bool contains(const std::vector<voter_id>& ids, voter_id id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

/// Takes effect when it is appended to the log. Source: Ongaro, "Consensus:
/// Bridging Theory and Practice" (2014), section 4.3.
struct configuration {
  /// Increases when the group is refounded after the loss of its majority. Logs
  /// of different eras are not comparable.
  uint64_t era = 0;
  /// The number of the cluster epoch that this configuration follows.
  uint64_t epoch = 0;
  /// Sorted.
  std::vector<voter_id> voters;
  /// The previous voters during joint consensus; otherwise empty.
  std::vector<voter_id> outgoing;

  bool is_joint() const {
    return !outgoing.empty();
  }
  bool has_voter(voter_id id) const {
    return contains(voters, id) || contains(outgoing, id);
  }
  /// The highest number that `value_of` reaches for a majority of each set.
  template <class F>
  uint64_t agreed(F value_of) const {
    auto result = majority_value(voters, value_of);
    return is_joint() ? std::min(result, majority_value(outgoing, value_of))
                      : result;
  }
  template <class F>
  bool has_quorum(F agrees) const {
    return agreed(agrees) > 0;
  }

private:
  template <class F>
  static uint64_t majority_value(const std::vector<voter_id>& ids, F value_of) {
    std::array<uint64_t, max_voters> descending{};
    for (size_t count = 0; count < ids.size(); ++count) {
      auto value = static_cast<uint64_t>(value_of(ids[count]));
      auto i = count;
      for (; i > 0 && descending[i - 1] < value; --i)
        descending[i] = descending[i - 1];
      descending[i] = value;
    }
    return descending[ids.size() / 2];
  }
};

/// Says that a replica followed the receiver in this term at some time after
/// the reads that carry it had begun. The default says nothing.
struct witness {
  voter_id voter = 0;
  uint64_t term = 0;
};

/// Where the cluster's newest known epoch wants the replicas of a group.
struct target {
  uint64_t epoch = 0;
  /// The first is the preferred leader.
  std::vector<voter_id> voters;
  /// Receive the log but do not vote yet.
  std::vector<voter_id> learners;
  /// Not 0 if an operator has accepted data loss: a group that has no majority
  /// among the `survivors` may then be refounded in this era.
  uint64_t recovery_era = 0;
  /// Every remaining member of the cluster, if `recovery_era` is set.
  std::vector<voter_id> survivors;
  /// Empty, or one for each of the `voters`, in ascending order. A leader hands
  /// over to a voter with a lower rank than its own.
  std::vector<uint8_t> ranks{};
  /// Followers that serve reads must learn of a commit as early as its client.
  /// Others learn of it with the next message.
  bool announces_commits = false;

  bool includes(voter_id id) const {
    return contains(voters, id) || contains(learners, id);
  }
  /// A replica that is not among the `voters` ranks last.
  uint32_t rank_of(voter_id id) const {
    auto i = static_cast<size_t>(std::find(voters.begin(), voters.end(), id)
                                 - voters.begin());
    return ranks.empty() ? 0 : i < ranks.size() ? ranks[i] : UINT32_MAX;
  }
};

inline bool operator==(const target& x, const target& y) {
  return x.epoch == y.epoch && x.voters == y.voters && x.learners == y.learners
         && x.recovery_era == y.recovery_era && x.survivors == y.survivors
         && x.announces_commits == y.announces_commits && x.ranks == y.ranks;
}

void write_configuration(byte_writer& out, const configuration& x);
/// False if the bytes are malformed.
bool read_configuration(byte_reader& in, configuration& x);

} // namespace covey::core::raft
