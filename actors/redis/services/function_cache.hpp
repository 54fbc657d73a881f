// One worker's copies of the function libraries of its keyspaces
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/redis/base/function_index.hpp"
#include "covey/actors/redis/base/redis_client.hpp"
#include "covey/actors/redis/base/redis_host.hpp"
#include "covey/core/redis/command_catalog.hpp"

namespace covey::redis {

/// A copy is *current* for a short lease from the start of its read. A change
/// is acknowledged only once every node has ended its leases, or they have run
/// out, so a current copy never lacks an acknowledged change.
class function_cache {
public:
  struct copy {
    std::shared_ptr<const function_index> index
      = std::make_shared<function_index>();
    /// As `function_store::version_of`.
    std::string version;
    /// Of the last read, or nil.
    core::reply error;
  };

  function_cache(redis_host& host, const core::command_catalog& commands)
    : host_(host), commands_(commands) {}

  /// Runs `function_store::read_command` or `write_command`.
  void call_store(uint32_t keyspace, std::vector<std::string> line,
                  reply_to done);
  /// Also renews a lease that is about to end.
  bool is_current(uint32_t keyspace);
  /// Calls `done` after a read that starts now or later.
  void read(uint32_t keyspace, std::function<void()> done);
  /// These two results are valid until a read ends.
  const copy& copy_of(uint32_t keyspace) {
    return entries_[keyspace];
  }
  /// Null if the copy lacks the function.
  const function_index::callable* find(uint32_t keyspace,
                                       std::string_view name);

  /// Also makes the calls that have been resolved so far *old*.
  void end_leases();
  /// A call holds the result until it ends, unless its leader will check that
  /// it runs the current version.
  std::shared_ptr<const void> begin_call() const {
    return calls_;
  }
  bool has_old_calls();
  /// Calls `f` at the next `tick`.
  void after_tick(std::function<void()> f) {
    after_tick_.push_back(std::move(f));
  }
  void tick();
  /// Counts the calls of `end_leases`.
  uint64_t generation() const {
    return generation_;
  }
  /// Call it periodically.
  void forget_unused();

private:
  struct entry : copy {
    uint64_t lease_end_us = 0;
    uint64_t read_us = 0;
    bool is_reading = false;
    /// For the read after the one in progress.
    std::vector<std::function<void()>> waiting;
  };

  void start_read(uint32_t keyspace);
  static void adopt(entry& x, const core::reply& result);

  redis_host& host_;
  const core::command_catalog& commands_;
  std::unordered_map<uint32_t, entry> entries_;
  uint64_t generation_ = 0;
  std::shared_ptr<const void> calls_ = std::make_shared<char>();
  std::vector<std::weak_ptr<const void>> old_calls_;
  std::vector<std::function<void()>> after_tick_;
};

/// A change waits about this long if a member does not respond.
uint64_t function_lease_us(const redis_host& host);

/// The keyspaces in which FCALL looks for a function: the selected one, and
/// then that of database 0 if the client may read it.
std::vector<uint32_t> function_keyspaces(const redis_host& host,
                                         const redis_client& client);

} // namespace covey::redis
