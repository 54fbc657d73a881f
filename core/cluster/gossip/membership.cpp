#include "covey/core/cluster/gossip/membership.hpp"

#include "covey/core/cluster/gossip/run.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

membership::membership(const membership_config& config,
                       const std::vector<uuid>& members, member_index self,
                       uint64_t run, uint64_t seed, uint64_t now_ms)
  : config_(config), random_(seed),
    table_(members, self, static_cast<size_t>(random_() >> 1)),
    circle_(members),
    detector_(config.watching, circle_.watched_by(self), now_ms),
    most_changed_ms_(now_ms), unheard_ms_(now_ms), refuted_(members.size()),
    start_ms_(now_ms), last_round_ms_(now_ms) {
  view_.members.resize(members.size());
  member_row own;
  own.id = members[self];
  own.run = run;
  own.version = 1;
  // Without these, a node of release 0.6.0 would use forms that are gone.
  own.token_format = 2;
  own.epoch_format = newest_epoch_format;
  own.reads_deltas = true;
  table_.set_own(own, true);
  view_.members[self].run = run;
}

void membership::grow(const std::vector<uuid>& members,
                      const std::vector<bool>& removed, uint64_t now_ms) {
  for (member_index m = 0; m < table_.size(); ++m)
    if (table_.row(m).id != members[m]) {
      detector_.forget(m, now_ms);
      refuted_[m] = false;
      view_.members[m] = {};
    }
  table_.grow(members);
  circle_ = watch_circle{members, removed};
  detector_.watch_only(circle_.watched_by(table_.self()), now_ms);
  refuted_.resize(members.size());
  view_.members.resize(members.size());
  most_heard_until_ms_ = 0;
  // Reports may name members that were unknown until now.
  for (auto m : table_.reporters())
    read_reports(table_.row(m), now_ms);
}

uint64_t membership::own_heartbeat(uint64_t now_ms) const {
  return extra_ + (now_ms - start_ms_) / config_.heartbeat_ms;
}

void membership::wake(uint64_t now_ms) {
  if (!detector_.awake(now_ms))
    return;
  ++counters_.pauses;
  for (size_t i = 0; i < table_.size(); ++i)
    stale_.insert(static_cast<member_index>(i));
}

membership::output
membership::tick(uint64_t now_ms, const own_state& own,
                 const std::vector<member_index>& reachable) {
  wake(now_ms);
  note_majority(now_ms);
  update_own(now_ms, own);
  output out;
  out.probes = detector_.probes(now_ms);
  auto pause = urgent_ ? config_.heartbeat_ms / 10 : config_.heartbeat_ms;
  if (now_ms < last_round_ms_ + pause || reachable.empty())
    return out;
  last_round_ms_ = now_ms;
  urgent_ = false;
  for (auto to : pick(reachable))
    out.letters.push_back({to, table_.offer(to)});
  return out;
}

std::vector<member_index> membership::pick(std::vector<member_index> from) {
  auto n = std::min<size_t>(config_.fanout, from.size());
  for (size_t i = 0; i < n; ++i)
    std::swap(from[i], from[i + random_() % (from.size() - i)]);
  from.resize(n);
  return from;
}

void membership::update_own(uint64_t now_ms, const own_state& own) {
  const auto& old = table_.row(table_.self());
  auto heartbeat = own_heartbeat(now_ms);
  auto accuses = accusations(now_ms);
  auto news = accuses != old.accuses || own.catching_up != old.catching_up
              || own.disk_full != old.disk_full || own.host != old.host
              || own.port != old.port || own.build != old.build
              || is_news(old.moving, own.moving)
              || is_news(old.condition, own.condition);
  if (!news && heartbeat == old.heartbeat)
    return;
  auto row = old;
  for (const auto& x : accuses)
    if (std::find(row.accuses.begin(), row.accuses.end(), x)
        == row.accuses.end())
      ++counters_.accusations;
  row.heartbeat = heartbeat;
  ++row.version;
  row.unflushed_ms = own.unflushed_ms;
  row.load = own.load;
  row.catching_up = own.catching_up;
  row.moving = own.moving;
  row.carriers_ms = own.carriers_ms;
  row.told = own.told;
  row.condition = own.condition;
  row.redis_port = own.redis_port;
  row.redis_host = own.redis_host;
  row.build = own.build;
  row.written = own.written;
  row.disk_full = own.disk_full;
  row.host = own.host;
  row.port = own.port;
  row.accuses = std::move(accuses);
  urgent_ = urgent_ || news;
  table_.set_own(row, news);
}

