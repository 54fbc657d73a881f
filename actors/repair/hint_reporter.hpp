// Tells other members which slots this node's old hints belong to.

#pragma once

#include "covey/actors/node/node_context.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace covey {

/// Gossip carries only the age of a node's oldest hint. One hint for a member
/// that is down would therefore stop purging in every slot that this node can
/// carry. While a hint is that old, a core::hint_report goes to all members.
class hint_reporter {
public:
  using sender = std::function<void(core::member_index, const std::string&)>;

  /// Sends an encoded report to the next few members, if one is due. The
  /// recipients include this node. `margin_ms` is the purge margin.
  void tick(const node_context& node, size_t members, uint64_t margin_ms,
            const sender& send);

private:
  /// Empty between rounds.
  std::string report_;
  size_t next_member_ = 0;
  uint64_t due_ms_ = 0;
};

} // namespace covey
