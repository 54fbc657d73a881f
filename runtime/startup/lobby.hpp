// The native port of a node that has no data and waits for a cluster.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/messages/network/publication.hpp"
#include "covey/runtime/config/config.hpp"

#include <memory>
#include <string>

namespace covey::runtime {

/// Confirms to other nodes that this one is empty, and turns clients away.
class lobby {
public:
  explicit lobby(const node_config& config);
  ~lobby();

  /// Listens, unless it does already; false if it cannot. Status requests get
  /// `self` and `founding_hash`, and clients get `reason`.
  bool open(const core::member& self, uint64_t founding_hash,
            const std::string& reason);
  /// Once this has returned, no confirmation is given, not even on connections
  /// that are still open.
  void close();

private:
  struct shared_reply;

  const node_config& config_;
  std::shared_ptr<shared_reply> reply_;
  supervisor_actor portal_;
  std::unique_ptr<network::publication> published_;
};

} // namespace covey::runtime
