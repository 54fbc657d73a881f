#include "covey/core/linearizable/batch_router.hpp"

#include "covey/core/base/request_hold.hpp"
#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A search for a leader continues this long after the last request, so that
/// further requests fail at once, and succeed as soon as there is a leader.
constexpr uint64_t search_after_request_ms = 10'000;
/// By this time, the failure detector has marked a failed replica down.
constexpr uint64_t failure_detection_ms = 8000;
/// A replica that has failed to serve stale reads gets none for this long.
constexpr uint64_t avoid_replica_ms = 250;

bool has_completed(const routed_request& x) {
  return x.item.operation.empty();
}

/// Only the caller knows whether a blocked client is still there, so only it
/// may repeat the operation.
bool needs_caller(const routed_request& x) {
  return has_mode(x.item.operation.view(), command_mode::blocking);
}

execution_times times_of_item(const execution_times& of_batch, size_t item) {
  execution_times result;
  result.usual_ns
    = of_batch.usual_ns != 0 ? of_batch.usual_ns : execution_times::unknown;
  const auto& all = of_batch.long_calls;
  auto i = std::partition_point(all.begin(), all.end(), [item](const auto& x) {
    return x.item < item;
  });
  for (; i != all.end() && i->item == item; ++i)
    result.long_calls.push_back(*i);
  return result;
}

} // namespace

std::deque<routed_request>&
batch_router::route::queue_for(const routed_request& x) {
  auto kind = traffic::read;
  if (x.writes)
    kind = traffic::write;
  else if (x.may_be_stale)
    kind = x.is_bulk ? traffic::stale_bulk : traffic::stale;
  else if (x.is_bulk)
    kind = traffic::bulk;
  else if (x.awaits_log)
    kind = has_mode(x.item.operation.view(), command_mode::interrupt)
             ? traffic::interrupt
             : traffic::awaiting_read;
  return queues[static_cast<size_t>(kind)];
}

void batch_router::submit(const partition_id& partition, routed_request x,
                          uint64_t now_ms) {
  auto& r = routes_[partition];
  r.last_request_ms = now_ms;
  x.awaits_log = x.writes || !is_plain_read(x.item.operation.view());
  r.queue_for(x).push_back(std::move(x));
  if (active_.insert(partition).second) {
    r.since_ms = now_ms;
    if (!r.leader)
      probe(partition);
  }
  ready_.insert(partition);
}

void batch_router::probe(const partition_id& partition) {
  for (auto member : replicas_(partition))
    outgoing_.emplace_back(member, batch{partition, 0, {}, false, {}});
}

void batch_router::lose_leader(const partition_id& partition, route& r,
                               uint64_t now_ms) {
  if (!r.leader)
    return;
  r.leader.reset();
  r.since_ms = now_ms;
  for (auto& l : r.lanes)
    l.sent_ms = l.replica ? l.sent_ms : 0;
  if (active_.count(partition) != 0)
    probe(partition);
}

void batch_router::on_leader(const partition_id& partition, member_index leader,
                             uint64_t term, uint64_t now_ms) {
  auto& r = routes_[partition];
  if (term < r.term)
    return;
  if (term > r.term || r.leader != leader)
    for (auto& l : r.lanes)
      l.sent_ms = l.replica ? l.sent_ms : 0;
  if (!r.leader && now_ms >= r.since_ms + options_.resend_ms)
    return_blocking(r);
  r.leader = leader;
  r.term = term;
  r.since_ms = now_ms;
  ready_.insert(partition);
}

void batch_router::on_busy(const partition_id& partition, uint64_t now_ms) {
  if (auto i = routes_.find(partition); i != routes_.end()) {
    i->second.progress_ms = now_ms;
    i->second.patient_until_ms = now_ms + options_.after_busy_ms;
  }
}

void batch_router::defer_to_caller(const routed_request& x) {
  completions_.push_back({x.ticket,
                          routed_completion::kind::done,
                          false,
                          {operation_status::deferred, {}, {}, {}}});
}

void batch_router::return_blocking(route& r) {
  auto must_return = [](const routed_request& x) {
    return x.is_held && needs_caller(x);
  };
  auto& queue = r.queues[static_cast<size_t>(traffic::write)];
  for (const auto& x : queue)
    if (must_return(x))
      defer_to_caller(x);
  queue.erase(std::remove_if(queue.begin(), queue.end(), must_return),
              queue.end());
}

void batch_router::unpark(route& r) {
  for (; !r.parked.empty(); r.parked.pop_back()) {
    auto& x = r.parked.back();
    if (needs_caller(x))
      defer_to_caller(x);
    else
      r.queue_for(x).push_front(std::move(x));
  }
}

