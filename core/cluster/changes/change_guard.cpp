#include "covey/core/cluster/changes/change_guard.hpp"

#include <algorithm>

namespace covey::core {

namespace {

class guard {
public:
  guard(const epoch& x, const liveness_view& seen) : epoch_(x), seen_(seen) {}

  std::string operator()(const remove_member& change) const {
    return need_down(change.id, "use 'covey decommission' to transfer its "
                                "slots, or stop the node before removing it");
  }
  std::string operator()(const replace_member& change) const {
    return need_down(change.old, "stop it first, or add the new member "
                                 "separately and decommission the old one");
  }
  std::string operator()(const leave_member& change) const {
    auto m = epoch_.find_member(change.id);
    if (!m || seen_.state_of(*m) != health::down)
      return {};
    return "member " + epoch_.members[*m].name
           + " is down and cannot transfer its slots; start it, or use 'covey "
             "remove' if it is permanently lost";
  }
  std::string operator()(const change_members& change) const {
    std::string result;
    for (size_t i = 0; i < change.ids.size() && result.empty(); ++i)
      if (change.what == change_members::verb::leave)
        result = (*this)(leave_member{change.ids[i]});
      else if (change.what == change_members::verb::remove)
        result = (*this)(remove_member{change.ids[i]});
    return result;
  }
  std::string operator()(const hold_joins& change) const {
    for (auto m : waiting_members(epoch_))
      if (!change.holds && seen_.state_of(m) == health::down)
        return "member " + epoch_.members[m].name
               + " is down and cannot join with the others; start it, or run "
                 "'covey cancel "
               + epoch_.members[m].name + "'";
    return {};
  }
  std::string operator()(const force_generation& change) const {
    std::string away;
    for (size_t i = 0; i < epoch_.members.size(); ++i) {
      const auto& m = epoch_.members[i];
      auto up = seen_.state_of(static_cast<member_index>(i)) == health::up;
      auto survives
        = std::find(change.survivors.begin(), change.survivors.end(), m.id)
          != change.survivors.end();
      if (survives && !up)
        away += (away.empty() ? "" : ", ") + m.name;
      // Those who are left may be too few to call anybody down.
      if (!survives && up && m.state != member_state::removed)
        return "member " + m.name
               + " is up and would keep serving requests; only permanently "
                 "lost members can be removed by force";
    }
    return away.empty() ? std::string{}
                        : "some remaining members are unreachable: " + away
                            + "; start them, or include them in the removal if "
                              "they are permanently lost";
  }
  /// Nothing speaks against the others.
  template <class Change>
  std::string operator()(const Change&) const {
    return {};
  }

private:
  std::string need_down(const uuid& id, const std::string& instead) const {
    auto m = epoch_.find_member(id);
    if (!m || seen_.state_of(*m) == health::down)
      return {};
    auto member = "member " + epoch_.members[*m].name;
    if (seen_.state_of(*m) == health::suspect)
      return member
             + " may still be running; try again once 'covey members' shows it "
               "as down";
    return member + " is up and would keep serving requests; " + instead;
  }

  const epoch& epoch_;
  const liveness_view& seen_;
};

} // namespace

std::string objection(const epoch& x, const epoch_change& change,
                      const liveness_view& seen) {
  return std::visit(guard{x, seen}, change);
}

} // namespace covey::core
