#include "covey/tests/simulation/world/mixed_load.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

constexpr uint32_t plain_clients = 4;
constexpr int final_read_attempts = 10;

} // namespace

bool has_wrong_clocks(const feature_set& drawn) {
  return drawn.count(feature::fast_clock) + drawn.count(feature::slow_clock)
         > 0;
}

mixed_load::mixed_load(caf::actor_system& sys, sim_net& net,
                       sim_cluster& cluster, history& log,
                       const feature_set& drawn,
                       const std::function<void()>& on_success)
  : sys_(sys), net_(net), cluster_(cluster), log_(log) {
  // The checkers of short TTLs need a bound on clock errors.
  auto expiry = !has_wrong_clocks(drawn);
  auto siblings = drawn.count(feature::siblings) > 0;
  auto lww = drawn.count(feature::lww) > 0;
  if (siblings || lww) {
    auto& load = plain_.emplace();
    load.think = std::chrono::milliseconds{40};
    load.keyspace = !lww ? siblings_keyspace : !siblings ? lww_keyspace : "";
    // Each of these may drop a minority of the copies.
    if (const auto& x = cluster.options();
        x.losses || x.replicates || x.has_bad_blocks)
      load.other_levels_percent = 0;
    load.ttl_percent = expiry ? 10 : 0;
    load.answered = on_success;
    if (net.chance(50))
      updates_.emplace(sys, net, cluster, update_mix{});
  }
  if (drawn.count(feature::mergeable) > 0)
    merges_.emplace(sys, net, cluster, on_success,
                    merge_mix{mergeable_keyspace, expiry});
  if (drawn.count(feature::linearizable) > 0)
    transactions_.emplace(sys, net, cluster, on_success);
}

void mixed_load::start() {
  if (transactions_)
    transactions_->start();
  for (uint32_t i = 0; plain_ && i < plain_clients; ++i)
    clients_
      .emplace_back(sys_, net_, cluster_, log_,
                    static_cast<uint32_t>(clients_.size()), *plain_)
      .start();
  if (updates_)
    updates_->start();
  if (merges_)
    merges_->start();
}

void mixed_load::stop() {
  for (auto& client : clients_)
    client.stop();
  if (updates_)
    updates_->stop();
  if (merges_)
    merges_->stop();
  if (transactions_)
    transactions_->stop();
}

void mixed_load::drain() {
  net_.run_until(
    [this] {
      return std::all_of(clients_.begin(), clients_.end(), [](const auto& x) {
        return x.idle();
      });
    },
    (max_attempts + 1) * client_patience);
  if (merges_)
    merges_->drain();
}

std::vector<std::string> mixed_load::read_plain_keys() {
  sim_client reader{sys_, net_, cluster_, log_, 99, {}};
  reader.stop();
  auto is_served = [&](const key_name& key) {
    for (int attempt = 0; attempt < final_read_attempts; ++attempt) {
      reader.read(key, cluster_.pick_serving().value(),
                  core::consistency_level::all);
      net_.run_until(
        [&] {
          return reader.idle();
        },
        2 * client_patience);
      if (reader.last_read_ok())
        return true;
      net_.run_for(std::chrono::milliseconds{500});
    }
    return false;
  };
  for (const auto& key : sim_client::keys())
    if (!is_served(key))
      return {key.full() + " cannot be read at ALL after the faults"};
  return {};
}

std::vector<std::string> mixed_load::check() {
  auto result = read_plain_keys();
  auto add = [&result](const std::vector<std::string>& lines) {
    result.insert(result.end(), lines.begin(), lines.end());
  };
  if (updates_)
    add(updates_->check());
  if (transactions_)
    add(transactions_->check());
  if (!merges_)
    return result;
  for (int attempt = 1; !merges_->read_settled(); ++attempt) {
    if (attempt == final_read_attempts)
      return {"mergeable keys cannot be read at ALL after the faults"};
    net_.run_for(std::chrono::milliseconds{500});
  }
  add(merges_->check());
  return result;
}

uint64_t mixed_load::sent() const {
  auto result = log_.puts().size() + (updates_ ? updates_->sent() : 0)
                + (transactions_ ? transactions_->sent() : 0);
  for (auto x : {outcome::acknowledged, outcome::unknown, outcome::refused})
    result += merges_ ? merges_->count(false, x) : 0;
  return result;
}

uint64_t mixed_load::acknowledged() const {
  auto result = (updates_ ? updates_->acknowledged() : 0)
                + (transactions_ ? transactions_->acknowledged() : 0)
                + (merges_ ? merges_->count(false, outcome::acknowledged) : 0);
  for (const auto& put : log_.puts())
    result += put.result == outcome::acknowledged ? 1 : 0;
  return result;
}

} // namespace covey::simulation
