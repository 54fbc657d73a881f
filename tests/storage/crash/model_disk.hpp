// A directory whose power can be cut; see disk_model.h.

#pragma once

#include "covey/tests/storage/temporary_directory.hpp"

#include <cstdint>
#include <random>
#include <string>

namespace covey::storage::crash {

/// The two halves of the disk model.
struct model_programs {
  /// Built from disk_model.c.
  std::string library;
  /// tests/harness/disk_model.py.
  std::string script;
};

/// Failures throw.
class model_disk {
public:
  /// Takes its seed from COVEY_SEED or chooses one, and prints it.
  explicit model_disk(model_programs programs);

  /// A path on the disk.
  std::string operator/(const std::string& name) const;

  /// For the other choices of the test, so that one seed repeats them all.
  uint64_t random();

  /// Makes the present contents durable, and cancels the next two calls.
  void reset() const;

  /// The next process dies before its `count`-th call on the disk.
  void kill_at(uint64_t count) const;

  /// Until the next cut, which then loses everything that was not synced.
  void ignore_syncs() const;

  /// Puts the next program that this process executes on the disk.
  void preload() const;

  /// Leaves what a power loss could, and resets the disk. The program must have
  /// ended. Returns the number of sectors and names that were not synced.
  uint64_t cut_power();

private:
  void write_control(const char* name, const std::string& text) const;

  model_programs programs_;
  test::temporary_directory place_;
  std::string root_;
  std::mt19937_64 random_;
};

} // namespace covey::storage::crash
