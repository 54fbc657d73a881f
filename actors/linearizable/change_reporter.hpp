// Reports the changes of one leader's keys once they are committed.

#pragma once

#include "covey/actors/node/clients/change_queue.hpp"

#include <memory>

namespace covey {

/// Lasts for one term. A leader cannot report the entries that commit after its
/// term, so both the start and the end of a term count as an unknown change.
/// The end counts as a loss if such entries may exist.
class change_reporter {
public:
  change_reporter(std::shared_ptr<change_queue> to, uint32_t keyspace);
  ~change_reporter();
  change_reporter(const change_reporter&) = delete;
  change_reporter& operator=(const change_reporter&) = delete;

  bool is_wanted() const {
    return to_->is_wanted;
  }
  void proposed(uint64_t index, std::vector<std::string> changes);
  void applied(uint64_t index);

private:
  std::shared_ptr<change_queue> to_;
  uint32_t keyspace_;
  std::deque<std::pair<uint64_t, std::vector<std::string>>> uncommitted_;
};

} // namespace covey
