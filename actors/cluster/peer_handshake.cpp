#include "covey/actors/cluster/peer_handshake.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/kinship.hpp"
#include "covey/core/cluster/gossip/run.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/messages/epoch_frames.hpp"

namespace covey {

namespace {

constexpr uint32_t peer_protocol = 1;

/// The fields that a hello and a welcome share.
template <class Message>
Message handshake_message(const link_context& cx, uint64_t session) {
  const auto& node = *cx.node;
  Message out;
  // Read the count before its boot generation: see gossiper_state::remember.
  out.set_known_written(cx.signals().written);
  out.set_known_written_run(cx.signals().written_run);
  out.set_known_run(cx.signals().run);
  out.set_session(session);
  out.set_protocol(peer_protocol);
  out.set_node(node.me().name);
  out.set_member_high(node.me().id.high);
  out.set_member_low(node.me().id.low);
  out.set_run(node.run);
  out.set_previous_run(node.previous_run);
  out.set_clock_us(node.wall_us());
  out.set_history(core::encode(*node.cluster.history()));
  out.set_configured_hash(node.configured_hash);
  // Without these, a node of release 0.6.0 would use forms that are gone.
  out.set_unpacks(true);
  out.set_reads_pieces(true);
  out.set_reads_compact(true);
  out.set_has_surveyor(true);
  out.set_workers(node.worker.count());
  out.set_has_bus(true);
  out.set_newest_version(core::newest_epoch_format);
  out.set_offered_version(node.cluster.version.offered());
  for (const auto& inc : node.disk.incarnations)
    out.add_incarnations(inc);
  return out;
}

/// A peer that remembers a lost disk of this node may run any release that the
/// epoch allows, because this node has taken the cluster for a new one.
template <class Message>
handshake_versions versions_to_check(const link_context& cx,
                                     const Message& in) {
  auto is_excused = in.newest_version() >= cx.view->epoch().version
                    && cx.node->has_forgotten(in.known_run());
  return {is_excused ? core::newest_epoch_format : in.newest_version(),
          in.offered_version()};
}

core::epoch_id newest_epoch_of(const std::string& history) {
  auto epochs = history_of(history).epochs;
  return epochs.empty() ? core::epoch_id{} : epochs.back().id;
}

} // namespace

wire::PeerHello peer_handshake::hello(uint64_t session) const {
  const auto& epoch = cx_.view->epoch();
  auto out = handshake_message<wire::PeerHello>(cx_, session);
  out.set_cluster(epoch.cluster);
  out.set_epoch_generation(epoch.id.generation);
  out.set_epoch_number(epoch.id.number);
  // Older nodes compare this hash with that of their configuration.
  auto hash = core::is_configured(epoch.id) ? cx_.node->configured_hash : 0;
  out.set_epoch_hash(hash != 0 ? hash : core::epoch_hash(epoch));
  if (is_peer_behind_)
    out.set_epoch(core::encode(epoch));
  out.set_seed_hash(cx_.node->seed_hash);
  out.set_target(cx_.peer().name);
  out.set_target_high(cx_.peer().id.high);
  out.set_target_low(cx_.peer().id.low);
  return out;
}

wire::PeerWelcome peer_handshake::welcome(uint64_t session) const {
  return handshake_message<wire::PeerWelcome>(cx_, session);
}

wire::PeerWelcome peer_handshake::refusal(uint64_t session, errc code,
                                          const std::string& text) const {
  auto out = welcome(session);
  out.set_code(static_cast<uint32_t>(code));
  out.set_text(text);
  return out;
}

std::string peer_handshake::check(const wire::PeerHello& in) const {
  if (in.cluster() != cx_.view->epoch().cluster)
    return "the connecting node belongs to cluster " + in.cluster()
           + ", not to cluster " + cx_.view->epoch().cluster;
  core::uuid member{in.member_high(), in.member_low()};
  if (in.node() != cx_.peer().name || member != cx_.peer().id)
    return "the connecting node's name or ID does not match the cluster "
           "configuration";
  if (cx_.peer().state == core::member_state::removed)
    return "the connecting node was removed from the cluster";
  auto error = check_epoch(in);
  return error.empty()
           ? check_process(in.protocol(), in.run(), versions_to_check(cx_, in))
           : error;
}

std::string peer_handshake::check_epoch(const wire::PeerHello& in) const {
  const auto& ours = cx_.view->id();
  core::epoch_id theirs{in.epoch_generation(), in.epoch_number()};
  // Different epoch IDs are no error: the node that is behind catches up.
  if (theirs == ours) {
    auto hash = core::epoch_hash(cx_.view->epoch());
    auto seed = core::is_configured(ours) ? cx_.node->configured_hash : hash;
    auto past = history_of(in.history()).epochs;
    auto same = in.epoch_hash() == hash || in.epoch_hash() == seed
                || (!past.empty() && past.back().hash == hash);
    return same ? std::string{}
                : "the two nodes have different members or keyspaces: compare "
                  "the configurations";
  }
  // The supervisor has already checked the history of a peer that sends one.
  if (in.history().empty() && in.seed_hash() != cx_.node->seed_hash
      && theirs.generation != ours.generation)
    return "the two nodes have different initial configurations and are in "
           "generations "
           + std::to_string(theirs.generation) + " and "
           + std::to_string(ours.generation);
  return {};
}

std::string peer_handshake::check_process(uint32_t protocol, uint64_t run,
                                          handshake_versions versions) const {
  if (protocol != peer_protocol)
    return "peer protocol version " + std::to_string(protocol)
           + " is incompatible with version " + std::to_string(peer_protocol)
           + ": run the same version of coveyd on all nodes";
  if (run < cx_.signals().run)
    return "the boot generation in the handshake is older than one already "
           "seen for that member";
  if (!core::is_plausible_run(run))
    return "boot generation " + std::to_string(run)
           + " in the handshake is invalid";
  if (versions.offered < core::oldest_cluster_version)
    return cx_.peer().name + " has a cluster version below 0.6.0: "
           + std::string{core::too_old_advice};
  return check_version(versions.newest);
}

std::string peer_handshake::check_version(uint32_t newest_version) const {
  const uint32_t needed = cx_.node->cluster.version.current;
  if (newest_version >= needed)
    return {};
  return cx_.peer().name + " runs an older release than the cluster version "
         + core::release_of(needed) + ": upgrade that node";
}

template <class Message>
bool peer_handshake::detect_data_loss(const Message& in) const {
  const auto& node = *cx_.node;
  if (cx_.signals().run.exchange(in.run()) != in.run() && node.hooks.on_run_met)
    node.hooks.on_run_met(cx_.peer().id, in.run());
  // The next start of this node then takes a later boot generation.
  if (in.known_run() > node.run && node.hooks.on_run_met)
    node.hooks.on_run_met(node.me().id, in.known_run());
  // Until that start, every handshake with this peer repeats the same report.
  if (in.known_run() > node.run && node.disk.doubt.has_witness(cx_.config.peer))
    return false;
  std::string why;
  if (node.has_forgotten(in.known_run()))
    why = cx_.peer().name + " has seen boot generation "
          + std::to_string(in.known_run())
          + " of this node, but the data directory records boot generation "
          + std::to_string(node.previous_run);
  else if (in.known_written_run() != 0 && in.known_written_run() != node.run
           && in.known_written() > node.written_before)
    why = cx_.peer().name + " has seen this node with "
          + std::to_string(in.known_written())
          + " writes on disk, but the data directory had only "
          + std::to_string(node.written_before) + " at start-up";
  if (why.empty()) {
    node.disk.doubt.confirm_copy(cx_.peer().id, newest_epoch_of(in.history()));
    return false;
  }
  node.log->error(
    "peer-link: {}: the data directory is empty or an old copy; this node is "
    "switching to new writer IDs (incarnations) and will not serve reads until "
    "it is repaired from the other replicas",
    why);
  doubt_disk(node, cx_.config.peer, why);
  return true;
}

template bool peer_handshake::detect_data_loss(const wire::PeerHello&) const;
template bool peer_handshake::detect_data_loss(const wire::PeerWelcome&) const;

peer_handshake::verdict
peer_handshake::check(const wire::PeerWelcome& in,
                      const core::member_address& dialled) {
  verdict out{why_no_kin(*cx_.node, in.history(), in.configured_hash(),
                         dialling_side::self)};
  is_peer_behind_
    = out.error.empty() && static_cast<errc>(in.code()) == errc::behind;
  if (!out.error.empty())
    return out;
  core::uuid id{in.member_high(), in.member_low()};
  auto is_peer = id == cx_.peer().id;
  auto other = is_peer ? std::nullopt : cx_.view->member_of(id);
  if (other)
    cx_.node->cluster.addresses.find(*other, {id, dialled.host, dialled.port});
  if (in.code() != 0) {
    // The peer refuses a boot generation older than one that it has seen.
    auto is_outdated = is_peer && in.known_run() > cx_.node->run;
    out.has_lost_data = is_outdated
                        && !cx_.node->disk.doubt.has_witness(cx_.config.peer)
                        && detect_data_loss(in);
    out.has_epoch = !in.epoch().empty();
    out.error = "the peer rejected the connection: " + in.text();
    if (is_outdated)
      out.error += "; check that no other process runs as this node, and "
                   "restart this node if the error persists";
  } else if (in.node() != cx_.peer().name || !is_peer) {
    out.error = "a different member responded at that address";
  } else {
    out.error
      = check_process(in.protocol(), in.run(), versions_to_check(cx_, in));
  }
  out.is_expected = is_peer_behind_ || out.has_epoch || other;
  return out;
}

} // namespace covey
