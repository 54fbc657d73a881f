// Asks nodes as a client does: for a process that has no node yet.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/messages/network/tls_context.hpp"
#include "covey/runtime/config/config.hpp"

#include <caf/fwd.hpp>

#include <vector>

namespace covey::runtime {

/// Blocks until it has an answer, some seconds at most; whoever gives none is
/// `unavailable`, and the text says why. Its actors stay as long as the
/// process, since CAF 0.17 can hang while it ends them: start the process anew
/// before it becomes a node.
class inquiry {
public:
  explicit inquiry(const node_config& config);

  /// All at once; the replies are in the order of `nodes`.
  std::vector<wire::StatusReply>
  status(const std::vector<node_address>& nodes) const;
  wire::MemberReply change(const node_address& node,
                           const wire::MemberRequest& request) const;

  /// For other actors of a process that has no node yet.
  caf::actor_system& system() const;
  /// Null without TLS.
  network::tls_context_ptr tls() const;

private:
  struct impl;
  impl* impl_;
};

} // namespace covey::runtime
