// Builds update commands, so that coordinators need not know their encoding.

#pragma once

#include "covey/core/leaderless/caspaxos/update_command.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <optional>
#include <string_view>

namespace covey::core {

/// The command in a client's payload; nothing if the payload is malformed.
std::optional<update_command> decode_mutation(std::string_view payload);

/// The command that repeats a contested put or delete in a round.
update_command repeat_write(const sibling& written);

} // namespace covey::core
