// The disk jobs of all threads of a node, timed so that a sick disk is noticed.

#pragma once

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/guarded.hpp"
#include "covey/core/cluster/gossip/delay_meters.hpp"

namespace covey {

/// Times are on the actor system's clock.
using shared_job_meter = guarded<core::job_meter>;

/// A job lasts as long as this object. The job must be one that a healthy disk
/// finishes quickly, whatever the load.
class timed_disk_job {
public:
  timed_disk_job(shared_job_meter& meter, const caf::actor_clock& clock)
    : meter_(meter), clock_(clock), began_ms_(clock_ms(clock)) {
    meter_.lock()->begin(began_ms_);
  }
  ~timed_disk_job() {
    auto now_ms = clock_ms(clock_);
    meter_.lock()->end(began_ms_, now_ms);
  }
  timed_disk_job(const timed_disk_job&) = delete;
  timed_disk_job& operator=(const timed_disk_job&) = delete;

private:
  shared_job_meter& meter_;
  const caf::actor_clock& clock_;
  uint64_t began_ms_;
};

} // namespace covey
