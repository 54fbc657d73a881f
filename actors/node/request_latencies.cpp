#include "covey/actors/node/request_latencies.hpp"

#include "covey/actors/node/node_context.hpp"
#include "covey/core/values/reply.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace covey {

namespace {

void add_to(std::atomic<uint64_t>& x, uint64_t n) {
  x.store(x.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
}

[[gnu::cold]] [[gnu::noinline]] void log_action(const node_context& node,
                                                const ended_request& x) {
  auto entry = *x.audit;
  entry.outcome = "done";
  if (x.code != errc::none) {
    auto is_unknown = x.maybe_written || x.code == errc::timed_out;
    entry.outcome = is_unknown ? "unknown" : "failed";
    entry.text += (is_unknown ? " may have taken effect: " : " failed: ")
                  + to_string(x.code);
  }
  node.log->info("admin: {}", entry.text);
  record_audit(node, entry);
}

} // namespace

request_outcome outcome_of(errc code) {
  switch (code) {
    case errc::none:
      return request_outcome::ok;
    case errc::overloaded:
    case errc::shutting_down:
    case errc::over_quota:
    case errc::throttled:
      return request_outcome::refused;
    case errc::timed_out:
    case errc::deadline_expired:
      return request_outcome::timed_out;
    case errc::empty_key:
    case errc::key_too_large:
    case errc::value_too_large:
    case errc::unknown_keyspace:
    case errc::unknown_level:
    case errc::bad_context:
    case errc::too_many_siblings:
    case errc::bad_message:
    case errc::change_refused:
    case errc::read_only:
    case errc::permission_denied:
    case errc::cursor_lost:
      return request_outcome::invalid;
    default:
      return request_outcome::failed;
  }
}

errc cause_of(const client_answer& x) {
  // The reply of a scan is a page of a change feed.
  auto is_error_reply
    = !x.reply.empty() && x.verb != client_verb::scan
      && x.reply.view().front() == static_cast<char>(core::reply::kind::error);
  return x.code == errc::none && is_error_reply ? errc::bad_message : x.code;
}

void latency_histogram::add(uint64_t us) {
  // Most requests are in the first buckets.
  size_t bucket = 0;
  while (bucket < bounds_us.size() && bounds_us[bucket] < us)
    ++bucket;
  add_to(counts_[bucket], 1);
  add_to(sum_us_, us);
}

void latency_histogram::add(const latency_histogram& other) {
  for (size_t i = 0; i < buckets; ++i)
    add_to(counts_[i], other.count(i));
  add_to(sum_us_, other.sum_us());
}

void keyspace_latencies::add(const keyspace_latencies& other) {
  for (size_t verb = 0; verb < verbs; ++verb)
    for (size_t outcome = 0; outcome < request_outcomes; ++outcome)
      histograms_[verb][outcome].add(other.histograms_[verb][outcome]);
}

void end_request(const node_context& node, keyspace_latencies* latencies,
                 const ended_request& x) {
  if (x.audit != nullptr)
    log_action(node, x);
  if (!x.verb)
    return;
  if (latencies != nullptr)
    latencies->add(*x.verb, x.code, x.duration_us);
  auto& worker = node.worker;
  if (x.code != errc::none)
    ++(!x.is_admitted || outcome_of(x.code) == request_outcome::refused
         ? worker.counters.refused
         : worker.counters.failed);
  // A quick rejection would hide how slow the other requests are.
  auto has_run
    = x.code == errc::none
      || (x.is_admitted && outcome_of(x.code) >= request_outcome::timed_out);
  if (has_run && x.reflects_load && x.verb != client_verb::scan)
    worker.latency.add(x.duration_us);
}

void operation_latencies::add(std::string_view operation,
                              std::string_view outcome, uint64_t us) {
  auto n = size();
  for (size_t i = 0; i < n; ++i)
    if (auto& x = *rows_[i];
        i == max_pairs || (x.operation == operation && x.outcome == outcome))
      return x.histogram.add(us);
  rows_[n] = std::make_unique<row>();
  rows_[n]->operation = n < max_pairs ? operation : request_latencies::others;
  rows_[n]->outcome = n < max_pairs ? outcome : request_latencies::others;
  rows_[n]->histogram.add(us);
  size_.store(n + 1, std::memory_order_release);
}

keyspace_latencies& request_latencies::find_or_add(uint32_t id,
                                                   const std::string& name) {
  auto n = size();
  for (size_t i = 0; i < std::min(n, max_keyspaces); ++i)
    if (rows_[i]->id() == id)
      return *rows_[i];
  if (n <= max_keyspaces) {
    rows_[n] = n < max_keyspaces
                 ? std::make_unique<keyspace_latencies>(id, name)
                 : std::make_unique<keyspace_latencies>(0, others);
    size_.store(n + 1, std::memory_order_release);
    return *rows_[n];
  }
  return *rows_[max_keyspaces];
}

std::deque<keyspace_latencies>
merge_latencies(const worker_latencies& workers) {
  std::deque<keyspace_latencies> result;
  std::map<std::string_view, keyspace_latencies*> by_name;
  for (const auto& worker : workers)
    for (size_t i = 0; i < worker->size(); ++i) {
      const auto& keyspace = worker->at(i);
      auto& sum = by_name[keyspace.name()];
      if (sum == nullptr)
        sum = &result.emplace_back(keyspace.id(), keyspace.name());
      sum->add(keyspace);
    }
  return result;
}

} // namespace covey