void batch_router::on_unlocked(const partition_id& partition) {
  auto i = routes_.find(partition);
  if (i == routes_.end())
    return;
  for (auto& l : i->second.lanes)
    l.has_missed_unlock = !l.requests.empty();
  unpark(i->second);
  ready_.insert(partition);
}

void batch_router::peer_lost(member_index peer, const host_share& share,
                             uint64_t now_ms) {
  for (auto& [partition, r] : routes_) {
    if (!share.has(partition))
      continue;
    if (r.leader == peer)
      lose_leader(partition, r, now_ms);
    for (auto& l : r.lanes)
      if (l.replica == peer) {
        abandon_replica(r, l, now_ms);
        ready_.insert(partition);
      }
  }
}

void batch_router::abandon_replica(route& r, lane& l, uint64_t now_ms) {
  r.avoided = l.replica;
  r.avoided_until_ms = now_ms + avoid_replica_ms;
  // In a data centre that is cut off, a replica that has just started refuses
  // what its neighbour can serve.
  for (auto& x : l.requests)
    x.may_be_stale = !std::exchange(x.has_left_replica, true);
  requeue(r, l, 0);
}

void batch_router::requeue(route& r, lane& l, size_t first) {
  for (auto i = l.requests.size(); i > first; --i)
    if (auto& x = l.requests[i - 1]; !has_completed(x))
      r.queue_for(x).push_front(std::move(x));
  recycle(l.requests);
  l = {};
}

void batch_router::finish(route& r, lane& l, const batch_response& response) {
  const auto& results = response.results;
  byte_reader in{results.view()};
  size_t count = 0;
  for (; count < l.requests.size() && in.ok() && in.remaining() > 0; ++count) {
    auto result = read_result(in, results);
    auto& x = l.requests[count];
    if (has_completed(x))
      continue;
    x.has_met_lock = result.status == operation_status::locked;
    x.may_be_stale = false;
    x.awaits_log |= result.status == operation_status::deferred && !l.replica;
    if (x.has_met_lock)
      r.parked.push_back(std::move(x));
    else if (result.status == operation_status::deferred && !needs_caller(x))
      r.queue_for(x).push_back(std::move(x));
    else
      add_to_batch(completions_,
                   {x.ticket, routed_completion::kind::done, false,
                    std::move(result), times_of_item(response.times, count)});
  }
  if (l.has_missed_unlock)
    unpark(r);
  requeue(r, l, count);
}

void batch_router::on_response(member_index from, const batch_response& x,
                               uint64_t now_ms) {
  using kind = batch_response::kind;
  auto i = routes_.find(x.partition);
  if (i == routes_.end())
    return;
  auto& r = i->second;
  if (x.leader == from)
    on_leader(x.partition, from, x.term, now_ms);
  else if (r.leader == from && (x.term >= r.term || x.what == kind::refused))
    lose_leader(x.partition, r, now_ms);
  if (x.what == kind::leader_report) {
    if (x.leader && x.leader != from)
      r.referred_ms = now_ms;
    // During a membership change, the leader need not be among the replicas
    // that this node knows.
    auto known = x.leader && !r.leader && x.number == batch_number{}
                   ? replicas_(x.partition)
                   : std::vector<member_index>{};
    if (!known.empty()
        && std::count(known.begin(), known.end(), *x.leader) == 0)
      outgoing_.emplace_back(*x.leader,
                             batch{x.partition, 0, {0, 1}, false, {}});
    return;
  }
  if (x.lane >= r.lanes.size() || !(r.lanes[x.lane].number == x.number))
    return;
  auto& l = r.lanes[x.lane];
  // Another copy could still take effect, so an unlogged result would be a lie.
  auto is_final = x.what == kind::unlogged
                    ? l.open_copies == 1
                        || is_planted(options_.planted,
                                      raft::planted_bug::accept_unlogged_copy)
                    : x.what == kind::executed;
  if (is_final)
    finish(r, l, x);
  else if (l.replica)
    abandon_replica(r, l, now_ms);
  else if (x.what != kind::abandoned && --l.open_copies == 0)
    requeue(r, l, 0);
  else
    l.sent_ms = 0;
  ready_.insert(x.partition);
}

