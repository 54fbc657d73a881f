#include "covey/actors/redis/services/failover_watch.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/actors/redis/services/slot_map.hpp"
#include "covey/core/base/request_hold.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

constexpr uint64_t failover_check_us = 100'000;
constexpr uint64_t first_majority_us = 10'000'000;
constexpr uint64_t reconnection_us = 500'000;
/// Lets health checks and operators ask a node that is cut off.
constexpr uint64_t min_connection_us = 1'000'000;
/// A client that has had a reply within this time may be sending its next
/// command.
constexpr uint64_t min_silence_us = 1'000'000;

} // namespace

reachable_members reachable_for(const redis_host& host, uint32_t keyspace) {
  auto result = reachable_from(host);
  for (auto& [partition, x] : host.roles(keyspace))
    if (x.voters.count != 0)
      result.voters[{keyspace, partition}] = std::move(x.voters);
  return result;
}

bool failover_watch::is_cut_off(size_t database) const {
  if (!is_in_minority_)
    return false;
  auto scope = keyspace_of(host_, database).scope();
  return covey::is_cut_off(reachable_for(host_, scope.keyspace), scope);
}

bool failover_watch::must_leave(size_t database) const {
  return closes_connections
         && has_leaders(host_, host_.keyspace_id_of(database))
         && is_cut_off(database);
}

void failover_watch::tick() {
  auto now_us = host_.now_us();
  if (now_us < next_check_us_)
    return;
  auto was_paused = now_us > next_check_us_ + reconnection_us;
  next_check_us_ = now_us + failover_check_us;
  if (!trusted_until_us_)
    trusted_until_us_ = now_us + first_majority_us;
  else if (!covey::is_in_minority(reachable_from(host_))
           || (was_paused && !is_in_minority_))
    trusted_until_us_ = now_us + reconnection_us;
  is_in_minority_ = now_us > *trusted_until_us_;
  if (has_one_master)
    follow_role();
  if (is_in_minority_)
    close_connections();
  else if (host_.workers().index() == port_workers::first)
    announce_master();
}

bool failover_watch::waits_out_stall(const redis_client& client) const {
  return holds_requests(client) && !client.is_on_sentinel_port
         && host_.now_us()
              < trusted_until_us_.value_or(0) + core::request_hold_us;
}

bool failover_watch::tolerates_minority(const redis_client& client) const {
  uint64_t limit_ms = staleness_limit_ms(host_, client);
  return limit_ms != 0
         && host_.now_us() < trusted_until_us_.value_or(0) + limit_ms * 1000;
}

void failover_watch::close_connections() {
  std::map<size_t, std::optional<bool>> leaves;
  std::vector<std::shared_ptr<client_link>> closed;
  auto now_us = host_.now_us();
  for (const auto& [id, session] : clients_.all()) {
    const auto& state = session->state();
    auto& verdict = leaves[state.client.database];
    if (!verdict)
      verdict = must_leave(state.client.database);
    if (!*verdict || state.closing
        || now_us < state.opened_us + min_connection_us
        || tolerates_minority(state.client))
      continue;
    // Closing an idle connection sends its client to Sentinel or a proxy. A
    // client that has come back has no other node, and only a few retries. A
    // subscriber would miss the messages that are sent while it reconnects.
    if (!waits_out_stall(state.client)
        || (state.opened_us <= *trusted_until_us_ && session->is_at_rest()
            && now_us >= state.answered_us + min_silence_us
            && !subscriptions_.contains(state.client.id)))
      closed.push_back(session->retain());
  }
  for (const auto& session : closed)
    session->drain();
}

void failover_watch::follow_role() {
  auto is_replica = sentinel_master(host_) != host_.self()
                    || covey::is_in_minority(reachable_from(host_));
  if (std::exchange(is_replica_, is_replica) != is_replica)
    role_changed_us_ = host_.now_us();
  // Clients read the role when they connect, so Sentinel does the same.
  if (role_changed_us_)
    close_outdated_connections();
}

void failover_watch::close_outdated_connections() {
  auto is_overdue = host_.now_us() >= *role_changed_us_ + core::request_hold_us;
  auto has_spared = false;
  std::vector<std::shared_ptr<client_link>> closed;
  for (const auto& [id, session] : clients_.all()) {
    const auto& state = session->state();
    if (state.client.is_on_sentinel_port || state.closing
        || state.opened_us > *role_changed_us_)
      continue;
    if (is_overdue || !holds_requests(state.client) || session->is_at_rest())
      closed.push_back(session->retain());
    else
      has_spared = true;
  }
  if (!has_spared)
    role_changed_us_.reset();
  for (const auto& session : closed)
    session->drain();
}

void failover_watch::announce_master() {
  const auto& listens = host_.shared().has_subscribers;
  if (std::find(listens.begin(), listens.end(), true) == listens.end())
    return master_.clear();
  auto m = sentinel_master(host_);
  auto old = std::exchange(master_, host_.redis_address(m) + ' '
                                      + std::to_string(host_.redis_port(m)));
  if (old.empty() || old == master_)
    return;
  auto publish = [this](const char* channel,
                        std::initializer_list<std::string_view> words) {
    std::string text;
    for (auto word : words)
      text.append(text.empty() ? "" : " ").append(word);
    publisher_.publish_here(
      {core::keyspace_id(host_.databases().front()), {channel, text}},
      [](int64_t) {});
  };
  auto old_name = old;
  old_name[old.rfind(' ')] = ':';
  for (const auto& name : master_names) {
    publish("+switch-master", {name, old, master_});
    // node-redis does not listen for the notice above.
    publish("+slave", {"slave", old_name, old, "@", name, master_});
  }
}

} // namespace covey::redis
