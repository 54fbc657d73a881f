// The consistent-hash ring: which nodes hold which slot.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/home_set.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <cstdint>
#include <vector>

namespace covey::core {

/// A view of the nodes of one slot: first the homes, then the fallbacks. Valid
/// as long as its ring.
struct preference_list {
  const member_index* first = nullptr;
  /// While the slot moves, the homes of before and of after, each once.
  uint32_t homes = 0;
  uint32_t size = 0;
  /// Places of the homes before and after the move: every level has to be met
  /// in both. Both are all homes unless the slot moves.
  home_set before = 0;
  home_set after = 0;
  /// How many homes there were before, lost ones too; 0: it does not move.
  uint32_t former = 0;

  const member_index* begin() const {
    return first;
  }
  const member_index* end() const {
    return first + size;
  }
  member_index operator[](size_t i) const {
    return first[i];
  }
  bool is_home(member_index m) const;
  bool moves() const {
    return before != after;
  }
};

/// The same homes, whatever their order, before and after.
bool same_homes(const preference_list& x, const preference_list& y);

/// The table of preference lists of one replication group in one epoch: a pure
/// function of the members and the spec. Immutable.
///
/// A member has weight * ring_share virtual nodes, at hash64("name/i"). Walking
/// clockwise from the slot's position, distinct members become homes. With
/// `per_data_centre`, each data centre takes its number; within a data centre
/// (or within the cluster, for `total`) a member of a rack not used yet is
/// taken before a second one of a rack, as long as such racks remain; for
/// `total`, data centres not used yet come before that in the same way. The
/// next distinct members clockwise are the fallbacks (up to `max_fallbacks`).
/// Joining and removed members are not there. With fewer members than replicas
/// (after a disaster), all of them are homes; with none in the data centres
/// that `spec` names, those of others are.
/// Sources: Karger et al. 1997; DeCandia et al. (Dynamo) 2007, section 6.2.
class ring {
public:
  static constexpr uint32_t max_fallbacks = 16;
  /// Of one slot, while it moves.
  static constexpr uint32_t max_homes = 16;

  /// `members` as in an epoch that `validate` accepted.
  ring(const std::vector<member>& members, const replication_spec& spec);
  /// The ring on the way from one to another of the same members and group:
  /// every slot has the homes of both, those that stay first. Requires that
  /// they are at most `max_homes` for each slot. One of which nothing is left
  /// before does not move: it begins anew.
  ring(const ring& before, const ring& after);
  /// What is left of `whole`, a ring of no slots that move, without the homes
  /// that are `gone`, by member index: a slot may have none.
  ring(const ring& whole, const std::vector<bool>& gone);

  preference_list at(uint16_t slot) const;
  /// Of a slot that does not move.
  uint32_t replicas() const {
    return homes_;
  }
  /// Slots that `m` is a home of.
  uint32_t slots_of(member_index m) const;

private:
  /// Of a slot that may move; `size` is that of its list.
  struct shape {
    uint8_t homes;
    uint8_t size;
    home_set before;
    home_set after;
    uint8_t former;
  };

  uint32_t homes_ = 0;
  uint32_t stride_ = 0;
  std::vector<member_index> table_;
  /// By slot, on the way from one ring to another only.
  std::vector<shape> shapes_;
};

/// How many homes a slot has: as many as `spec` says, or as there are.
uint32_t homes_of(const std::vector<member>& members,
                  const replication_spec& spec);

/// The ring before the change that is under way in `x`, without lost homes.
ring ring_before_change(const epoch& x, const replication_spec& spec);

/// The most homes that a slot has on the way from one ring to the other.
uint32_t most_homes(const ring& before, const ring& after);

} // namespace covey::core
