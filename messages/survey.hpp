// Messages to and from the surveyor. Never sent over the wire.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/messages/peer.pb.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace covey {

/// DO NOT REORDER: the numbers travel.
enum class severity : uint8_t { notice, warning, critical };

/// The whole cluster at one moment. Nothing in it is redacted.
struct cluster_survey {
  /// Of this node.
  wire::StatusReply status;
  /// By MemberStatus.id, of the members that have responded, including this
  /// one.
  std::map<std::string, wire::MemberReport> reports;
  wire::BackupRecord last_backup;
};

using survey_ptr = std::shared_ptr<const cluster_survey>;

/// Newest first.
struct slow_command_list {
  std::vector<wire::MemberReport::SlowCommand> commands;
};

} // namespace covey