void membership::learn(member_index m, uint64_t run, uint64_t heartbeat,
                       uint64_t now_ms) {
  if (!table_.lived(m, run, heartbeat, now_ms))
    return;
  detector_.new_run(m, now_ms);
  refuted_[m] = false;
}

gossip_message membership::receive(const gossip_message& in, uint64_t now_ms) {
  wake(now_ms);
  for (const auto& row : in.rows) {
    if (row.id == table_.row(table_.self()).id) {
      defend(row);
      continue;
    }
    switch (table_.merge(row, now_ms)) {
      case member_table::outcome::refused:
        ++counters_.refused_rows;
        continue;
      case member_table::outcome::old:
        continue;
      case member_table::outcome::new_run: {
        auto m = *table_.find(row.id);
        detector_.new_run(m, now_ms);
        refuted_[m] = false;
        break;
      }
      case member_table::outcome::newer:
        break;
    }
    read_reports(row, now_ms);
  }
  for (const auto& delta : in.deltas)
    table_.merge(delta, now_ms);
  return table_.answer(in);
}

void membership::read_reports(const member_row& row, uint64_t now_ms) {
  if (row.accuses.empty())
    return;
  // Whoever accuses a run has met it; others may not have, if it was short.
  for (const auto& x : row.accuses)
    if (auto m = table_.find(x.member); m && m != table_.self()
                                        && x.run > table_.life_of(*m).run
                                        && is_plausible_run(x.run))
      learn(*m, x.run, 0, now_ms);
  defend(row);
}

// Shows a later heartbeat to whoever accuses us, and a later version to whoever
// knows one that we have forgotten.
void membership::defend(const member_row& row) {
  const auto& old = table_.row(table_.self());
  uint64_t seen = 0;
  for (const auto& x : row.accuses)
    if (x.member == old.id && x.run == old.run)
      seen = std::max(seen, x.heartbeat);
  auto refuted = seen >= old.heartbeat && seen > 0;
  counters_.refutations += refuted ? 1 : 0;
  auto forgotten
    = row.id == old.id && row.run == old.run && row.version > old.version;
  if (forgotten)
    seen = std::max(seen, row.heartbeat);
  if (!refuted && !forgotten)
    return;
  auto own = old;
  if (seen >= own.heartbeat) {
    extra_ += seen + 1 - own.heartbeat;
    own.heartbeat = seen + 1;
  }
  own.version = std::max(own.version, forgotten ? row.version : 0) + 1;
  urgent_ = true;
  table_.set_own(own, true);
}

probe_answer membership::answer(const probe& in) const {
  const auto& own = table_.row(table_.self());
  return {in.sequence, own.run, own.heartbeat};
}

void membership::answered(member_index from, const probe_answer& in,
                          uint64_t now_ms) {
  wake(now_ms);
  if (!is_plausible_run(in.run) || in.run < table_.life_of(from).run)
    return;
  learn(from, in.run, in.heartbeat, now_ms);
  detector_.answered(from, in, now_ms);
}

void membership::connected(member_index m, uint64_t run, uint64_t now_ms) {
  learn(m, run, 0, now_ms);
  detector_.connected(m);
  stale_.insert(m);
}

void membership::refused(member_index m, bool is_refused) {
  // Who was never met may not have been started yet.
  detector_.refused(m, is_refused && table_.life_of(m).run != 0);
  stale_.insert(m);
}

bool membership::holds(member_index accuser, member_index m,
                       const accusation& x, uint64_t now_ms) const {
  if (!circle_.watches(accuser, m))
    return false;
  const auto& life = table_.life_of(m);
  auto renewed
    = accuser == table_.self()
      || now_ms <= table_.renewed_ms(accuser) + config_.accusation_ms;
  return renewed && x.run == life.run && x.heartbeat >= life.heartbeat;
}

std::vector<member_index> membership::witnesses(member_index m) const {
  auto out = circle_.watchers_of(m);
  auto is_none = [this](member_index w) {
    return w != table_.self()
           && (accused_.contains(w) || table_.life_of(w).run == 0);
  };
  out.erase(std::remove_if(out.begin(), out.end(), is_none), out.end());
  return out;
}

