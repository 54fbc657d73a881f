// The coordinator's answers: how a request ends, and what is said of it.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/versions/context_token.hpp"

#include <algorithm>

namespace covey {

namespace {

/// What the homes of `among` have in common, for people to read.
std::string which(const pending_request& r, core::home_set among) {
  std::string result;
  auto in_one = r.level.level == core::consistency_level::local_one
                || r.level.level == core::consistency_level::local_quorum
                || r.level.level == core::consistency_level::each_quorum;
  const auto& first = r.view->at(r.list[__builtin_ctz(among)]);
  if (in_one && !first.data_centre.empty())
    result = " in " + first.data_centre;
  // Two sets of homes have to meet the level while the slot moves.
  if ((among & ~r.list.after) != 0)
    result += " from before the change of members";
  else if ((among & ~r.list.before) != 0)
    result += " from after the change of members";
  return result;
}

} // namespace

void coordinator_state::answer(const request& r, client_answer a) {
  // A scan takes as long as it is large; what was refused at once has none.
  if (r.verb != client_verb::scan && r.started_us != 0
      && r.started_us <= now_us_)
    slowdown_.answered(now_us_ - r.started_us);
  send(r.from, r.id, r.verb, std::move(a));
}

std::vector<core::executed_request>
coordinator_state::recent(const request& r,
                          std::vector<core::executed_request> requests,
                          const core::context& seen) const {
  // Where the last write wins stamps decide.
  if (node->cluster.token_format < core::newest_token_format
      || r.keyspace->policy == core::conflict_policy::lww)
    return {};
  auto since_us = node->date_us() - config.copies_live_us;
  auto useless = [&](const core::executed_request& x) {
    return x.stamp < since_us || !seen.covers(x.id);
  };
  requests.erase(std::remove_if(requests.begin(), requests.end(), useless),
                 requests.end());
  if (requests.size() > core::record::max_executed)
    requests.resize(core::record::max_executed);
  return requests;
}

void coordinator_state::refuse(const client_asker_actor& from,
                               const client_op& op, errc code) {
  client_answer a;
  a.code = code;
  a.maybe_written = op.is<client_write>() && op.as<client_write>().repeated;
  send(from, op.id, op.verb(), std::move(a));
}

void coordinator_state::refuse(const request& r, const client_op& op, errc code,
                               std::string text) {
  client_answer a;
  a.code = code;
  a.text = std::move(text);
  // Whoever was asked before may have executed it.
  a.maybe_written = r.maybe_written;
  send(r.from, op.id, op.verb(), std::move(a));
}

void coordinator_state::send(const client_asker_actor& to, uint64_t id,
                             client_verb verb, client_answer a) {
  a.id = id;
  a.verb = verb;
  if (a.code != errc::none)
    ++node->worker.counters.failed;
  to_clients_.add(to, std::move(a));
}

std::string coordinator_state::describe(const request& r,
                                        const core::requirement& need,
                                        core::home_set homes,
                                        const char* verb) const {
  auto level = core::to_string(r.level);
  const auto* unmet = need.unmet(homes);
  if (unmet == nullptr)
    return std::to_string(core::count(homes)) + " of "
           + std::to_string(r.home_count()) + " homes " + verb
           + ", but those that " + level
           + " needs do not all have the newest version on disk";
  auto among = unmet->among;
  auto result = level + " needs " + std::to_string(unmet->count) + " of "
                + std::to_string(core::count(among)) + " homes"
                + which(r, among);
  result += ", " + std::to_string(core::count(homes & among)) + " " + verb;
  std::string why;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (core::contains(homes, i) || !core::contains(among, i))
      continue;
    auto m = r.list[i];
    std::string reason;
    if (r.failures[i] != errc::none)
      reason = to_string(r.failures[i]);
    else if (!reachable(m))
      reason = liveness->state_of(m) == core::health::down ? "down"
                                                           : "not connected";
    else
      continue;
    why += (why.empty() ? "" : ", ") + view->at(m).name + ": " + reason;
  }
  return why.empty() ? result : result + " (" + why + ")";
}

void coordinator_state::expire(live_request r) {
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (r->failures[i] == errc::none && reachable(r->list[i]))
      r->failures[i] = errc::timed_out;
  client_answer a;
  a.code = errc::timed_out;
  auto give_up = [&] {
    answer(*r, std::move(a));
    forget(std::move(r));
  };
  match(
    r->kind,
    [&](const pending_put&) {
      expire_put(std::move(r));
    },
    [&](const pending_get&) {
      expire_get(std::move(r));
    },
    [&](const early_put&) {
      a.maybe_written = r->maybe_written;
      give_up();
    },
    [&](const forwarded_put&) {
      a.maybe_written = true;
      give_up();
    },
    [&](const joined_get& get) {
      const auto* leader = table_.find(get.leader);
      if (leader != nullptr && leader->is<pending_get>()) {
        const auto& reads = leader->as<pending_get>().progress;
        a.text = describe(*r, reads.need(), reads.answers());
      }
      give_up();
    },
    [&](const pending_scan& scan) {
      a.text = describe(*r, scan.progress.need(), scan.progress.answers());
      give_up();
    },
    [&](std::monostate) {
      give_up();
    });
}

} // namespace covey
