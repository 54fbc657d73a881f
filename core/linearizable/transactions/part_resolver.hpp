// Finishes the parts of transactions, with or without their gateway.

#pragma once

#include "covey/core/linearizable/transactions/step_channel.hpp"

#include <set>

namespace covey::core {

// Every step here may be repeated, and a failure is left to a later try. The
// shared pointer is kept until no step is in flight.

/// Commits or aborts one part.
void finish_part(step_channel& channel, uint32_t keyspace,
                 const part_header& part, bool commits,
                 std::shared_ptr<void> token);
/// Commits the other parts of a record, and deletes it once all have confirmed.
void commit_parts(step_channel& channel, uint32_t keyspace,
                  const part_header& record, std::shared_ptr<void> token);

/// Acts for the leaders of one node on the parts that they report as overdue.
class part_resolver {
public:
  /// `channel` outlives this object.
  explicit part_resolver(step_channel& channel) : channel_(channel) {}

  /// Does nothing while it still works on that part, or on too many.
  void resolve(uint32_t keyspace, const part_header& part);

private:
  step_channel& channel_;
  std::shared_ptr<std::set<part_id>> running_
    = std::make_shared<std::set<part_id>>();
};

} // namespace covey::core
