#include "covey/actors/node/disk_trust.hpp"

#include "covey/actors/node/node_context.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

namespace covey {

void doubt_disk(const node_context& node,
                std::optional<core::member_index> witness,
                const std::string& why) {
  auto& doubt = node.disk.doubt;
  const auto& hooks = node.hooks;
  auto is_new_witness = doubt.raise(witness, node.wall_us(), [&hooks, &why] {
    if (hooks.on_disk_doubted)
      hooks.on_disk_doubted(why);
  });
  if (is_new_witness && hooks.on_disk_lost
      && doubt.is_confirmed(node.newest_view()->epoch(), node.self))
    hooks.on_disk_lost(why);
}

void review_copy(const node_context& node) {
  if (!node.disk.doubt.is_unconfirmed_copy())
    return;
  auto is_connected = [&node](core::member_index m) {
    return node.cluster.peers[m].up.load();
  };
  node.disk.doubt.review_copy(node.newest_view()->epoch(), is_connected,
                              node.wall_us(), node.hooks.on_copy_confirmed);
}

std::string why_copy_waits(const node_context& node) {
  if (node.disk.doubt.since_us() != 0)
    return "the data directory is a copy of a running node, so the node serves "
           "no reads and does not vote until repair from the other replicas "
           "is complete";
  auto view = node.newest_view();
  std::string names;
  for (auto m : node.disk.doubt.awaited_members(view->epoch()))
    names += (names.empty() ? "" : ", ") + view->at(m).name;
  std::string result
    = "the data directory is a copy, so the node serves no reads and does not "
      "vote until all other members confirm that the copy is current";
  return names.empty() ? result : result + "; waiting for " + names;
}

bool disk_allows(const disk_signals& disk, const replica_op& op,
                 planted_bug planted) {
  if (!disk.doubt.is_raised())
    return true;
  if (op.is<local_write>())
    return may_build_on_disk(disk, planted);
  // A hint with a record would be merged into an old hint for the same key.
  if (op.is<replica_hint>())
    return op.payload().empty();
  // Acknowledging a write vouches only for the record that was sent.
  return op.is<replica_write>() || op.is<replica_mark>()
         || op.is<replica_release>();
}

bool may_build_on_disk(const disk_signals& disk, planted_bug planted) {
  // Only a write that this node coordinates can reuse a dot.
  return !disk.doubt.is_raised()
         || is_planted(planted, planted_bug::build_on_doubt)
         || is_planted(planted, planted_bug::keep_incarnation_in_doubt);
}

uint64_t offered_watermark(const disk_signals& disk, uint64_t watermark_ms) {
  return disk.doubt.is_raised() ? core::carrier::in_doubt : watermark_ms;
}

} // namespace covey
