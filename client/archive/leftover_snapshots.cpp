#include "covey/client/archive/leftover_snapshots.hpp"

namespace covey::client {

void leftover_snapshots::add(uint64_t id) {
  std::lock_guard<std::mutex> guard{mutex_};
  ids_.insert(id);
}

result leftover_snapshots::release(client& kv, const request_options& how,
                                   const wire::KeyspaceStatus& keyspace) {
  std::lock_guard<std::mutex> guard{mutex_};
  while (!ids_.empty()) {
    partition_snapshots snapshot{kv, how, keyspace, *ids_.begin()};
    if (auto outcome = snapshot.release_all(); !outcome.ok())
      return outcome;
    ids_.erase(ids_.begin());
  }
  return {};
}

} // namespace covey::client
