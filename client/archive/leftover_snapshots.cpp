#include "covey/client/archive/leftover_snapshots.hpp"

#include "covey/client/common/retries.hpp"

namespace covey::client {

void leftover_snapshots::add(uint64_t id) {
  std::lock_guard<std::mutex> guard{mutex_};
  ids_.insert(id);
}

result leftover_snapshots::release(client& kv, const request_options& how,
                                   const wire::KeyspaceStatus& keyspace,
                                   effort wanted) {
  std::lock_guard<std::mutex> guard{mutex_};
  while (!ids_.empty()) {
    partition_snapshots snapshot{kv, how, keyspace, *ids_.begin()};
    // A retry skips the partitions that have acknowledged the release.
    auto attempt = [&snapshot] {
      return snapshot.release_all();
    };
    auto outcome
      = wanted == effort::with_retries ? with_retries(attempt) : attempt();
    if (!outcome.ok()) {
      outcome.text
        = "cannot release an earlier snapshot: "
          + (outcome.text.empty() ? to_string(outcome.code) : outcome.text);
      return outcome;
    }
    ids_.erase(ids_.begin());
  }
  return {};
}

} // namespace covey::client
