// Checks that the members use TLS, before access control is enabled.

#pragma once

#include "covey/client/common/common_arguments.hpp"
#include "covey/client/common/report.hpp"

namespace covey::client {

/// Access control would cut off a member that connects in plaintext.
failure check_members_use_tls(const common_arguments& opts, client& kv);

} // namespace covey::client
