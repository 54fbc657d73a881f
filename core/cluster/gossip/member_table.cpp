#include "covey/core/cluster/gossip/member_table.hpp"

#include "covey/core/cluster/gossip/row_delta.hpp"
#include "covey/core/cluster/gossip/run.hpp"

#include <algorithm>

namespace covey::core {

namespace {

static_assert(max_gossip_rows == max_gossip_digests);

template <class T>
void add_if_room(std::vector<T>& list, const T& x) {
  if (list.size() < max_gossip_rows)
    list.push_back(x);
}

std::tuple<uint64_t, uint64_t> age(const member_row& x) {
  return {x.run, x.version};
}

std::tuple<uint64_t, uint64_t> age(const member_digest& x) {
  return {x.run, x.version};
}

} // namespace

member_table::member_table(const std::vector<uuid>& members, member_index self,
                           size_t start)
  : self_(self), next_(start % members.size()) {
  grow(members);
}

void member_table::grow(const std::vector<uuid>& members) {
  rows_.resize(members.size());
  lives_.resize(members.size());
  renewed_ms_.resize(members.size());
  short_digests_.resize(members.size());
  for (size_t i = 0; i < members.size(); ++i) {
    auto m = static_cast<member_index>(i);
    changed_.insert(m);
    if (rows_[m].id == members[m])
      continue;
    index_.erase(rows_[m].id);
    index_[members[m]] = m;
    member_row blank;
    blank.id = members[m];
    store(m, blank);
    lives_[m] = {};
    renewed_ms_[m] = 0;
  }
  ++revision_;
}

void member_table::store(member_index m, const member_row& row) {
  if (row.accuses != rows_[m].accuses)
    ++revision_;
  if (row.accuses.empty())
    reporters_.erase(m);
  else
    reporters_.insert(m);
  rows_[m] = row;
  short_digests_[m] = {m, fingerprint(row), row.version};
  changed_.insert(m);
}

std::optional<member_index> member_table::find(const uuid& id) const {
  auto i = index_.find(id);
  if (i == index_.end())
    return std::nullopt;
  return i->second;
}

member_table::outcome member_table::merge(const member_row& in,
                                          uint64_t now_ms) {
  auto m = find(in.id);
  if (!m || *m == self_ || in.run == 0 || !is_plausible_run(in.run))
    return outcome::refused;
  const auto& row = rows_[*m];
  if (age(in) <= age(row))
    return outcome::old;
  auto urgent
    = in.accuses != row.accuses || (in.run != row.run && row.run != 0);
  if (urgent || in.run != row.run || in.catching_up != row.catching_up
      || is_news(row.moving, in.moving) || in.host != row.host
      || in.port != row.port
      || !(in.condition.verdict == row.condition.verdict))
    news_.note(*m, urgent, size());
  store(*m, in);
  renewed_ms_[*m] = now_ms;
  return lived(*m, in.run, in.heartbeat, now_ms) ? outcome::new_run
                                                 : outcome::newer;
}

member_table::outcome member_table::merge(const row_delta& in,
                                          uint64_t now_ms) {
  if (in.of.member >= size() || in.of.member == self_)
    return outcome::refused;
  auto m = static_cast<member_index>(in.of.member);
  auto& ours = short_digests_[m];
  if (in.of.fingerprint != ours.fingerprint || in.of.version <= ours.version
      || rows_[m].run == 0)
    return outcome::old;
  ours.version = in.of.version;
  apply_delta(in, rows_[m]);
  changed_.insert(m);
  renewed_ms_[m] = now_ms;
  lived(m, rows_[m].run, in.heartbeat, now_ms);
  return outcome::newer;
}

bool member_table::lived(member_index m, uint64_t run, uint64_t heartbeat,
                         uint64_t now_ms) {
  auto& known = lives_[m];
  if (std::tie(run, heartbeat) <= std::tie(known.run, known.heartbeat))
    return false;
  auto is_new = run > known.run;
  known = {run, heartbeat, now_ms};
  changed_.insert(m);
  revision_ += is_new ? 1 : 0;
  return is_new;
}

void member_table::set_own(const member_row& row, bool news) {
  if (news)
    news_.note(self_, true, size());
  store(self_, row);
  lives_[self_] = {row.run, row.heartbeat, 0};
}

member_digest member_table::digest_of(member_index m) const {
  return {rows_[m].id, rows_[m].run, rows_[m].version};
}

gossip_message member_table::offer(member_index to) {
  gossip_message out;
  out.rows.push_back(rows_[self_]);
  for (auto m : news_.next_offer())
    if (m != self_ && rows_[m].run != 0)
      out.rows.push_back(rows_[m]);
  // A later boot generation may be of an older release.
  auto is_short = rows_[to].reads_deltas && rows_[to].run == lives_[to].run;
  auto n = std::min(size(), max_gossip_digests);
  for (size_t i = 0; i < n; ++i, next_ = (next_ + 1) % size()) {
    if (next_ == self_)
      continue;
    if (is_short)
      out.short_digests.push_back(short_digests_[next_]);
    else
      out.digests.push_back(digest_of(static_cast<member_index>(next_)));
  }
  return out;
}

void member_table::compare(const member_digest& theirs,
                           gossip_message& out) const {
  auto m = find(theirs.id);
  if (m && age(rows_[*m]) > age(theirs))
    add_if_room(out.rows, rows_[*m]);
  else if (m && age(rows_[*m]) < age(theirs))
    add_if_room(out.digests, digest_of(*m));
}

void member_table::compare(const short_digest& theirs,
                           gossip_message& out) const {
  if (theirs.member >= size())
    return;
  auto m = static_cast<member_index>(theirs.member);
  const auto& ours = short_digests_[m];
  if (ours.fingerprint != theirs.fingerprint)
    add_if_room(out.digests, digest_of(m));
  else if (ours.version < theirs.version)
    add_if_room(out.short_digests, ours);
  // The receiver takes `written` only from a whole row of the sender.
  else if (ours.version > theirs.version && m == self_)
    add_if_room(out.rows, rows_[m]);
  else if (ours.version > theirs.version)
    add_if_room(out.deltas, delta_of(rows_[m], ours));
}

gossip_message member_table::answer(const gossip_message& in) const {
  gossip_message out;
  for (const auto& theirs : in.digests)
    compare(theirs, out);
  for (const auto& theirs : in.short_digests)
    compare(theirs, out);
  // A gossiper that was restarted within its process begins with a version that
  // the others are past: its own row shows it.
  for (const auto& theirs : in.rows)
    if (auto m = find(theirs.id); m && age(rows_[*m]) > age(theirs))
      add_if_room(out.rows, rows_[*m]);
  return out;
}

} // namespace covey::core
