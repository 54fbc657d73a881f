#include "covey/core/cluster/changes/given_up.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey::core {

namespace {

bool gives_up(const member_change& c) {
  return c.kind == change_kind::remove || c.kind == change_kind::replace;
}

/// Whether the members that are left without the next one to be given up can
/// hold all keyspaces as they are.
bool can_go_first(const epoch& x) {
  auto next = x;
  ++next.id.number;
  if (!put_removal_first(next))
    return true;
  apply_first_change(next);
  return validate(next).empty();
}

/// Members of `some` that become homes of slots by the change under way, or, if
/// it is another replication, have to hear what others have.
std::set<member_index> gaining(const cluster_view& view,
                               const std::set<member_index>& some) {
  std::set<member_index> result;
  for (const auto& ks : view.keyspaces())
    for (uint32_t i = 0; ks.slots->moves() && i < slot_count; ++i) {
      auto before = ks.slots->before->at(static_cast<uint16_t>(i));
      auto after = ks.slots->after->at(static_cast<uint16_t>(i));
      for (uint32_t j = 0; j < after.homes; ++j)
        if (some.count(after[j]) != 0
            && (!before.is_home(after[j])
                || (view.change()->kind == change_kind::replication
                    && !same_homes(before, after))))
          result.insert(after[j]);
    }
  return result;
}

/// Whether what a majority of homes has acknowledged is told by those of each
/// slot that are none of `some`.
bool can_do_without(const cluster_view& view,
                    const std::set<member_index>& some) {
  for (const auto& ks : view.keyspaces())
    for (uint32_t i = 0; i < slot_count; ++i) {
      auto after = ks.slots->after->at(static_cast<uint16_t>(i));
      auto missing = std::count_if(after.begin(), after.begin() + after.homes,
                                   [&](member_index m) {
                                     return some.count(m) != 0;
                                   });
      if (2 * missing > after.homes)
        return false;
    }
  return true;
}

} // namespace

std::set<member_index> given_up_since(const epoch& x, size_t first) {
  std::set<member_index> result;
  for (auto i = first; i < x.changes.size(); ++i)
    if (auto gone = given_up(x, x.changes[i]))
      result.insert(*gone);
  return result;
}

void restart_first_change(epoch& x) {
  for (size_t i = 0, end = end_of_batch(x); i < end; ++i)
    x.changes[i].since = x.id;
}

bool put_removal_first(epoch& x) {
  auto at = [&](size_t i) {
    return x.changes.begin() + static_cast<ptrdiff_t>(i);
  };
  auto rest = std::stable_partition(at(0), at(end_of_batch(x)), gives_up);
  for (auto i = at(0); i != rest; ++i)
    i->since = x.id;
  if (rest != at(0))
    return true;
  for (auto i = end_of_batch(x); i < x.changes.size(); i = end_of_batch(x, i))
    if (auto end = at(end_of_batch(x, i)); std::any_of(at(i), end, gives_up)) {
      std::rotate(at(0), at(i), end);
      return true;
    }
  return false;
}

bool can_make_way(const cluster_view& view) {
  const auto& change = *view.change();
  auto batch = active_batch(view.epoch());
  auto restores_replicas = std::any_of(batch.begin(), batch.end(),
                                       [](const member_change& c) {
                                         return c.kind == change_kind::recover;
                                       })
                           || std::all_of(batch.begin(), batch.end(), gives_up);
  if (restores_replicas
      || ((change.kind == change_kind::replication
           || !view.epoch().lost.empty())
          && !can_go_first(view.epoch())))
    return false;
  for (const auto& ks : view.keyspaces())
    for (uint32_t i = 0; !view.epoch().lost.empty() && i < slot_count; ++i)
      if (ks.slots->before->at(static_cast<uint16_t>(i)).homes == 0)
        return false;
  return true;
}

std::set<member_index> left_behind(const cluster_view& view) {
  const auto& x = view.epoch();
  auto later = given_up_since(x, end_of_batch(x));
  if (later.empty() || can_make_way(view))
    return {};
  auto result = gaining(view, later);
  if (can_do_without(view, result))
    return result;
  // Of those an operator has accepted, or an earlier change has seen, that they
  // are done without.
  auto lost = lost_members(x);
  for (auto i = result.begin(); i != result.end();)
    i = lost[*i] ? std::next(i) : result.erase(i);
  return result;
}

std::vector<uuid> left_behind(const epoch& x) {
  std::vector<uuid> result;
  // A view takes milliseconds.
  if (given_up_since(x, end_of_batch(x)).empty())
    return result;
  for (auto m : left_behind(cluster_view{std::make_shared<const epoch>(x)}))
    result.push_back(x.members[m].id);
  std::sort(result.begin(), result.end());
  return result;
}

void take_over(epoch& x) {
  auto last = x.changes.back();
  auto gone = given_up(x, last);
  auto own = std::find_if(x.changes.begin(), x.changes.end() - 1,
                          [&](const member_change& c) {
                            return gone && c.member == x.members[*gone].id;
                          });
  if (own == x.changes.end() - 1)
    return;
  x.changes.pop_back();
  auto& member = x.members[*gone];
  auto replaced = last.kind == change_kind::replace;
  auto under_way
    = static_cast<size_t>(own - x.changes.begin()) < end_of_batch(x);
  auto is_batched
    = (own != x.changes.begin() && in_one_batch(*(own - 1), *own))
      || (own + 1 != x.changes.end() && in_one_batch(*own, *(own + 1)));
  if (own->kind == change_kind::join && !replaced
      && (!under_way || x.lost.empty())) {
    // It has taken nobody's place: nothing is left to do.
    member.state = member_state::removed;
    x.changes.erase(own);
    if (under_way)
      restart_first_change(x);
    return;
  }
  if (own->kind == change_kind::join || own->kind == change_kind::replace) {
    member.state = member_state::removed;
    last.other = own->other;
    if (own->kind == change_kind::join)
      last.kind = replaced ? change_kind::join : change_kind::recover;
    else if (!replaced)
      last.member = std::exchange(last.other, {});
  }
  // What others have copied of a member that was leaving is as good as before.
  auto goes_on = own->kind == change_kind::leave && !replaced;
  if (goes_on || is_batched)
    last.since = own->since;
  *own = last;
  if (under_way && !goes_on)
    restart_first_change(x);
}

} // namespace covey::core
