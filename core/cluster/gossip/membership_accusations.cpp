// Whom a node accuses, and whether it may.

#include "covey/core/cluster/gossip/membership.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace covey::core {

namespace {

/// Heartbeats that an accused member may have under way.
constexpr uint64_t heartbeats_under_way = 2;

} // namespace

void membership::note_majority(uint64_t now_ms) {
  auto before
    = std::exchange(among_most_, detector_.reaches_most(table_.self(), now_ms));
  if (among_most_ != before)
    most_changed_ms_ = now_ms;
  if (watches_all() || now_ms <= most_heard_until_ms_)
    return;
  most_heard_until_ms_ = most_heard_until_ms();
  if (now_ms > most_heard_until_ms_)
    unheard_ms_ = now_ms;
}

bool membership::watches_all() const {
  return detector_.watched().size() + 1 == circle_.size();
}

/// Heartbeats take a few rounds.
uint64_t membership::patience_ms() const {
  uint64_t rounds = 2;
  for (auto i = circle_.size(); i > 1; i /= 2)
    ++rounds;
  return config_.watching.accuse_pause_ms + rounds * config_.heartbeat_ms;
}

bool membership::may_accuse(uint64_t now_ms) const {
  if (circle_.size() == 2)
    return true;
  // Who comes back from a minority has not met all the others again yet.
  if (among_most_)
    return now_ms >= most_changed_ms_ + config_.watching.accuse_pause_ms
           && (watches_all() || now_ms <= most_heard_until_ms_);
  // In a large cluster those watched are a sample, most of which may be dead:
  // heartbeats that go on arriving tell of the rest.
  return !watches_all()
         && now_ms >= std::max(most_changed_ms_, unheard_ms_) + patience_ms();
}

uint64_t membership::most_heard_until_ms() const {
  auto patience = patience_ms();
  std::vector<uint64_t> until;
  for (size_t i = 0; i < table_.size(); ++i) {
    auto m = static_cast<member_index>(i);
    const auto& life = table_.life_of(m);
    if (m == table_.self() && detector_.counts(m))
      until.push_back(UINT64_MAX);
    else if (circle_.contains(m) && detector_.counts(m))
      until.push_back(life.run == 0 ? 0 : life.learnt_ms + patience);
  }
  if (until.empty())
    return 0;
  // More than half of the times are at least this one.
  auto median = until.begin() + static_cast<ptrdiff_t>((until.size() - 1) / 2);
  std::nth_element(until.begin(), median, until.end());
  return *median;
}

std::vector<accusation> membership::accusations(uint64_t now_ms) {
  std::vector<accusation> out;
  std::optional<bool> may;
  const auto& before = table_.row(table_.self()).accuses;
  for (auto m : detector_.watched()) {
    if (!detector_.convicts(m, now_ms)) {
      refuted_[m] = false;
      continue;
    }
    const auto& life = table_.life_of(m);
    const auto& id = table_.row(m).id;
    auto made = std::find_if(before.begin(), before.end(), [&](const auto& x) {
      return x.member == id;
    });
    if (made != before.end()
        && (life.run != made->run || life.heartbeat > made->heartbeat))
      refuted_[m] = true;
    // Who lives without answering us is not accused again before it falls
    // silent for others, too.
    auto silent = now_ms > life.learnt_ms + config_.watching.accuse_pause_ms
                             + heartbeats_under_way * config_.heartbeat_ms;
    if (refuted_[m] && !silent)
      continue;
    if (!may)
      may = may_accuse(now_ms);
    if (!*may)
      continue;
    if (made != before.end() && !refuted_[m]) {
      out.push_back(*made);
      continue;
    }
    refuted_[m] = false;
    auto unseen = detector_.silence_ms(m, now_ms) / config_.heartbeat_ms;
    out.push_back({id, life.run,
                   std::max(life.heartbeat, detector_.heartbeat(m) + unseen)
                     + heartbeats_under_way});
  }
  return out;
}

} // namespace covey::core
