// Writes many small keys of a linearizable keyspace with one request.

#pragma once

#include "covey/client.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace covey::client {

/// The keys of one partition share a request, a request ID and a stored result.
/// A request that is refused does not tell which key is to blame, so the caller
/// then writes its keys one by one. That also serves a node of an earlier
/// release, and a partition that has just been split.
class bulk_writer {
public:
  /// Called on the client's thread. Without a result, nothing was written.
  using callback = std::function<void(const result*)>;

  struct entry {
    std::string_view key;
    /// Packed.
    std::string_view value;
    /// Milliseconds since 1970, or 0.
    uint64_t expires_at_ms = 0;
    /// As a restore: an existing key stays, and no default TTL applies.
    bool is_restored = false;
  };

  /// At most `max_keys` wait for their request. One thread uses this object,
  /// which must outlive its requests.
  bulk_writer(client& kv, request_options how, size_t max_keys)
    : kv_(kv), how_(std::move(how)), max_keys_(max_keys) {}

  /// Returns false, and drops `done`, if the key needs a request of its own.
  bool add(const entry& x, callback done);
  /// Sends the keys that wait.
  void flush();
  /// Whether a key has waited for long enough.
  bool is_due() const;

private:
  using clock = std::chrono::steady_clock;

  struct request {
    transaction body;
    std::vector<callback> callbacks;
  };

  /// Whether the partitions are known, and no refusal was recent.
  bool is_ready();
  uint32_t partition_of(std::string_view key) const;

  client& kv_;
  request_options how_;
  size_t max_keys_;
  /// Empty unless it is linearizable.
  std::optional<wire::KeyspaceStatus> keyspace_;
  /// Keys that go alone before the partitions are looked up. A few keys are not
  /// worth the lookup, and the number doubles with each refusal in a row.
  size_t single_keys_ = 16;
  size_t pause_ = 16;
  std::atomic<bool> was_refused_{false};
  std::atomic<bool> has_succeeded_{false};
  std::map<uint32_t, request> open_;
  size_t open_keys_ = 0;
  size_t open_bytes_ = 0;
  clock::time_point opened_;
};

} // namespace covey::client
