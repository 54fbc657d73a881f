// Copies a part of a keyspace from the cluster to a backup.

#pragma once

#include "covey/client.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/record_scan.hpp"

#include <atomic>
#include <chrono>
#include <mutex>
#include <string>

namespace covey::client {

/// How much may be read a second, by all who share it.
class shared_rate {
public:
  explicit shared_rate(uint64_t bytes_per_s) : bytes_per_s_(bytes_per_s) {}

  /// Sleeps until this many bytes more are due.
  void spend(uint64_t bytes);

private:
  using clock = std::chrono::steady_clock;

  uint64_t bytes_per_s_;
  std::mutex mutex_;
  clock::time_point due_ = clock::now();
};

/// What all parts of a backup share.
struct backup_progress {
  explicit backup_progress(uint64_t bytes_per_s) : rate(bytes_per_s) {}

  shared_rate rate;
  std::atomic<uint64_t> keys{0};
  std::atomic<uint64_t> slots{0};
  /// Somebody has failed, or the user wants no more.
  std::atomic<bool> stopped{false};
};

struct part_outcome {
  backup_part file;
  /// Keys that the part has now.
  uint64_t keys = 0;
  /// Empty, or one line that says what went wrong, with its code.
  std::string why;
  errc code = errc::none;
};

/// Writes to `path` how the slots of `from` differ from `before`, which may be
/// of no backup at all.
part_outcome copy_part(client& kv, const record_scan::source& from,
                       chain_reader before, const std::string& path,
                       backup_progress& progress);

} // namespace covey::client
