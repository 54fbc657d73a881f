// Keeps the file ORIGIN up to date over the life of a process.

#pragma once

#include "covey/storage/origin_file.hpp"

#include <cstdint>
#include <mutex>
#include <string>

namespace covey::runtime {

/// Records whether the data directory is a copy that the other members have not
/// confirmed yet. A failed write is logged and does not stop the node.
class origin_keeper {
public:
  /// Examines `directory`, whose store must not be open or rewritten yet.
  explicit origin_keeper(std::string directory);

  /// The time from which the store should take its next boot generation. A copy
  /// skips some seconds. It could otherwise repeat a boot generation of its
  /// original, which the members would then take for the copy's own.
  uint64_t time_for_run(uint64_t now_s) const;

  /// Records the start of a process that has opened the store, with its boot
  /// generation and the commits on disk.
  void start(uint64_t run, uint64_t commits);
  storage::origin current();
  /// Records that the directory needs no confirmation, because it has one or is
  /// being repaired. Any thread may call it.
  void accept();
  /// Records a clean stop. The process must acknowledge nothing after this.
  void stop();

private:
  void write() const;

  std::string directory_;
  std::mutex mutex_;
  storage::origin state_;
};

} // namespace covey::runtime
