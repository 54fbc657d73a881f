// Operations that wait for their records to be read from disk.

#pragma once

#include "covey/actors/storage/disk_reader.hpp"
#include "covey/actors/storage/wait_ledger.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey {

/// Parks an operation whose record is not in memory, and all later operations
/// on the same key, until a disk reader has fetched the record. Each reader has
/// at most one batch of keys at a time.
class parked_requests {
public:
  static constexpr size_t max_batch_keys = 64;

  struct fetch {
    size_t reader = 0;
    keys_query query;
  };

  /// Without readers, nothing is parked.
  parked_requests(const shard_context& context, storage::session& session,
                  size_t readers);

  /// False if the operation may run now; `at.is_absent` is then up to date.
  /// Otherwise takes or rejects the operation. The caller must first have run
  /// the requests from `release`. Not for scans. `record` receives the record
  /// if that is in memory, valid until the session's next call.
  bool park(located_op& at, answer_groups& ready,
            std::string_view* record = nullptr);
  /// The next batch for an idle reader.
  std::optional<fetch> next_fetch();
  /// The reader has read the first `count` keys of its batch.
  void fetched(size_t reader, size_t count);
  bool has_fetched() const {
    return !fetched_.empty();
  }
  /// The requests whose records have been fetched, in order for each key.
  std::vector<shard_request> release(answer_groups& ready);

  /// Whether a write to the scan's slots was parked before the scan arrived,
  /// and has not been released yet.
  bool delays(const waiting_request& scan) const;
  /// Rejects the requests that can no longer run.
  void prune(answer_groups& ready);
  /// Rejects all requests.
  void close(answer_groups& ready) {
    ledger_.close();
    prune(ready);
  }

private:
  struct parked_key {
    std::string key;
    std::vector<waiting_request> requests;
  };

  void add(const located_op& at, answer_groups& ready);

  const shard_context& context_;
  storage::session& session_;
  wait_ledger ledger_;
  /// By the hash of the storage key. Keys that collide share an entry, which
  /// preserves their order and costs one read on the shard's thread.
  std::unordered_map<uint64_t, parked_key> keys_;
  /// Hashes of the keys that no reader has been given, oldest first.
  std::deque<uint64_t> unsent_;
  /// By reader; empty if it is idle.
  std::vector<std::vector<uint64_t>> batches_;
  /// About how many keys a reader gets through in one turn.
  size_t keys_per_turn_ = 1;
  std::vector<waiting_request> fetched_;
};

} // namespace covey
