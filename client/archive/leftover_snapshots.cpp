#include "covey/client/archive/leftover_snapshots.hpp"

#include "covey/client/common/retries.hpp"

#include <algorithm>
#include <sstream>

namespace covey::client {

void leftover_snapshots::add(uint64_t id) {
  std::lock_guard<std::mutex> guard{mutex_};
  ids_.insert(id);
}

void leftover_snapshots::recall() {
  std::istringstream in{context_.location.read_text(note_)};
  std::lock_guard<std::mutex> guard{mutex_};
  for (uint64_t id = 0; in >> id;)
    ids_.insert(id);
}

void leftover_snapshots::save(std::set<uint64_t> in_use) {
  std::lock_guard<std::mutex> guard{mutex_};
  in_use.erase(0);
  in_use.insert(ids_.begin(), ids_.end());
  if (std::includes(saved_.begin(), saved_.end(), in_use.begin(), in_use.end()))
    return;
  std::string text;
  for (auto id : in_use)
    text += std::to_string(id) + '\n';
  context_.check_location();
  context_.location.write_text(note_, text);
  saved_ = std::move(in_use);
}

result leftover_snapshots::release(const request_options& how,
                                   const wire::KeyspaceStatus& keyspace,
                                   effort wanted) {
  std::lock_guard<std::mutex> guard{mutex_};
  while (!ids_.empty()) {
    partition_snapshots snapshot{context_.kv, how, keyspace, *ids_.begin()};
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
