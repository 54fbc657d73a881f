// Notices a file that was deleted from under the running engine. Nothing fails
// then, because the file is open, but what is written to it is not durable.

#pragma once

#include "covey/storage/wiredtiger/options.hpp"

#include <wiredtiger.h>

#include <chrono>
#include <set>
#include <string>

namespace covey::storage {

class wiredtiger_file_watch {
public:
  using clock = std::chrono::steady_clock;

  /// Looks every few seconds, and reports to `options.failures`.
  void step(WT_SESSION* session, const wiredtiger_options& options,
            clock::time_point now);

private:
  clock::time_point next_look_;
  /// Files outside WiredTiger's metadata that this store has had.
  std::set<std::string> fixed_;
  /// At the last look. A file that is being dropped can be missing once.
  std::set<std::string> missing_;
};

} // namespace covey::storage
