// The DynamoDB API of one worker (docs/internals/design/dynamodb.md).

#pragma once

#include "covey/core/dynamodb/gateway/api_request.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"

#include <memory>

namespace covey::core::dynamodb {

inline constexpr size_t max_request_bytes = 16 << 20;

/// Counts since the service began.
struct background_counters {
  uint64_t deliveries = 0;
  uint64_t expired_items = 0;
  uint64_t trimmed_records = 0;
  uint64_t failures = 0;
};

/// How long the oldest unfinished work of each kind has been due.
struct background_lag {
  uint64_t delivery_ms = 0;
  uint64_t expiry_ms = 0;
  uint64_t trim_ms = 0;
  /// Jobs have no due time.
  uint64_t tables_with_jobs = 0;
};

class table_quotas;

class service {
public:
  /// `data` outlives the service, and calls nothing back after its end.
  /// `quotas` also outlives it, or is null if tables have none.
  explicit service(store& data, table_quotas* quotas = nullptr);
  ~service();
  service(const service&) = delete;
  service& operator=(const service&) = delete;

  /// Calls `done` once, possibly at once.
  void handle(const api_request& request, std::shared_ptr<const caller> who,
              response_handler done);
  /// Looks for unfinished index entries, expired items, jobs and streams to
  /// trim from now on. One worker of each node calls it.
  void start_polling();
  background_counters counters() const;
  background_lag lag() const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace covey::core::dynamodb
