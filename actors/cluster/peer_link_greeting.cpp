// The peer link's greetings: who the other is, and what each remembers of it.

#include "covey/actors/cluster/peer_link.hpp"
#include "covey/actors/node/kinship.hpp"
#include "covey/core/cluster/gossip/run.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr uint32_t peer_protocol = 1;

/// Who we are, and what we know of `peer`.
template <class Message>
void put_identity(Message& out, const node_context& node,
                  const peer_state& peer) {
  // The figure first: gossiper_state::remember.
  out.set_known_written(peer.written);
  out.set_known_written_run(peer.written_run);
  out.set_known_run(peer.run);
  out.set_protocol(peer_protocol);
  out.set_node(node.me().name);
  out.set_member_high(node.me().id.high);
  out.set_member_low(node.me().id.low);
  out.set_run(node.run);
  out.set_previous_run(node.previous_run);
  out.set_clock_us(node.wall_us());
  out.set_history(core::encode(*node.cluster.history()));
  out.set_configured_hash(node.configured_hash);
  out.set_unpacks(true);
  out.set_workers(node.worker.count());
  out.set_has_bus(node.redis_port != 0);
  out.set_has_surveyor(true);
  for (const auto& inc : node.disk.incarnations)
    out.add_incarnations(inc);
}

} // namespace

void peer_link_state::greet(const supervisor_actor& portal) {
  if (phase_ != phase::dialling)
    return;
  phase_ = phase::greeting;
  // The dial may have taken longer than the wait for the next.
  next_attempt_ms_ = std::max(next_attempt_ms_, now_ms());
  portal_ = portal;
  self->monitor(portal);
  session_ = random_();
  wire::PeerHello out;
  put_identity(out, *node, node->cluster.peers[config.peer]);
  out.set_cluster(view->epoch().cluster);
  out.set_epoch_generation(view->id().generation);
  out.set_epoch_number(view->id().number);
  // Older nodes compare it with what they are configured with.
  auto configured = core::is_configured(view->id()) ? node->configured_hash : 0;
  out.set_epoch_hash(configured != 0 ? configured
                                     : core::epoch_hash(view->epoch()));
  if (is_ahead_)
    out.set_epoch(core::encode(view->epoch()));
  out.set_seed_hash(node->seed_hash);
  out.set_target(peer().name);
  out.set_target_high(peer().id.high);
  out.set_target_low(peer().id.low);
  out.set_session(session_);
  self->send(portal, std::move(out));
}

std::string peer_link_state::check_identity(const wire::PeerHello& in) const {
  if (in.cluster() != view->epoch().cluster)
    return "the connecting node belongs to cluster " + in.cluster()
           + ", not to cluster " + view->epoch().cluster;
  core::uuid member{in.member_high(), in.member_low()};
  if (in.node() != peer().name || member != peer().id)
    return "the connecting node's name or ID does not match the cluster "
           "configuration";
  if (peer().state == core::member_state::removed)
    return "the connecting node was removed from the cluster";
  return check_epoch(in);
}

std::string peer_link_state::check_epoch(const wire::PeerHello& in) const {
  const auto& ours = view->id();
  core::epoch_id theirs{in.epoch_generation(), in.epoch_number()};
  // Unequal epochs are no reason: whoever is behind asks for what it lacks.
  if (theirs == ours) {
    auto hash = core::epoch_hash(view->epoch());
    auto configured = core::is_configured(ours) ? node->configured_hash : hash;
    auto told = history_of(in.history());
    auto same = in.epoch_hash() == hash || in.epoch_hash() == configured
                || (!told.epochs.empty() && told.epochs.back().hash == hash);
    return same ? std::string{}
                : "the two nodes have different members or keyspaces: compare "
                  "the configurations";
  }
  // One that tells of its epochs is known by them.
  if (in.history().empty() && in.seed_hash() != node->seed_hash
      && theirs.generation != ours.generation)
    return "the two nodes have different initial configurations and are in "
           "generations "
           + std::to_string(theirs.generation) + " and "
           + std::to_string(ours.generation);
  return {};
}

std::string peer_link_state::check_process(uint32_t protocol,
                                           uint64_t run) const {
  if (protocol != peer_protocol)
    return "peer protocol version " + std::to_string(protocol)
           + " is incompatible with version " + std::to_string(peer_protocol)
           + ": run the same version of coveyd on all nodes";
  if (run < node->cluster.peers[config.peer].run)
    return "the boot generation in the handshake is older than one already "
           "seen for that member";
  if (!core::is_plausible_run(run))
    return "boot generation " + std::to_string(run)
           + " in the handshake is invalid";
  return {};
}

