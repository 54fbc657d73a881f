// The order in which the large operations of a node get memory.

#pragma once

#include "covey/actors/node/guarded.hpp"

#include <cstddef>
#include <list>
#include <memory>

namespace covey {

/// First come, first served, for the leaders of all workers. Thread-safe.
class operation_queue {
public:
  /// An operation keeps its place while it waits, runs and holds its result.
  class place {
  public:
    /// The first `max_running` places of the queue are admitted.
    place(std::shared_ptr<operation_queue> queue, size_t max_running);
    ~place();
    place(const place&) = delete;
    place& operator=(const place&) = delete;

    /// Once true, it stays true.
    bool is_admitted() const;

  private:
    std::shared_ptr<operation_queue> queue_;
    size_t max_running_;
  };

private:
  /// A leader has at most one waiting place.
  guarded<std::list<const place*>> places_;
};

} // namespace covey
