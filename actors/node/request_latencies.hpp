// How long requests of clients took, for whoever watches the node.

#pragma once

#include "covey/actors/node/ended_request.hpp"
#include "covey/actors/node/node_statistics.hpp"
#include "covey/messages/local.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

/// What became of a request, for who counts them.
enum class request_outcome : uint8_t {
  ok,
  /// The request is wrong, and would be wrong again.
  invalid,
  /// The node had no room for it, or stops. Nothing was done.
  refused,
  timed_out,
  failed,
};

inline constexpr size_t request_outcomes = 5;

request_outcome outcome_of(errc code);

/// The code of a response, or `bad_message` if its command has replied with an
/// error such as WRONGTYPE.
errc cause_of(const client_answer& x);

/// One thread writes, any may read: so adding costs no more than for a plain
/// number.
class latency_histogram {
public:
  /// The greatest latency of each bucket but the last, which has no bound.
  static constexpr std::array<uint64_t, 12> bounds_us{
    100,    250,    500,     1'000,   2'500,     5'000,
    10'000, 25'000, 100'000, 500'000, 2'500'000, 10'000'000};
  static constexpr size_t buckets = bounds_us.size() + 1;

  void add(uint64_t us);
  void add(const latency_histogram& other);
  /// Requests in this bucket alone.
  uint64_t count(size_t bucket) const {
    return counts_[bucket].load(std::memory_order_relaxed);
  }
  uint64_t sum_us() const {
    return sum_us_.load(std::memory_order_relaxed);
  }

private:
  std::array<std::atomic<uint64_t>, buckets> counts_{};
  std::atomic<uint64_t> sum_us_{0};
};

/// Latencies of requests for one keyspace.
class keyspace_latencies {
public:
  static constexpr size_t verbs = 3;

  keyspace_latencies(uint32_t id, std::string name)
    : id_(id), name_(std::move(name)) {}

  void add(client_verb verb, errc code, uint64_t us) {
    auto v = static_cast<size_t>(verb) - 1;
    histograms_[v][static_cast<size_t>(outcome_of(code))].add(us);
  }
  void add(const keyspace_latencies& other);
  const latency_histogram& at(client_verb verb, request_outcome outcome) const {
    auto v = static_cast<size_t>(verb) - 1;
    return histograms_[v][static_cast<size_t>(outcome)];
  }
  uint32_t id() const {
    return id_;
  }
  const std::string& name() const {
    return name_;
  }

private:
  uint32_t id_;
  std::string name_;
  std::array<std::array<latency_histogram, request_outcomes>, verbs>
    histograms_;
};

struct node_context;

/// Every request of every port and policy ends here, on the thread of `node`'s
/// worker. Records the outcome, the latency and the audit line. `latencies` is
/// null if the request has no keyspace.
void end_request(const node_context& node, keyspace_latencies* latencies,
                 const ended_request& x);

/// The latencies of an API's requests by operation and outcome. One thread
/// writes, any may read.
class operation_latencies {
public:
  struct row {
    std::string operation;
    std::string outcome;
    latency_histogram histogram{};
  };

  /// Further pairs count together, with `request_latencies::others` as both
  /// names.
  static constexpr size_t max_pairs = 255;

  void add(std::string_view operation, std::string_view outcome, uint64_t us);
  size_t size() const {
    return size_.load(std::memory_order_acquire);
  }
  const row& at(size_t i) const {
    return *rows_[i];
  }

private:
  std::array<std::unique_ptr<row>, max_pairs + 1> rows_;
  std::atomic<size_t> size_{0};
};

/// Those of all keyspaces, for one port and worker. One thread writes, any may
/// read.
class request_latencies {
public:
  /// Keyspaces beyond count together, as `others`.
  static constexpr size_t max_keyspaces = 64;
  /// No name of a keyspace.
  static constexpr const char* others = "(others)";

  /// `protocol` is a literal.
  explicit request_latencies(const char* protocol = "native")
    : protocol_(protocol) {}

  const char* protocol() const {
    return protocol_;
  }
  /// Valid as long as this object. For the writing thread.
  keyspace_latencies& of(uint32_t id, const std::string& name) {
    if (last_ == nullptr || last_->id() != id)
      last_ = &find_or_add(id, name);
    return *last_;
  }
  size_t size() const {
    return size_.load(std::memory_order_acquire);
  }
  const keyspace_latencies& at(size_t i) const {
    return *rows_[i];
  }

  /// Of the DynamoDB port.
  operation_latencies operations;

private:
  keyspace_latencies& find_or_add(uint32_t id, const std::string& name);

  const char* protocol_;
  /// The result of the last `of`.
  keyspace_latencies* last_ = nullptr;
  std::array<std::unique_ptr<keyspace_latencies>, max_keyspaces + 1> rows_;
  std::atomic<size_t> size_{0};
};

/// Of several workers, and of one or more ports.
using worker_latencies = std::vector<std::shared_ptr<request_latencies>>;

/// The node's histograms, with one entry for each keyspace name. Any thread may
/// call this.
std::deque<keyspace_latencies> merge_latencies(const worker_latencies& workers);

} // namespace covey
