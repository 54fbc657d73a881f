// The supervisor's part in epochs: the node goes on with one, and peers are let
// in by it.

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/kinship.hpp"
#include "covey/actors/node/supervisor.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

std::string to_string(const core::epoch_id& x) {
  return std::to_string(x.generation) + "." + std::to_string(x.number);
}

} // namespace

void supervisor_state::adopt(const epoch_ptr& next) {
  auto before = node->newest_view();
  if (stopping) {
    // It is on disk, and may bring slots that were here before: then shards
    // must not go on under their incarnations when the node starts again.
    if (before->id() < next->id)
      renew_shards();
    return;
  }
  // Its place may be another's by now.
  if (before->at(node->self).state == core::member_state::removed)
    return;
  // Whoever brings epochs may bring one twice; we do, for our farewells.
  if (!(before->id() < next->id)) {
    renew_links(*before, *next);
    return;
  }
  if (auto why = core::why_not_follows(before->epoch(), *next); !why.empty()) {
    node->log->error("supervisor: rejected epoch {}: {}", to_string(next->id),
                     why);
    return;
  }
  // Here, since it takes milliseconds, and the thread of the network is not
  // this one; once, for all that hold a view.
  auto view = config.make_view
                ? config.make_view(before, next)
                : std::make_shared<const core::cluster_view>(*before, next);
  if (node->hooks.on_settings)
    node->hooks.on_settings(next->settings);
  node->replace_view(view);
  ++node->worker.counters.epochs_adopted;
  auto members = std::count_if(next->members.begin(), next->members.end(),
                               [](const core::member& x) {
                                 return x.state != core::member_state::removed;
                               });
  node->log->info(
    "supervisor: applied epoch {} with {} members and {} keyspaces",
    to_string(next->id), members, next->keyspaces.size());
  if (view->at(node->self).state == core::member_state::removed) {
    node->log->warn(
      "supervisor: {} was removed from the cluster as of epoch {}",
      node->me().name, to_string(next->id));
    if (node->hooks.on_removed)
      node->hooks.on_removed();
  }
  for (size_t i = 0; i < children.size(); ++i)
    if (config.children[i].holds_view)
      self->send(caf::actor_cast<view_holder_actor>(children[i]),
                 view_atom::value, view);
  renew_links(*view, before->epoch());
  tell_scaling(before->epoch(), *next);
  self->delayed_send(self, config.farewell, epoch_atom::value, next);
}

void supervisor_state::name_members(const core::cluster_view& view) {
  for (auto& x : config.children)
    if (x.role == child_spec::kind::link && !x.member)
      x.member = view.at(x.peer).id;
}

void supervisor_state::renew_links(const core::cluster_view& view,
                                   const core::epoch& parted) {
  using kind = child_spec::kind;
  std::vector<bool> wanted(view.members());
  for (core::member_index m = 0; m < view.members(); ++m)
    wanted[m]
      = m != node->self && view.at(m).state != core::member_state::removed;
  std::vector<size_t> ended;
  for (size_t i = 0; i < config.children.size(); ++i)
    if (config.children[i].role == kind::link) {
      auto known = parted.find_member(config.children[i].member);
      if (known && parted.members[*known].state == core::member_state::removed)
        ended.push_back(i);
      else
        wanted[config.children[i].peer] = false;
    }
  auto adds = config.make_link
              && std::find(wanted.begin(), wanted.end(), true) != wanted.end();
  if (ended.empty() && !adds)
    return;
  auto at = static_cast<size_t>(std::find_if(config.children.begin(),
                                             config.children.end(),
                                             [](const child_spec& x) {
                                               return x.role == kind::ticker;
                                             })
                                - config.children.begin());
  stop_from(at);
  for (auto i = ended.rbegin(); i != ended.rend(); ++i) {
    node->log->info("supervisor: stopping {}", config.children[*i].name);
    end_child(children[*i]);
    auto position = static_cast<ptrdiff_t>(*i);
    children.erase(children.begin() + position);
    config.children.erase(config.children.begin() + position);
    restarts.erase(restarts.begin() + position);
    --at;
  }
  for (core::member_index m = 0; adds && m < view.members(); ++m) {
    if (!wanted[m])
      continue;
    auto position = static_cast<ptrdiff_t>(at++);
    config.children.insert(config.children.begin() + position,
                           config.make_link(m));
    restarts.insert(restarts.begin() + position, 0);
  }
  name_members(view);
  start_from(children.size());
}