template <class Message>
void peer_link_state::compare_memories(const Message& in) {
  if (node->cluster.peers[config.peer].run.exchange(in.run()) != in.run()
      && node->hooks.on_run_met)
    node->hooks.on_run_met(peer().id, in.run());
  // The next start takes a later one.
  if (in.known_run() > node->run && node->hooks.on_run_met)
    node->hooks.on_run_met(node->me().id, in.known_run());
  std::string why;
  if (node->has_forgotten(in.known_run()))
    why = peer().name + " has seen boot generation "
          + std::to_string(in.known_run())
          + " of this node, but the data directory records boot generation "
          + std::to_string(node->previous_run);
  else if (in.known_written_run() != 0 && in.known_written_run() != node->run
           && in.known_written() > node->written_before)
    why = peer().name + " has seen this node with "
          + std::to_string(in.known_written())
          + " writes on disk, but the data directory had only "
          + std::to_string(node->written_before) + " at start-up";
  if (why.empty())
    return;
  // Its counters would give dots that exist already.
  node->log->error(
    "peer-link: {}: the data directory is empty or an old copy; this node is "
    "switching to new writer IDs (incarnations) and will not serve reads until "
    "it is repaired from the other replicas",
    why);
  node->doubt_disk(config.peer, why);
  for (const auto& shard : with.shards)
    self->send(shard, renew_atom::value);
}

template <class Message>
void peer_link_state::begin_session(const peer_link_actor& remote,
                                    const Message& in) {
  has_bus_ = in.has_bus();
  has_surveyor_ = in.has_surveyor();
  go_up({remote, in.session(), in.clock_us(), is_far() && in.unpacks()},
        in.run());
  compare_memories(in);
  tell_known({in.incarnations().begin(), in.incarnations().end()});
}

void peer_link_state::hello(const wire::PeerHello& in) {
  auto from = caf::actor_cast<peer_link_actor>(self->current_sender());
  if (!from)
    return;
  if (in.lanes() != 0) {
    if (auto why = lanes->accept(channel->session(), in, from); !why.empty())
      go_down(why);
    return schedule_tick();
  }
  auto why = check_identity(in);
  wire::PeerWelcome out;
  put_identity(out, *node, node->cluster.peers[config.peer]);
  out.set_session(in.session());
  if (why.empty())
    why = check_process(in.protocol(), in.run());
  if (!why.empty()) {
    node->log->error("peer-link: rejected a connection from {}: {}",
                     peer().name, why);
    out.set_code(static_cast<uint32_t>(errc::wrong_cluster));
    out.set_text(why);
    self->send(from, std::move(out));
    return;
  }
  if (view->id() < core::epoch_id{in.epoch_generation(), in.epoch_number()})
    ++node->cluster.epochs_missed;
  if (phase_ == phase::up)
    go_down("the peer started a new session");
  self->send(from, std::move(out));
  begin_session(from, in);
}

void peer_link_state::disown(uint64_t session) {
  auto from = caf::actor_cast<peer_link_actor>(self->current_sender());
  if (!from)
    return;
  wire::PeerWelcome out;
  put_identity(out, *node, node->cluster.peers[config.peer]);
  out.set_session(session);
  out.set_code(static_cast<uint32_t>(errc::connection_lost));
  out.set_text("the peer closed the session");
  self->send(from, std::move(out));
}

void peer_link_state::welcome(const wire::PeerWelcome& in) {
  if (phase_ == phase::up && in.session() == session_ && in.code() != 0)
    go_down(in.text());
  if (phase_ != phase::greeting || in.session() != session_)
    return;
  auto why = why_no_kin(*node, in.history(), in.configured_hash(),
                        dialling_side::self);
  is_ahead_ = why.empty() && static_cast<errc>(in.code()) == errc::behind;
  core::uuid who{in.member_high(), in.member_low()};
  auto other
    = why.empty() && who != peer().id ? view->member_of(who) : std::nullopt;
  if (other)
    node->cluster.addresses.find(*other, {who, at_.host, at_.port});
  // It refuses a run that is older than one that it has met.
  if (why.empty() && in.code() != 0 && who == peer().id
      && in.known_run() > node->run
      && !node->cluster.peers[config.peer].knows_more)
    compare_memories(in);
  auto teaches = why.empty() && in.code() != 0 && !in.epoch().empty();
  if (teaches)
    learn(in);
  if (why.empty() && in.code() != 0)
    why = "the peer rejected the connection: " + in.text();
  if (why.empty() && (in.node() != peer().name || who != peer().id))
    why = "a different member responded at that address";
  if (why.empty())
    why = check_process(in.protocol(), in.run());
  if (!why.empty()) {
    // One of us learns the other's epoch now.
    auto passes = is_ahead_ || teaches || other;
    node->log->log(passes ? spdlog::level::info : spdlog::level::err,
                   "peer-link: handshake with {} failed: {}", peer().name, why);
    go_down(why);
    next_attempt_ms_
      = now_ms() + (is_ahead_ ? next_retry_delay_ms() : config.retry_max_ms);
    return schedule_tick();
  }
  auto from = caf::actor_cast<peer_link_actor>(self->current_sender());
  if (!from)
    return;
  begin_session(from, in);
  lanes->dial(channel->session(), at_, in.workers(), peers_);
  schedule_tick();
}

void peer_link_state::tell_known(const std::vector<core::incarnation>& theirs) {
  for (const auto& shard : with.shards)
    self
      ->request(shard, std::chrono::seconds(5), known_atom::value,
                incarnation_list{theirs})
      .then(
        [this](const known_counters& list) {
          if (phase_ != phase::up || list.dots.empty())
            return;
          wire::Known out;
          for (const auto& d : list.dots) {
            out.add_incarnations(d.inc);
            out.add_counters(d.counter);
          }
          channel->append(frame_kind::known, out);
          schedule_flush();
        },
        // Only a help: an incoming record proves the same.
        [](const caf::error&) {});
}

} // namespace covey
