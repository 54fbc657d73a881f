#include "covey/core/leaderless/records/record.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/leaderless/records/request_memory.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <endian.h>
#include <iterator>
#include <tuple>
#include <utility>

namespace covey::core {

namespace {

bool id_less(const sibling& x, const sibling& y) {
  return x.id < y.id;
}

bool rank_less(const sibling& x, const sibling& y) {
  return std::tie(x.stamp, x.id) < std::tie(y.stamp, y.id);
}

/// One of two siblings of the same dot, whatever their order. An expired value
/// turns into a tombstone under its dot, and the tombstone is the later state.
const sibling& later_state(const sibling& x, const sibling& y) {
  auto key = [](const sibling& s) {
    return std::tie(s.tombstone, s.stamp, s.expires_at_ms, s.request, s.value,
                    s.lineage);
  };
  return key(x) < key(y) ? y : x;
}

/// The siblings that survive when `x` meets `y`, before requests are looked at.
void join_siblings(const record& x, const record& y,
                   std::vector<sibling>& result) {
  result.reserve(x.siblings.size() + y.siblings.size());
  auto i = x.siblings.begin();
  auto j = y.siblings.begin();
  while (i != x.siblings.end() || j != y.siblings.end()) {
    if (j == y.siblings.end() || (i != x.siblings.end() && i->id < j->id)) {
      if (!y.seen.covers(i->id))
        result.push_back(*i);
      ++i;
    } else if (i == x.siblings.end() || j->id < i->id) {
      if (!x.seen.covers(j->id))
        result.push_back(*j);
      ++j;
    } else {
      result.push_back(later_state(*i++, *j++));
    }
  }
}

/// True if `r` may have had `e` and dropped it for newer ones.
bool may_have_forgotten(const record& r, const executed_request& e,
                        conflict_policy policy) {
  return r.executed.size() >= remembered_requests(policy)
         && newer(r.executed.back(), e);
}

/// `e`, which only one of two records remembers, as both together know it. If
/// the other covers its dot without ever having taken it in, then through the
/// context of a writer that knew it.
executed_request joined(executed_request e, const record& other,
                        conflict_policy policy) {
  e.superseded
    |= !may_have_forgotten(other, e, policy) && other.seen.covers(e.id);
  return e;
}

/// All entries of both, newest first, not yet cut.
void join_executed(const record& x, const record& y, conflict_policy policy,
                   std::vector<executed_request>& result) {
  result.reserve(x.executed.size() + y.executed.size());
  auto i = x.executed.begin();
  auto j = y.executed.begin();
  while (i != x.executed.end() || j != y.executed.end()) {
    if (j == y.executed.end() || (i != x.executed.end() && newer(*i, *j))) {
      result.push_back(joined(*i++, y, policy));
    } else if (i == x.executed.end() || newer(*j, *i)) {
      result.push_back(joined(*j++, x, policy));
    } else {
      result.push_back(*i++);
      result.back().superseded |= j++->superseded;
    }
  }
}

/// True if the request of `s` has been replaced, under any of its dots, or is
/// alive under a smaller dot.
bool repeats(const sibling& s, const record& r) {
  if (!s.request)
    return false;
  return std::any_of(r.executed.begin(), r.executed.end(),
                     [&s](const executed_request& e) {
                       return e.superseded && e.request == s.request;
                     })
         || std::any_of(r.siblings.begin(), r.siblings.end(),
                        [&s](const sibling& other) {
                          return other.request == s.request && other.id < s.id;
                        });
}

/// Removes siblings that repeat a request, with all of them in view.
void collapse(record& r) {
  auto repeated = [&r](const sibling& s) {
    return repeats(s, r);
  };
  if (std::none_of(r.siblings.begin(), r.siblings.end(), repeated))
    return;
  std::vector<sibling> kept;
  std::remove_copy_if(r.siblings.begin(), r.siblings.end(),
                      std::back_inserter(kept), repeated);
  r.siblings = std::move(kept);
}

void remember(record& r, const sibling& s) {
  if (!s.request)
    return;
  executed_request e{s.request, s.id, s.stamp, false};
  r.executed.insert(
    std::upper_bound(r.executed.begin(), r.executed.end(), e, newer), e);
}

void bound(record& r, conflict_policy policy,
           std::vector<executed_request>* dropped) {
  if (r.executed.size() > remembered_requests(policy)) {
    auto end = r.executed.begin()
               + static_cast<ptrdiff_t>(remembered_requests(policy));
    if (dropped != nullptr)
      dropped->insert(dropped->end(), end, r.executed.end());
    r.executed.erase(end, r.executed.end());
  }
  if (r.seen.singles().size() <= record::max_singles)
    return;
  r.seen.limit_singles(record::max_singles);
  // What a client reads it must be able to replace.
  for (const auto& s : r.siblings)
    r.seen.add(s.id);
}

/// Leaves the highest (stamp, dot) of all siblings alone.
void keep_winner(std::vector<sibling>& siblings) {
  if (siblings.size() < 2)
    return;
  auto& winner = siblings.front();
  for (auto s = siblings.begin() + 1; s != siblings.end(); ++s) {
    if (s->id == winner.id)
      winner = later_state(*s, winner);
    else if (rank_less(winner, *s))
      winner = *s;
  }
  siblings.erase(siblings.begin() + 1, siblings.end());
}

bool same_request(const executed_request& a, const executed_request& b) {
  return std::tie(a.request, a.id, a.stamp, a.superseded)
         == std::tie(b.request, b.id, b.stamp, b.superseded);
}

/// `buffer` needs 8 bytes for each of the three lists, and 16 for each dot.
/// DO NOT REORDER: leaves of Merkle trees are compared across nodes.
uint64_t hash_version_in(char* buffer, const record& r) {
  auto* out = buffer;
  auto write = [&out](uint64_t x) {
    x = htobe64(x);
    std::memcpy(out, &x, sizeof x);
    out += sizeof x;
  };
  auto write_dot = [&write](const dot& d) {
    write(d.inc);
    write(d.counter);
  };
  write(r.seen.vector().size());
  for (const auto& d : r.seen.vector())
    write_dot(d);
  write(r.seen.singles().size());
  for (const auto& d : r.seen.singles())
    write_dot(d);
  write(r.siblings.size());
  for (const auto& s : r.siblings)
    write_dot(s.id);
  return hash64({buffer, static_cast<size_t>(out - buffer)});
}

} // namespace

std::optional<executed_request> find_executed(const record& r,
                                              const request_id& id) {
  std::optional<executed_request> result;
  if (!id)
    return result;
  auto superseded = false;
  auto consider = [&result](const executed_request& e) {
    if (!result || e.id < result->id)
      result = e;
  };
  for (const auto& e : r.executed) {
    if (e.request == id) {
      consider(e);
      superseded |= e.superseded;
    }
  }
  // A sibling outlives the memory of its request.
  for (const auto& s : r.siblings)
    if (s.request == id)
      consider({id, s.id, s.stamp, false});
  if (result)
    result->superseded = superseded;
  return result;
}

std::vector<executed_request> requests_of(const record& r) {
  auto known = r;
  // Of many siblings some outlive the memory of their requests.
  for (const auto& s : r.siblings)
    if (s.request)
      learn(known, {{s.request, s.id, s.stamp, false}});
  return std::move(known.executed);
}

void learn(record& r, const std::vector<executed_request>& requests) {
  for (const auto& x : requests) {
    auto i = std::lower_bound(r.executed.begin(), r.executed.end(), x, newer);
    if (i == r.executed.end() || i->id != x.id)
      r.executed.insert(i, {x.request, x.id, x.stamp, false});
  }
}

void apply(record& r, const write& w, conflict_policy policy,
           std::vector<executed_request>* dropped) {
  COVEY_CHECK(!r.seen.covers(w.fresh.id) && !w.seen.covers(w.fresh.id));
  COVEY_CHECK(!find_executed(r, w.fresh.request));
  // One dot of a request suffices: all of its dots carry the same write.
  for (auto& e : r.executed)
    e.superseded |= w.seen.covers(e.id);
  if (policy == conflict_policy::siblings) {
    collapse(r);
    r.siblings.erase(std::remove_if(r.siblings.begin(), r.siblings.end(),
                                    [&w](const sibling& s) {
                                      return w.seen.covers(s.id);
                                    }),
                     r.siblings.end());
  }
  r.seen.join(w.seen);
  r.seen.advance(w.fresh.id);
  r.siblings.insert(
    std::upper_bound(r.siblings.begin(), r.siblings.end(), w.fresh, id_less),
    w.fresh);
  if (policy == conflict_policy::lww)
    keep_winner(r.siblings);
  remember(r, w.fresh);
  bound(r, policy, dropped);
}

record merge(const record& x, const record& y, conflict_policy policy,
             std::vector<executed_request>* dropped) {
  record result;
  merge_into(result, x, y, policy, dropped);
  return result;
}

void merge_into(record& out, const record& x, const record& y,
                conflict_policy policy,
                std::vector<executed_request>* dropped) {
  out.clear();
  out.seen = x.seen;
  out.seen.join(y.seen);
  join_executed(x, y, policy, out.executed);
  if (policy != conflict_policy::lww) {
    join_siblings(x, y, out.siblings);
    collapse(out);
  } else {
    // Who is covered does not matter: were the highest write removed by a
    // lower one here and kept there, two records could empty each other.
    out.siblings.reserve(x.siblings.size() + y.siblings.size());
    out.siblings.assign(x.siblings.begin(), x.siblings.end());
    out.siblings.insert(out.siblings.end(), y.siblings.begin(),
                        y.siblings.end());
    keep_winner(out.siblings);
  }
  bound(out, policy, dropped);
}

[[gnu::flatten]] bool supersedes(const record& incoming, const record& stored,
                                 conflict_policy policy,
                                 std::vector<executed_request>& dropped) {
  if (incoming.siblings.size() != 1 || !incoming.seen.singles().empty()
      || !stored.seen.singles().empty())
    return false;
  const auto& fresh = incoming.siblings.front();
  if (stored.seen.covers(fresh.id))
    return false;
  for (const auto& d : stored.seen.vector())
    if (incoming.seen.counter(d.inc) < d.counter)
      return false;
  auto is_lww = policy == conflict_policy::lww;
  for (const auto& s : stored.siblings)
    if (is_lww && !rank_less(s, fresh))
      return false;
  dropped.clear();
  join_executed(stored, incoming, policy, dropped);
  for (const auto& e : dropped)
    if (!is_lww && e.superseded && e.request == fresh.request)
      return false;
  auto kept_end = dropped.begin()
                  + static_cast<ptrdiff_t>(
                    std::min(dropped.size(), remembered_requests(policy)));
  if (!std::equal(dropped.begin(), kept_end, incoming.executed.begin(),
                  incoming.executed.end(), same_request))
    return false;
  dropped.erase(dropped.begin(), kept_end);
  return true;
}

bool same_contents(const record& x, const record& y) {
  auto same_sibling = [](const sibling& a, const sibling& b) {
    auto fields = [](const sibling& s) {
      return std::tie(s.id, s.stamp, s.expires_at_ms, s.request, s.tombstone,
                      s.entry, s.lineage);
    };
    return fields(a) == fields(b) && a.value.size() == b.value.size()
           && (a.value.data() == b.value.data() || a.value == b.value);
  };
  return x.seen == y.seen
         && std::equal(x.siblings.begin(), x.siblings.end(), y.siblings.begin(),
                       y.siblings.end(), same_sibling)
         && std::equal(x.executed.begin(), x.executed.end(), y.executed.begin(),
                       y.executed.end(), same_request);
}

bool may_have_replaced(const record& x, const record& y,
                       conflict_policy policy) {
  return std::any_of(y.siblings.begin(), y.siblings.end(),
                     [&](const sibling& s) {
                       return s.request && !x.seen.covers(s.id)
                              && may_have_forgotten(
                                x, {s.request, s.id, s.stamp, false}, policy);
                     });
}

bool same_version(const record& x, const record& y) {
  return x.seen == y.seen
         && std::equal(x.siblings.begin(), x.siblings.end(), y.siblings.begin(),
                       y.siblings.end(),
                       [](const sibling& a, const sibling& b) {
                         return a.id == b.id;
                       });
}

[[gnu::flatten]] uint64_t version_hash(const record& r) {
  auto dots
    = r.seen.vector().size() + r.seen.singles().size() + r.siblings.size();
  auto size = 8 * (3 + 2 * dots);
  // Every write hashes two versions: nearly all fit in here.
  std::array<char, 512> few;
  if (size <= few.size())
    return hash_version_in(few.data(), r);
  return hash_version_in(std::vector<char>(size).data(), r);
}

void strip_values(record& r) {
  for (auto& s : r.siblings) {
    s.value = {};
    s.lineage = {};
    s.request = {};
  }
  r.executed.clear();
}

} // namespace covey::core
