// The snapshots of one keyspace that the archiver has failed to release.

#pragma once

#include "covey/client/backup/partition_snapshots.hpp"

#include <mutex>
#include <set>

namespace covey::client {

/// A leader drops an idle snapshot only after minutes. Until then, the snapshot
/// delays splits and erasures, and counts towards the user's limit.
/// Thread-safe.
class leftover_snapshots {
public:
  enum class effort : uint8_t { one_attempt, with_retries };

  void add(uint64_t id);
  /// Stops at the first error, and keeps the remaining IDs for the next call.
  result release(client& kv, const request_options& how,
                 const wire::KeyspaceStatus& keyspace, effort wanted);

private:
  std::mutex mutex_;
  std::set<uint64_t> ids_;
};

} // namespace covey::client