member_liveness membership::judge(member_index m,
                                  std::vector<member_index> accusers,
                                  uint64_t now_ms) const {
  const auto& before = view_.members[m];
  const auto& row = table_.row(m);
  member_liveness out;
  out.run = table_.life_of(m).run;
  out.since_us = before.since_us;
  if (row.run == out.run) {
    out.verdict = !row.condition.is_known && before.run == out.run
                    ? before.verdict
                    : row.condition.verdict;
    out.stalled = row.unflushed_ms > config_.stalled_ms || out.verdict.is_hung;
    out.catching_up = row.catching_up;
    out.moving = row.moving;
    out.disk_full = row.disk_full;
    out.build = row.build;
  }
  if (m == table_.self())
    return out;
  auto needed = circle_.size() == 2 ? 1u : 2u;
  auto stays = before.state == health::down && before.run == out.run
               && !accusers.empty();
  auto missed = detector_.suspects(m, now_ms);
  // What this node hears itself outweighs who may only miss the line.
  auto believed = !circle_.watches(table_.self(), m)
                  || testimony_.is_from_within(m, accusers);
  if (stays
      || (accusers.size() >= needed
          && testimony_.is_unanimous(witnesses(m), accusers)))
    out.state = health::down;
  else if (missed || (!accusers.empty() && believed))
    out.state = health::suspect;
  if (missed
      && std::find(accusers.begin(), accusers.end(), table_.self())
           == accusers.end())
    accusers.push_back(table_.self());
  std::sort(accusers.begin(), accusers.end());
  out.accusers = std::move(accusers);
  return out;
}

void membership::collect_reports(uint64_t now_ms) {
  // Only the expiry of a report depends on the time.
  reports_due_ms_ = now_ms + config_.heartbeat_ms;
  reports_revision_ = table_.revision();
  reports_.clear();
  for (auto accuser : table_.reporters())
    for (const auto& x : table_.row(accuser).accuses)
      if (auto m = table_.find(x.member); m && holds(accuser, *m, x, now_ms))
        reports_.emplace_back(*m, accuser);
  std::sort(reports_.begin(), reports_.end());
  // Who accuses twice is one accuser.
  reports_.erase(std::unique(reports_.begin(), reports_.end()), reports_.end());
  for (auto m : accused_.take())
    stale_.insert(m);
  for (const auto& x : reports_) {
    accused_.insert(x.first);
    stale_.insert(x.first);
  }
}

bool membership::refresh_member(member_index m, uint64_t now_ms,
                                uint64_t wall_us) {
  std::vector<member_index> accusers;
  for (auto i = std::lower_bound(reports_.begin(), reports_.end(),
                                 std::pair{m, member_index{0}});
       i != reports_.end() && i->first == m; ++i)
    accusers.push_back(i->second);
  auto& old = view_.members[m];
  auto now = judge(m, std::move(accusers), now_ms);
  if (now.state != old.state || now.run != old.run || old.since_us == 0)
    now.since_us = wall_us;
  if (now.state != old.state) {
    counters_.downs += now.state == health::down ? 1 : 0;
    counters_.suspects += now.state == health::suspect ? 1 : 0;
  }
  auto changed
    = old.since_us == 0 || now.state != old.state || now.run != old.run
      || now.stalled != old.stalled || now.catching_up != old.catching_up
      || now.disk_full != old.disk_full || now.build != old.build
      || is_news(old.moving, now.moving) || now.accusers != old.accusers
      || !(now.verdict == old.verdict);
  old = std::move(now);
  return changed;
}

bool membership::refresh(uint64_t now_ms, uint64_t wall_us) {
  wake(now_ms);
  auto collect
    = now_ms >= reports_due_ms_ || table_.revision() != reports_revision_;
  for (auto m : table_.take_changed()) {
    stale_.insert(m);
    // A later heartbeat may refute a report.
    collect = collect || accused_.contains(m);
  }
  if (collect)
    collect_reports(now_ms);
  // Silence changes the health of these.
  for (auto m : detector_.watched())
    stale_.insert(m);
  refreshed_ = stale_.take();
  auto changed = false;
  for (auto m : refreshed_)
    changed = refresh_member(m, now_ms, wall_us) || changed;
  return changed;
}

} // namespace covey::core