void batch_router::fail(route& r, routed_completion::kind why,
                        const cutoffs& before) {
  auto expire = [&](routed_request& x, bool was_sent) {
    auto extended_ms
      = std::min(r.patient_until_ms, x.deadline_ms + options_.max_overdue_ms);
    auto limit_ms = x.may_be_stale ? before.stale_ms
                    : x.is_held    ? before.held_ms
                                   : before.usual_ms;
    if (has_completed(x) || x.deadline_ms >= limit_ms
        || (x.is_patient && extended_ms >= limit_ms))
      return;
    using kind = routed_completion::kind;
    auto is_locked = why == kind::timed_out && x.has_met_lock;
    completions_.push_back(
      {x.ticket, is_locked ? kind::locked : why, was_sent && x.writes});
    x.item = {};
  };
  unpark(r);
  for (auto& l : r.lanes) {
    for (auto& x : l.requests)
      expire(x, true);
    if (std::all_of(l.requests.begin(), l.requests.end(), has_completed))
      l = {};
  }
  for (auto& queue : r.queues) {
    for (auto& x : queue)
      expire(x, false);
    queue.erase(std::remove_if(queue.begin(), queue.end(), has_completed),
                queue.end());
  }
}

bool batch_router::supervise(const partition_id& partition, route& r,
                             uint64_t now_ms) {
  using kind = routed_completion::kind;
  auto has_no_leader = is_leaderless(r, now_ms);
  auto is_outage = !r.leader && now_ms >= r.since_ms + request_hold_ms;
  fail(r, r.leader ? kind::timed_out : kind::no_leader,
       {has_no_leader ? UINT64_MAX : now_ms, is_outage ? UINT64_MAX : now_ms,
        now_ms});
  auto resend_ms = options_.resend_ms + 4 * round_trip_ms_;
  auto is_busy = !std::all_of(r.queues.begin(), r.queues.end(),
                              std::mem_fn(&std::deque<routed_request>::empty));
  auto is_slow = false;
  for (auto& l : r.lanes) {
    is_busy = is_busy || !l.requests.empty();
    if (l.sent_ms == 0)
      continue;
    if (l.replica) {
      if (now_ms >= l.sent_ms + resend_ms)
        abandon_replica(r, l, now_ms);
      continue;
    }
    is_slow
      = is_slow
        || now_ms >= l.sent_ms + options_.probe_after_ms + 2 * round_trip_ms_;
    if (now_ms < std::max(l.sent_ms, r.progress_ms) + resend_ms)
      continue;
    l.sent_ms = 0;
    // A busy leader may fall silent while it stores a large entry.
    if (now_ms >= std::max(r.since_ms + resend_ms, r.patient_until_ms))
      lose_leader(partition, r, now_ms);
  }
  // A refounded partition may continue with a lower term.
  if (has_no_leader)
    r.term = 0;
  if (is_busy)
    r.last_request_ms = now_ms;
  auto searches
    = !r.leader && now_ms < r.last_request_ms + search_after_request_ms;
  if (is_slow || searches)
    probe(partition);
  ready_.insert(partition);
  return is_busy || searches;
}

void batch_router::tick(
  uint64_t now_ms, uint32_t round_trip_ms,
  const std::function<bool(member_index)>& is_transferring,
  const std::function<bool(member_index)>& is_hidden) {
  round_trip_ms_ = round_trip_ms;
  stranded_.clear();
  auto has_leader_elsewhere = [&](const partition_id& id, const route& r) {
    if (now_ms < r.referred_ms + options_.resend_ms)
      return r.referred_ms != 0;
    if (now_ms < r.since_ms + failure_detection_ms)
      return false;
    auto replicas = replicas_(id);
    return is_hidden
           && 2
                  * static_cast<size_t>(
                    std::count_if(replicas.begin(), replicas.end(), is_hidden))
                > replicas.size();
  };
  for (auto i = active_.begin(); i != active_.end();) {
    auto& r = routes_.at(*i);
    if (r.leader && is_transferring && is_transferring(*r.leader)) {
      r.progress_ms = now_ms;
      r.patient_until_ms
        = std::max(r.patient_until_ms, now_ms + options_.resend_ms);
    }
    if (is_leaderless(r, now_ms) && has_leader_elsewhere(*i, r)) {
      stranded_.insert(i->instance);
      // The search must go on after a load balancer has stopped the requests.
      r.last_request_ms = now_ms;
    }
    i = supervise(*i, r, now_ms) ? std::next(i) : active_.erase(i);
  }
}