std::string supervisor_state::why_turned_away(const wire::PeerHello& in,
                                              const core::cluster_view& view,
                                              errc& code) const {
  const auto& me = node->me();
  auto who = in.node().substr(0, 64);
  auto epoch = "epoch " + to_string(view.id());
  core::uuid target{in.target_high(), in.target_low()};
  auto from = view.member_of({in.member_high(), in.member_low()});
  code = errc::wrong_cluster;
  if (in.target() != me.name)
    return "this address belongs to " + me.name;
  if (from && view.at(*from).state == core::member_state::removed)
    return who + " was removed from the cluster";
  if (from && target && target != me.id)
    return "member " + me.name + " with ID " + core::to_string(target)
           + " is no longer at this address";
  if (from)
    return {};
  if (in.cluster() == view.epoch().cluster
      && view.id() < core::epoch_id{in.epoch_generation(), in.epoch_number()}) {
    code = errc::behind;
    return "the contacted node is still at " + epoch
           + ", which does not include " + who;
  }
  if (view.epoch().find_member(in.node()))
    return "member " + who + " of " + epoch
           + " has a different ID: the connecting node's data directory was "
             "replaced, or the node belongs to another cluster";
  return "no member of " + epoch + " is named " + who;
}

void supervisor_state::catch_up(const wire::PeerHello& in) {
  if (!in.epoch().empty())
    if (auto keeper = find<epoch_keeper_actor>(child_spec::kind::keeper, 0))
      self->send(keeper,
                 gossip_frame{node->self, frame_kind::epoch_word,
                              serialize(epoch_word{
                                {in.epoch_generation(), in.epoch_number()},
                                in.epoch(),
                                history_of(in.history())})});
  if (!node->has_forgotten(in.known_run()))
    return;
  node->disk.doubt.require_epoch(in.epoch_number());
  doubt_disk(*node, std::nullopt,
             in.node().substr(0, 64) + " has seen boot generation "
               + std::to_string(in.known_run())
               + " of this node, but the data directory has no record of it");
  renew_shards();
}

void supervisor_state::renew_shards() {
  for (size_t i = 0; i < children.size(); ++i)
    if (config.children[i].role == child_spec::kind::shard)
      self->send(caf::actor_cast<storage_shard_actor>(children[i]),
                 renew_atom::value);
}

void supervisor_state::greet(wire::PeerHello& in) {
  auto view = node->newest_view();
  if (in.lanes() != 0) {
    // The link accepts a lane only for its current session.
    if (auto from = view->member_of({in.member_high(), in.member_low()}))
      if (auto to = find<local_peer_link_actor>(child_spec::kind::link, *from))
        self->delegate(to, std::move(in));
    return;
  }
  core::epoch_id theirs{in.epoch_generation(), in.epoch_number()};
  auto code = errc::wrong_cluster;
  auto ours = in.cluster() == view->epoch().cluster;
  auto why = ours ? why_no_kin(*node, in.history(), in.configured_hash(),
                               dialling_side::peer)
                  : "this address belongs to cluster " + view->epoch().cluster;
  ours = why.empty();
  if (ours)
    why = why_turned_away(in, *view, code);
  auto from = view->member_of({in.member_high(), in.member_low()});
  if (ours && !from && view->id() < theirs)
    ++node->cluster.epochs_missed;
  if (code == errc::behind)
    catch_up(in);
  if (why.empty()) {
    auto link = find<local_peer_link_actor>(child_spec::kind::link, *from);
    if (link)
      self->delegate(link, std::move(in));
    return;
  }
  // These rejections are expected and put nothing at risk: the epochs differ,
  // an address has changed, or the caller is a known member that was removed
  // or is looking for the member that this node replaced.
  auto passes = ours
                && (theirs != view->id() || in.target() != node->me().name
                    || from.has_value());
  // It asks again and again.
  auto again
    = std::exchange(refused_peers[in.node().substr(0, 64)], why) == why;
  if (refused_peers.size() > max_refused_peers)
    refused_peers.clear();
  if (!again)
    node->log->log(
      passes ? spdlog::level::info : spdlog::level::err,
      "supervisor: rejected a peer connection from {} intended for {}: {}",
      in.node().substr(0, 64), in.target().substr(0, 64), why);
  wire::PeerWelcome out;
  out.set_session(in.session());
  out.set_code(static_cast<uint32_t>(code));
  out.set_text(why);
  out.set_node(node->me().name);
  out.set_member_high(node->me().id.high);
  out.set_member_low(node->me().id.low);
  out.set_history(core::encode(*node->cluster.history()));
  out.set_configured_hash(node->configured_hash);
  if (passes && theirs < view->id())
    out.set_epoch(core::encode(view->epoch()));
  if (auto to = caf::actor_cast<peer_link_actor>(self->current_sender()))
    self->send(to, std::move(out));
}

} // namespace covey
