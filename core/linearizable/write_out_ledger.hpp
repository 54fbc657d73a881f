// How much of each replica's log is in the memtables, and how much in the
// table.

#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace covey::core {

/// The log on disk is the commit log of the memtables. An entry may be deleted
/// only after the table has its effects and the stored state says so. Replicas
/// are named by their space.
class write_out_ledger {
public:
  struct log_range {
    uint32_t space = 0;
    uint64_t first = 0;
    uint64_t last = 0;
  };

  /// The table has the effects of all entries up to `written`.
  void reset(uint32_t space, uint64_t written);
  void remove(uint32_t space) {
    logs_.erase(space);
  }
  /// The memtable has the entries up to `index`.
  void applied(uint32_t space, uint64_t index);
  /// Raft needs no entry up to `index`.
  void released(uint32_t space, uint64_t index);

  uint64_t written(uint32_t space) const {
    return logs_.at(space).written;
  }
  /// `take_trimmable` has returned the entries up to this index.
  uint64_t trimmed(uint32_t space) const {
    return logs_.at(space).trimmed;
  }
  /// Whether anything was applied since the last `freeze`.
  bool has_news() const {
    return has_news_;
  }
  void freeze();
  /// The table has what was frozen. Returns the spaces whose `written` has
  /// risen. The caller must store that before it calls `take_trimmable`.
  std::vector<uint32_t> finish_write_out();
  /// Entries that may be deleted. They are not returned again.
  std::vector<log_range> take_trimmable();
  /// Sorted.
  std::vector<uint32_t> spaces() const;

private:
  struct positions {
    uint64_t applied = 0;
    uint64_t frozen = 0;
    uint64_t written = 0;
    uint64_t released = 0;
    uint64_t trimmed = 0;
  };

  std::map<uint32_t, positions> logs_;
  bool has_news_ = false;
};

} // namespace covey::core