void batch_router::forget_instances(
  const std::function<bool(uint64_t)>& exists) {
  for (auto i = routes_.begin(); i != routes_.end();) {
    if (exists(i->first.instance)) {
      ++i;
      continue;
    }
    fail(i->second, routed_completion::kind::keyspace_replaced,
         {UINT64_MAX, UINT64_MAX, UINT64_MAX});
    active_.erase(i->first);
    ready_.erase(i->first);
    i = routes_.erase(i);
  }
}

batch_router::lane* batch_router::free_lane(route& r, traffic kind,
                                            uint64_t now_ms) const {
  size_t used = 0;
  uint64_t last_sent_ms = 0;
  for (const auto& l : r.lanes)
    if (!l.requests.empty() && l.kind == kind) {
      ++used;
      last_sent_ms
        = std::max(last_sent_ms, l.sent_ms != 0 ? l.sent_ms : now_ms);
    }
  size_t limit = options_.lanes;
  if (kind == traffic::interrupt) {
    limit = 1;
  } else if (round_trip_ms_ >= raft::distant_round_trip_ms
             && kind != traffic::stale && kind != traffic::stale_bulk) {
    // Lanes that start together also end together, which would leave none free
    // for most of a round trip. The second half therefore starts at intervals.
    size_t half = std::max<size_t>(options_.distant_lanes / 2, limit);
    limit = now_ms >= last_sent_ms + round_trip_ms_ / half ? 2 * half : half;
  }
  if (used >= limit)
    return nullptr;
  size_t i = kind == traffic::write ? 1 : 0;
  while (i < r.lanes.size() && !r.lanes[i].requests.empty())
    i += 2;
  r.lanes.resize(std::max(r.lanes.size(), i + 1));
  return &r.lanes[i];
}

void batch_router::fill(route& r, traffic kind,
                        std::optional<member_index> replica, uint64_t now_ms) {
  auto& queue = r.queues[static_cast<size_t>(kind)];
  while (auto* l = queue.empty() ? nullptr : free_lane(r, kind, now_ms)) {
    l->number = next_number_();
    l->kind = kind;
    l->replica = replica;
    auto max_items = kind >= traffic::bulk ? 1 : options_.batch_items;
    size_t bytes = 0;
    while (!queue.empty() && l->requests.size() < max_items
           && bytes < options_.batch_bytes) {
      bytes += queue.front().item.operation.size();
      add_to_batch(l->requests, std::move(queue.front()));
      queue.pop_front();
    }
  }
}

void batch_router::fill_stale(const partition_id& partition, route& r,
                              traffic kind, uint64_t now_ms) {
  auto& queue = r.queues[static_cast<size_t>(kind)];
  if (queue.empty())
    return;
  if (now_ms >= r.avoided_until_ms)
    r.avoided.reset();
  if (auto replica
      = nearby_ ? nearby_(partition, r.leader, r.avoided) : std::nullopt)
    return fill(r, kind, replica, now_ms);
  for (; !queue.empty(); queue.pop_front()) {
    auto& x = queue.front();
    x.may_be_stale = false;
    r.queue_for(x).push_back(std::move(x));
  }
}

std::vector<std::pair<member_index, batch>>
batch_router::take_batches(uint64_t now_ms) {
  for (const auto& partition : ready_) {
    auto& r = routes_.at(partition);
    for (auto kind : {traffic::stale, traffic::stale_bulk})
      fill_stale(partition, r, kind, now_ms);
    if (r.leader)
      for (auto kind : {traffic::read, traffic::awaiting_read, traffic::write,
                        traffic::interrupt, traffic::bulk})
        fill(r, kind, std::nullopt, now_ms);
    for (size_t i = 0; i < r.lanes.size(); ++i) {
      auto& l = r.lanes[i];
      auto to = l.replica ? l.replica : r.leader;
      if (l.requests.empty() || l.sent_ms != 0 || !to)
        continue;
      l.sent_ms = std::max<uint64_t>(now_ms, 1);
      ++l.open_copies;
      batch x{partition, static_cast<uint8_t>(i), l.number, i % 2 == 1, {}};
      x.may_be_stale = l.replica.has_value();
      x.is_bulk = l.kind >= traffic::bulk;
      x.is_plain_read = !l.replica && !l.requests.front().awaits_log;
      // If a copy was lost, only a stored result can end the batch.
      x.may_go_unlogged = x.writes && l.open_copies == 1;
      for (const auto& request : l.requests) {
        x.may_go_unlogged = x.may_go_unlogged && request.may_go_unlogged;
        add_to_batch(x.items, request.item);
      }
      add_to_batch(outgoing_, {*to, std::move(x)});
    }
  }
  ready_.clear();
  return std::exchange(outgoing_, {});
}

} // namespace covey::core
