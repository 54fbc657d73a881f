// Counts the requests of every port by user, and samples them for `covey top`
// (docs/internals/design/top.md).

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/core/flow/load_history.hpp"
#include "covey/core/flow/request_sample.hpp"
#include "covey/core/flow/top_window.hpp"

#include <array>
#include <atomic>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace covey {

/// A user's position among the counters. The default is a client without one.
enum class user_number : uint8_t {};

/// The users that have counters of their own. Thread-safe.
class counted_users {
public:
  /// Later users share the name `others`.
  static constexpr size_t max_named = 100;
  static constexpr size_t capacity = max_named + 2;
  static constexpr const char* others = "(others)";

  /// Takes a lock, so a port calls it only when a connection's user changes.
  user_number number_of(std::string_view user);
  /// Printable text, by number. The first name is empty.
  std::vector<std::string> names();

private:
  guarded<std::vector<std::string>> names_{std::vector<std::string>(1)};
};

/// One worker's part of the accounts. Only that worker's thread may count and
/// sample.
class alignas(64) request_meter {
public:
  explicit request_meter(counted_users& all) : users(all) {}

  /// Counts a request that has ended. Unless the result is 0, the caller must
  /// pass it to `sample` as the weight. `now_us` is monotonic.
  double count(user_number user, const core::request_cost& x, uint64_t now_us) {
    auto& own = counters_[static_cast<size_t>(user)];
    add(own.requests, 1);
    add(own.execution_ns, x.execution_ns);
    add(own.waiting_us, x.waiting_ns / 1000);
    if (x.has_failed)
      add(own.errors, 1);
    return sampler_.weigh(x.execution_ns, now_us);
  }
  void sample(const core::request_labels& labels,
              const core::accessed_keys& keys, const core::request_cost& cost,
              double weight);

  // Any thread may call these two.
  void add_totals(user_number user, core::request_totals& out) const;
  /// Moves the samples to the end of `out`.
  void take_samples(std::string& out);

  counted_users& users;

private:
  struct user_counters {
    std::atomic<uint64_t> requests{0};
    std::atomic<uint64_t> errors{0};
    std::atomic<uint64_t> execution_ns{0};
    std::atomic<uint64_t> waiting_us{0};
  };

  /// Cheaper than an atomic addition, and correct with a single writer.
  static void add(std::atomic<uint64_t>& x, uint64_t n) {
    x.store(x.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }

  core::request_sampler sampler_;
  std::array<user_counters, counted_users::capacity> counters_;
  guarded<std::string> samples_;
};

/// By the names of `counted_users`.
using user_totals = std::map<std::string, core::request_totals>;

/// Of the whole node. Thread-safe.
class request_accounts {
public:
  explicit request_accounts(uint32_t workers) {
    for (uint32_t i = 0; i < workers; ++i)
      meters_.emplace_back(users_);
  }

  request_meter& of_worker(uint32_t index) {
    return meters_[index];
  }
  /// Since the node's start.
  user_totals by_user();
  /// Those of all workers since the last call.
  std::string take_samples();

  /// The surveyor derives them from the samples, for the node's status.
  guarded<std::vector<core::hot_key>> hot_keys;

private:
  counted_users users_;
  std::deque<request_meter> meters_;
};

} // namespace covey
