// What each keyspace would lose with its cluster, for covey status.

#pragma once

#include "covey/messages/client.pb.h"

#include <nlohmann/json.hpp>
#include <string>

namespace covey::client {

/// One line for each keyspace that can be backed up. On a standby, the loss is
/// that of a promotion to the applied points.
std::string possible_loss_text(const wire::StatusReply& status);
/// [{"keyspace", "saved_up_to", "could_lose_s"}]. Both values are null if no
/// backup of the keyspace is recorded.
nlohmann::ordered_json possible_loss_json(const wire::StatusReply& status);

} // namespace covey::client
