#include "covey/core/linearizable/batch_router.hpp"

#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A search for a leader continues this long after the last request, so that
/// further requests fail at once, and succeed as soon as there is a leader.
constexpr uint64_t search_after_request_ms = 10'000;

bool has_completed(const routed_request& x) {
  return x.item.operation.empty();
}

/// Only the caller knows whether a blocked client is still there, so only it
/// may repeat the operation.
bool needs_caller(const routed_request& x) {
  return has_mode(x.item.operation.view(), command_mode::blocking);
}

size_t queue_of(const routed_request& x) {
  if (x.writes)
    return 1;
  return has_mode(x.item.operation.view(), command_mode::interrupt) ? 2 : 0;
}

} // namespace

void batch_router::submit(const partition_id& partition, routed_request x,
                          uint64_t now_ms) {
  auto& r = routes_[partition];
  r.lanes.resize(size_t{2} * options_.lanes + 1);
  r.last_request_ms = now_ms;
  r.queues[queue_of(x)].push_back(std::move(x));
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
    l.sent_ms = 0;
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
      l.sent_ms = 0;
  r.leader = leader;
  r.term = term;
  r.since_ms = now_ms;
  ready_.insert(partition);
}

void batch_router::on_busy(const partition_id& partition, uint64_t now_ms) {
  if (auto i = routes_.find(partition); i != routes_.end())
    i->second.patient_until_ms = now_ms + options_.after_busy_ms;
}

void batch_router::unpark(route& r) {
  for (; !r.parked.empty(); r.parked.pop_back()) {
    auto& x = r.parked.back();
    if (needs_caller(x))
      completions_.push_back({x.ticket,
                              routed_completion::kind::done,
                              false,
                              {operation_status::deferred, {}, {}, {}}});
    else
      r.queues[queue_of(x)].push_front(std::move(x));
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
  for (auto& [partition, r] : routes_)
    if (r.leader == peer && share.has(partition))
      lose_leader(partition, r, now_ms);
}

void batch_router::requeue(route& r, lane& l, size_t first) {
  for (auto i = l.requests.size(); i > first; --i)
    if (auto& x = l.requests[i - 1]; !has_completed(x))
      r.queues[queue_of(x)].push_front(std::move(x));
  recycle(l.requests);
  l = {};
}

void batch_router::finish(route& r, lane& l, const shared_bytes& results) {
  byte_reader in{results.view()};
  size_t count = 0;
  for (; count < l.requests.size() && in.ok() && in.remaining() > 0; ++count) {
    auto result = read_result(in, results);
    auto& x = l.requests[count];
    if (has_completed(x))
      continue;
    x.has_met_lock = result.status == operation_status::locked;
    if (x.has_met_lock)
      r.parked.push_back(std::move(x));
    else if (result.status == operation_status::deferred && !needs_caller(x))
      r.queues[queue_of(x)].push_back(std::move(x));
    else
      add_to_batch(completions_, {x.ticket, routed_completion::kind::done,
                                  false, std::move(result)});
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
  if (x.what == kind::executed)
    finish(r, l, x.results);
  else if (x.what == kind::refused && --l.open_copies == 0)
    requeue(r, l, 0);
  else
    l.sent_ms = 0;
  ready_.insert(x.partition);
}

void batch_router::fail(route& r, routed_completion::kind why,
                        uint64_t before_ms) {
  auto expire = [&](routed_request& x, bool was_sent) {
    auto extended_ms
      = std::min(r.patient_until_ms, x.deadline_ms + options_.max_overdue_ms);
    if (has_completed(x) || x.deadline_ms >= before_ms
        || (x.is_patient && extended_ms >= before_ms))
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
  if (r.leader)
    fail(r, kind::timed_out, now_ms);
  else
    fail(r, kind::no_leader,
         now_ms >= r.since_ms + options_.leaderless_ms ? UINT64_MAX : now_ms);
  auto is_busy
    = !r.queues[0].empty() || !r.queues[1].empty() || !r.queues[2].empty();
  auto is_slow = false;
  for (auto& l : r.lanes) {
    is_busy = is_busy || !l.requests.empty();
    if (l.sent_ms == 0)
      continue;
    is_slow = is_slow || now_ms >= l.sent_ms + options_.probe_after_ms;
    if (now_ms < l.sent_ms + options_.resend_ms)
      continue;
    l.sent_ms = 0;
    // A busy leader may fall silent while it stores a large entry.
    if (now_ms >= std::max(r.since_ms + options_.resend_ms, r.patient_until_ms))
      lose_leader(partition, r, now_ms);
  }
  // A refounded partition may continue with a lower term.
  if (!r.leader && now_ms >= r.since_ms + options_.leaderless_ms)
    r.term = 0;
  auto searches
    = !r.leader && now_ms < r.last_request_ms + search_after_request_ms;
  if (is_slow || searches)
    probe(partition);
  ready_.insert(partition);
  return is_busy || searches;
}

void batch_router::tick(uint64_t now_ms) {
  for (auto i = active_.begin(); i != active_.end();)
    i = supervise(*i, routes_.at(*i), now_ms) ? std::next(i) : active_.erase(i);
}

void batch_router::forget_instances(
  const std::function<bool(uint64_t)>& exists) {
  for (auto i = routes_.begin(); i != routes_.end();) {
    if (exists(i->first.instance)) {
      ++i;
      continue;
    }
    fail(i->second, routed_completion::kind::keyspace_replaced, UINT64_MAX);
    active_.erase(i->first);
    ready_.erase(i->first);
    i = routes_.erase(i);
  }
}

void batch_router::fill(lane& l, std::deque<routed_request>& queue) {
  l.number = next_number_();
  size_t bytes = 0;
  while (!queue.empty() && l.requests.size() < options_.batch_items
         && bytes < options_.batch_bytes) {
    bytes += queue.front().item.operation.size();
    add_to_batch(l.requests, std::move(queue.front()));
    queue.pop_front();
  }
}

std::vector<std::pair<member_index, batch>>
batch_router::take_batches(uint64_t now_ms) {
  for (const auto& partition : ready_) {
    auto& r = routes_.at(partition);
    for (size_t i = 0; r.leader && i < r.lanes.size(); ++i) {
      auto& l = r.lanes[i];
      auto& queue = r.queues[i + 1 == r.lanes.size() ? 2 : i % 2];
      if (l.requests.empty() && !queue.empty())
        fill(l, queue);
      if (l.requests.empty() || l.sent_ms != 0)
        continue;
      l.sent_ms = std::max<uint64_t>(now_ms, 1);
      ++l.open_copies;
      batch x{partition, static_cast<uint8_t>(i), l.number, i % 2 == 1, {}};
      for (const auto& request : l.requests)
        add_to_batch(x.items, request.item);
      add_to_batch(outgoing_, {*r.leader, std::move(x)});
    }
  }
  ready_.clear();
  return std::exchange(outgoing_, {});
}

} // namespace covey::core
