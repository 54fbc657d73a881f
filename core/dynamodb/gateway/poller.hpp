// Finds the work that no request is waiting for.

#pragma once

#include "covey/core/dynamodb/gateway/job_runner.hpp"
#include "covey/core/dynamodb/gateway/stream_trimmer.hpp"

#include <set>

namespace covey::core::dynamodb {

/// What the last poll of a partition has found.
struct work_backlog {
  uint64_t delivery_lag_ms = 0;
  uint64_t expiry_lag_ms = 0;
  uint64_t tables_with_jobs = 0;
  /// A disk is full.
  bool lacks_room = false;
};

/// Asks the partitions for expired items, and for the deliveries and jobs that
/// a failed node has left. Every node polls, so the work needs no owner.
class poller {
public:
  poller(store& data, catalog& tables, courier& deliveries, job_runner& jobs,
         stream_trimmer& streams)
    : data_(data), tables_(tables), deliveries_(deliveries), jobs_(jobs),
      streams_(streams) {}

  /// Polls some partitions now, and again after each pause.
  void run();

  /// Of all partitions.
  const work_backlog& backlog() const {
    return total_;
  }
  uint64_t expired_items() const {
    return expired_items_;
  }
  uint64_t failures() const {
    return failures_;
  }

private:
  /// The expired items of one table in one partition.
  struct expiry {
    /// The partition's first key, and the table.
    std::pair<std::string, uint32_t> id;
    std::string key;
    /// Null until it has been loaded.
    table_ptr table{};
  };

  /// Also forgets the partitions that no longer exist.
  void sum_backlogs(const std::vector<std::string>& starts);
  void poll(const std::string& start);
  work_backlog start_work(const std::string& start, byte_reader reply);
  void start_deliveries(const std::string& key);
  void queue_expiry(const expiry& x, uint64_t overdue_ms);
  void load_and_expire(const expiry& x, const work_queue::turn_end& end_turn);
  void expire(const expiry& x, const work_queue::turn_end& end_turn);
  void flush_expired(const expiry& x, bool has_more);

  store& data_;
  catalog& tables_;
  courier& deliveries_;
  job_runner& jobs_;
  stream_trimmer& streams_;
  size_t next_partition_ = 0;
  /// The first keys of the partitions that have not replied yet.
  std::set<std::string> polled_;
  /// By the partition's first key.
  std::map<std::string, work_backlog> backlogs_;
  work_backlog total_;
  /// The IDs of the expiries that are waiting or running.
  std::set<std::pair<std::string, uint32_t>> expiring_;
  work_queue expiries_;
  uint64_t expired_items_ = 0;
  uint64_t failures_ = 0;
};

} // namespace covey::core::dynamodb
