// CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO.

#pragma once

#include "covey/actors/redis/services/client_tracking.hpp"
#include "covey/actors/redis/session/redis_call.hpp"

namespace covey::redis {

void set_tracking(redis_call& call, client_tracking& tracking,
                  tracking_redirects& redirects);
core::reply set_caching(redis_call& call, client_tracking& tracking);
core::reply tracking_redirect(redis_call& call, client_tracking& tracking);
core::reply tracking_info(redis_call& call, client_tracking& tracking);

} // namespace covey::redis
