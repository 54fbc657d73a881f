// Whether a peer is of this cluster: looked at before anything it says is
// believed.

#pragma once

#include "covey/actors/node/node_context.hpp"

#include <string>

namespace covey {

/// Which of two nodes called the other.
enum class dialling_side : uint8_t { peer, self };

/// Why the peer that tells this history, and this hash of what it is configured
/// with, is not to be believed, and whose configuration to look at; empty if it
/// is of this cluster.
std::string why_no_kin(const node_context& node, const std::string& history,
                       uint64_t configured_hash, dialling_side who);

} // namespace covey
