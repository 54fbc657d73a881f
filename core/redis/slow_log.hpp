// The most recent slow commands, for SLOWLOG.

#pragma once

#include "covey/core/cluster/access/permissions.hpp"
#include "covey/core/values/reply.hpp"

#include <list>

namespace covey::core {

class slow_log {
public:
  struct entry {
    uint64_t date_ms = 0;
    uint64_t duration_us = 0;
    /// From `summarize`.
    std::string summary;
    std::string client_address;
    std::string client_name;
    /// Only those who may read it see the arguments.
    std::string keyspace;
    /// Monotonic. Orders the entries of different workers.
    uint64_t ended_us = 0;
  };

  static constexpr int64_t length_limit = 10'000;
  /// Of an argument or a client's name.
  static constexpr size_t max_logged_bytes = 128;

  /// Keeps up to 32 arguments of up to 128 bytes, as Redis does.
  static void summarize(const std::vector<std::string>& line,
                        std::string& result);
  /// The command's name and its arguments, as far as `x` has them.
  static std::vector<std::string> line_of(const entry& x);

  bool is_slow(uint64_t duration_us) const {
    return threshold_us >= 0
           && duration_us >= static_cast<uint64_t>(threshold_us);
  }
  /// Reuses the memory of the entry that `x` displaces.
  void add(const entry& x);
  /// Moves the entries to a new log, for `merge`.
  slow_log take();
  /// Adds the entries of `logs`, in the order of their times. Entries that they
  /// have discarded use up IDs too.
  void merge(std::vector<slow_log> logs);
  /// The reply to SLOWLOG GET, newest first.
  reply newest(size_t count, const permissions& reader) const;
  /// Newest first.
  const std::list<entry>& entries() const {
    return entries_;
  }
  size_t size() const {
    return entries_.size();
  }
  void clear() {
    entries_.clear();
  }

  /// Negative: nothing is logged.
  int64_t threshold_us = 10'000;
  /// From 0 to `length_limit`; takes effect with the next entry.
  int64_t max_length = 128;

private:
  std::list<entry> entries_;
  int64_t next_id_ = 0;
};

} // namespace covey::core
