// Runs the jobs that follow changes of tables.

#pragma once

#include "covey/core/dynamodb/gateway/courier.hpp"

namespace covey::core::dynamodb {

/// Works in slices, and renews the table's lease before each. Every slice may
/// be repeated, so any node can continue after another has failed.
class job_runner {
public:
  job_runner(store& data, catalog& tables, courier& deliveries)
    : data_(data), tables_(tables), deliveries_(deliveries),
      holder_(data.random() | 1) {}

  /// Works until the table has no job left, another node has the lease, or a
  /// call fails. Then calls `done`, unless that is null.
  void run(uint32_t table, std::function<void()> done = {});
  /// Makes every partition of the table forget the schemas that it has.
  void publish(uint32_t table, std::function<void()> done,
               failure_handler on_failure);

  uint64_t failures() const {
    return failures_;
  }

private:
  struct progress {
    table_ptr table{};
    /// With the cursor of the next slice.
    std::optional<table_job> job{};
    /// The job has begun with this schema.
    uint64_t version = 0;
    uint64_t saved_ms = 0;
    std::vector<std::function<void()>> waiters{};
  };

  void publish_from(uint32_t table, std::string key, std::function<void()> done,
                    failure_handler on_failure);
  void renew(uint32_t table);
  void run_slice(uint32_t table, const table_job& job);
  void backfill(uint32_t table, const table_job& job, std::string key);
  /// Waits for the deliveries of the items from `key` up to `end`.
  void flush_slice(const table_ptr& record, std::string key, std::string end);
  void close_shards(uint32_t table, const table_job& job);
  /// An empty `cursor` ends the job.
  void end_slice(uint32_t table, std::string cursor);
  void stop(uint32_t table);
  failure_handler stop_on_failure(uint32_t table);

  store& data_;
  catalog& tables_;
  courier& deliveries_;
  uint64_t holder_;
  std::map<uint32_t, progress> running_;
  uint64_t failures_ = 0;
};

} // namespace covey::core::dynamodb
