// The background work of sorted runs that crashes interrupt, and the process
// that runs it.

#pragma once

#include "covey/storage/store/data_directory.hpp"

#include <optional>
#include <string>
#include <vector>

namespace covey::storage::crash {

/// One run of a writer, from opening the store to closing it.
struct phase {
  uint64_t memtable_kb = 0;
  /// It writes at least so many rows, and until the statistic has the value.
  uint64_t commits = 0;
  std::string statistic;
  uint64_t value = 0;
  /// It also writes until an erasure has ended.
  bool erases = false;
  /// Afterwards the store gets the file IDs of an old one.
  bool ages = false;
};

struct scenario {
  std::string name;
  /// Makes the store that every round starts with.
  phase preparation;
  /// If not empty, the preparation ends with a crash at this point.
  std::string preparation_crash;
  phase work;
  /// Crash points without their numbers. The work must pass each of them.
  std::vector<std::string> steps;
};

std::optional<scenario> find_scenario(const std::string& name);

directory_options options_of(const phase& x, const std::string& directory);

/// Continues the workload of shard 0, and writes the sequence of the last
/// acknowledged commit to `out` after each batch. Returns the exit code.
int run_phase(const phase& x, const std::string& directory, int out);

} // namespace covey::storage::crash
