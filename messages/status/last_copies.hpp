// Whether a cluster can do without the data of one member.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <string>
#include <vector>

namespace covey {

enum class copy_state : uint8_t {
  /// It serves some data, or may again: all other members must be sound.
  failing,
  /// It cannot be opened: a majority of the members must be sound, and so must
  /// one replica of every quorum.
  damaged,
};

/// Why `member` may have the last copy of some data, or be needed for a
/// majority; empty if it can be rebuilt from the others. `others` are the
/// status replies of the other members that responded, at least one.
std::string why_copy_is_needed(const std::string& member, copy_state state,
                               const std::vector<wire::StatusReply>& others);

} // namespace covey
