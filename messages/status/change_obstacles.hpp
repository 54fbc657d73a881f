// Why a change of the members or of the replication does not finish, for
// `covey status` and the console.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

/// 0 if the status lacks it.
uint64_t statistic_named(const wire::StatusReply& s, std::string_view name);

/// Whether the node that sent the status has storage errors.
bool has_failing_storage(const wire::StatusReply& s);

/// Returns the status replies of those of the members that respond.
using member_asker = std::function<std::vector<wire::StatusReply>(
  const std::vector<wire::MemberStatus>&)>;

/// The reasons why the active change waits, each with what to do about it. Asks
/// the members that still have work to do.
std::vector<std::string> obstacles_to_change(const wire::StatusReply& s,
                                             const member_asker& ask);

} // namespace covey
