#include "covey/actors/node/kinship.hpp"

#include "covey/messages/epoch_frames.hpp"

namespace covey {

namespace {

bool has_decided_nothing(const core::epoch_history& x) {
  return !x.epochs.empty() && core::is_configured(x.epochs.back().id);
}

} // namespace

std::string why_no_kin(const node_context& node, const std::string& history,
                       uint64_t configured_hash, dialling_side who) {
  auto cluster = node.newest_view()->epoch().cluster;
  auto ours = node.cluster.history();
  auto theirs = history_of(history);
  // The list may have been corrected before one of them began with it.
  if (configured_hash != 0 && configured_hash == node.configured_hash
      && (has_decided_nothing(*ours) || has_decided_nothing(theirs)))
    return {};
  switch (core::compare(*ours, theirs)) {
    case core::kinship::stranger:
      node.cluster.stranger_seed = theirs.seed;
      // Whoever calls has the wrong address.
      return who == dialling_side::peer
               ? "the connecting node was founded with different members or "
                 "keyspaces, so it belongs to another cluster named "
                   + cluster
                   + " that lists this address as a member: compare the "
                     "configurations and correct that cluster's member list"
               : "the node at that address has different members or keyspaces, "
                 "so it belongs to another cluster named "
                   + cluster
                   + ": compare the configurations and correct the address on "
                     "this node, or use 'covey remove' if the member no longer "
                     "exists";
    case core::kinship::fork:
      return "split brain: the peer and this node committed different "
             "configurations for one epoch after an old data directory was "
             "restored; keep the nodes that the majority can reach, and rejoin "
             "the rest as new members (docs/how-to/recover.md)";
    default:
      return {};
  }
}

} // namespace covey
