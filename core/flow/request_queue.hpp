// Admission of requests whose clients expect to wait rather than be refused.

#pragma once

#include "covey/core/base/linked_queue.hpp"
#include "covey/core/flow/answer_forecast.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <unordered_map>

namespace covey::core {

/// Admits requests within a window of requests and bytes. Requests for one key
/// form a lane, which gets a limited share of the window so that a hot key
/// cannot starve the others. Keyspaces take turns, each first in, first out.
/// One that has little in flight may exceed the window, so that a stalled
/// keyspace cannot starve it. The caller bounds the number of requests it adds.
class request_queue {
  struct keyspace_state;

public:
  /// A lane may get up to an eighth less while another one is hot.
  static constexpr size_t max_per_lane = 128;

  /// One request may always be in flight, whatever its size.
  struct window {
    size_t requests = 0;
    uint64_t bytes = 0;
  };

  /// The caller keeps it in place from `add` to `remove`.
  struct request {
    request* next = nullptr;
    uint64_t lane = 0;
    std::optional<uint64_t> bytes;
    keyspace_state* keyspace = nullptr;
    uint32_t refusals = 0;
    /// It counts in its lane instead of the lane's bucket.
    bool is_in_lane = false;
  };

  /// `lane` is a hash. `bytes` is empty for a read, which is assumed to
  /// resemble recent reads.
  void add(request& x, uint32_t keyspace, uint64_t lane,
           std::optional<uint64_t> bytes);
  /// A request to send now, or null. It is in flight until `retry` or `remove`.
  request* next(const window& room, uint64_t now_ms);
  /// Schedules a refused request again after a backoff, whose jitter depends on
  /// `seed`. Returns false, and does nothing, if that would be after
  /// `deadline_ms`.
  bool retry(request& x, uint64_t seed, uint64_t now_ms, uint64_t deadline_ms);
  /// The request must be in flight.
  void remove(request& x);
  void observe_read(uint64_t bytes) {
    average_.observed(bytes);
  }
  bool has_retries() const {
    return !retries_.empty();
  }

private:
  /// Most lanes have few requests. They only count in a bucket of their hash,
  /// and get an entry in `lanes_` once that is full.
  static constexpr size_t max_per_bucket = max_per_lane / 8;

  struct lane_state {
    /// Ready, in flight, or waiting for a retry.
    size_t active = 0;
    linked_queue<request> waiting;
  };

  /// What a set of requests takes of the window.
  struct usage {
    size_t requests = 0;
    size_t reads = 0;
    uint64_t bytes = 0;

    void add(const request& x);
    void remove(const request& x);
  };

  /// Exists while the keyspace has requests, and until another one is added.
  struct keyspace_state {
    uint32_t id = 0;
    size_t requests = 0;
    usage in_flight{};
    linked_queue<request> ready{};
  };

  keyspace_state& state_of(uint32_t keyspace);
  bool is_within(const usage& x, const window& room) const;
  bool may_use_reserve(const keyspace_state& x, const window& room) const;
  uint8_t& bucket_of(const request& x) {
    return buckets_[x.lane % buckets_.size()];
  }
  void leave_window(const request& x);

  std::array<uint8_t, 1024> buckets_{};
  std::unordered_map<uint64_t, lane_state> lanes_;
  /// In the order of their turns.
  std::list<keyspace_state> keyspaces_;
  /// By the time they are due.
  std::multimap<uint64_t, request*> retries_;
  usage in_flight_;
  answer_average average_;
};

} // namespace covey::core
