#include "covey/actors/coordinator/path_context.hpp"

namespace covey {

bool path_context::may_repeat(const pending_request& r,
                              const client_op& write) const {
  return !r.keyspace->is_mergeable() || write.is<client_restore>()
         || is_planted(config.planted, planted_bug::retry_increment);
}

} // namespace covey
