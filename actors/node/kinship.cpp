#include "covey/actors/node/kinship.hpp"

#include "covey/messages/epoch_frames.hpp"

namespace covey {

namespace {

bool has_decided_nothing(const core::epoch_history& x) {
  return !x.epochs.empty() && core::is_configured(x.epochs.back().id);
}

} // namespace

std::string why_no_kin(const node_context& node, const std::string& history,
                       uint64_t configured_hash, caller who) {
  auto cluster = node.newest_view()->epoch().cluster;
  auto ours = node.cluster.history();
  auto theirs = history_of(history);
  // The list may have been corrected before one of them began with it.
  if (configured_hash != 0 && configured_hash == node.configured_hash
      && (has_decided_nothing(*ours) || has_decided_nothing(theirs)))
    return {};
  switch (core::compare(*ours, theirs)) {
    case core::kinship::stranger:
      // Whoever calls has the wrong address.
      return who == caller::peer
               ? "its members or keyspaces differ from those that we began "
                 "with, so it is of another cluster called "
                   + cluster
                   + ", which takes this address for one of its own: compare "
                     "the configurations, and correct that one"
               : "the members or keyspaces of the node at its address differ "
                 "from ours, so it is of another cluster called "
                   + cluster
                   + ": compare the configurations, and correct the address "
                     "here, or use 'covey remove' if the member is gone";
    case core::kinship::fork:
      return "its epochs and ours have parted: one was decided twice, after an "
             "old copy of a data directory was put back; keep the nodes that "
             "most others can reach, and have the rest join anew "
             "(docs/how-to/operating.md, \"Disasters\")";
    default:
      return {};
  }
}

} // namespace covey
