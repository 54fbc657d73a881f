#include "covey/actors/admin/partition_waiters.hpp"

#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/linearizable/settings_survey.hpp"

#include <utility>

namespace covey {

namespace {

/// Leaves time for the explanation to reach the client.
constexpr uint64_t explanation_margin_us = 200'000;

epoch_outcome still_waiting(const core::keyspace& ks, uint32_t missing) {
  auto partitions
    = missing == 0
        ? "the last step is not decided yet (see 'covey status'). The change "
          "finishes automatically once a majority of the members is connected"
        : std::to_string(missing) + " of its "
            + std::to_string(ks.partitions + ks.layout.added.size())
            + " partitions have not confirmed that yet (see 'covey status'). "
              "The change finishes automatically once each has a majority";
  return epoch_failure(
    errc::timed_out,
    ks.is_closing()
      ? core::describe_closing(ks) + " and refuses requests, but " + partitions
          + "; to keep the data instead, run 'covey keyspace cancel " + ks.name
          + "'"
      : "keyspace " + ks.name + " has the new settings, but " + partitions);
}

} // namespace

void partition_waiters::add(const epoch_outcome& outcome,
                            const std::string& keyspace, uint64_t deadline_us,
                            callback done) {
  // An earlier attempt may have timed out before the partitions confirmed it.
  const auto& epoch = outcome.is_unchanged ? outcome.before : outcome.made;
  const auto* ks = epoch ? epoch->find_keyspace(keyspace) : nullptr;
  // New partitions start with the settings of the epoch that founds them.
  if (ks == nullptr || ks->instance == 0 || ks->instance == epoch->id.number)
    return done(outcome);
  waiters_.push_back({outcome, *ks, deadline_us, std::move(done)});
  waiters_.back().outcome.id = epoch->id;
}

void partition_waiters::add_all(const epoch_outcome& outcome,
                                const std::vector<std::string>& keyspaces,
                                uint64_t deadline_us, const callback& done) {
  if (outcome.code != errc::none || keyspaces.empty())
    return done(outcome);
  auto missing = std::make_shared<size_t>(keyspaces.size());
  for (const auto& name : keyspaces)
    add(outcome, name, deadline_us,
        [missing, outcome, done](const epoch_outcome& x) {
          if (*missing == 0)
            return;
          *missing = x.code == errc::none ? *missing - 1 : 0;
          auto result = outcome;
          result.code = x.code;
          result.text = x.text;
          if (*missing == 0)
            done(result);
        });
}

std::optional<epoch_outcome>
partition_waiters::result_of(const waiter& x, const cluster_snapshot& cluster,
                             uint64_t now_ms) {
  const auto& before = x.keyspace;
  const auto* now = cluster.view.id() < x.outcome.id
                      ? &before
                      : cluster.view.find_keyspace(before.name);
  if (now == nullptr || now->instance != before.instance) {
    auto result = x.outcome;
    if (before.is_closing()) {
      result.id = cluster.view.id();
      result.plan = "keyspace " + before.name
                    + (before.closes_for_good ? " is removed" : " is emptied");
    }
    return result;
  }
  if (before.is_closing() && !now->is_closing())
    return epoch_failure(errc::change_refused,
                         "the change was cancelled, and keyspace " + before.name
                           + " keeps its data");
  auto missing = cluster.node.cluster.partition_hosts.survey->count_missing(
    before, x.outcome.id, now_ms);
  if (missing == 0 && !before.is_closing())
    return x.outcome;
  if (cluster.node.wall_us() + explanation_margin_us >= x.deadline_us)
    return still_waiting(before, missing);
  return std::nullopt;
}

void partition_waiters::poll(const cluster_snapshot& cluster, uint64_t now_ms) {
  for (auto& x : std::exchange(waiters_, {}))
    if (auto result = result_of(x, cluster, now_ms))
      x.done(*result);
    else
      waiters_.push_back(std::move(x));
}

} // namespace covey
