#include "covey/actors/linearizable/partition_node.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/linearizable/shared_sources.hpp"

namespace covey {

namespace {

template <class Item>
bool are_all_in(const core::host_share& share, const std::vector<Item>& items) {
  return std::all_of(items.begin(), items.end(), [&](const Item& x) {
    return share.has(x.partition);
  });
}

core::relay_path path_between(const core::cluster_view& view,
                              core::member_index from, core::member_index to) {
  return {from, to, view.at(from).id.low};
}

} // namespace

partition_node::partition_node(storage::engine& engine,
                               const partition_node_options& options,
                               replica_set::view_handle view,
                               core::member_index self,
                               std::function<core::batch_number()> next_number,
                               uint64_t seed)
  : engine_(engine), options_(options), view_(std::move(view)),
    placement_(*view_), self_(self), random_(seed),
    router_(
      options.router,
      [this](const core::partition_id& id) {
        return holders(id);
      },
      std::move(next_number),
      [this](const core::partition_id& id, auto leader, auto avoided) {
        return nearby(id, leader, avoided);
      }),
    monitor_(options.replicas.raft) {}

const core::placed_keyspace*
partition_node::keyspace_of(const core::partition_id& id) const {
  for (const auto& ks : view_->keyspaces())
    if (ks.instance == id.instance && core::has_partition(ks, id.index))
      return &ks;
  return nullptr;
}

std::vector<core::member_index>
partition_node::holders(const core::partition_id& id) const {
  const auto* ks = keyspace_of(id);
  return ks != nullptr ? placement_->holders(*ks, id.index)
                       : std::vector<core::member_index>{};
}

std::optional<core::member_index>
partition_node::nearby(const core::partition_id& id,
                       std::optional<core::member_index> leader,
                       std::optional<core::member_index> avoided) const {
  const auto* ks = keyspace_of(id);
  if (ks == nullptr || core::staleness_limit_ms(*view_, *ks) == 0)
    return std::nullopt;
  return core::nearby_replica(
    *view_, *ks, placement_->members(*ks, id.index).voters, leader, self_,
    [&](core::member_index m) {
      return m != avoided
             && (m == self_ ? replicas_.has_value() : monitor_.is_connected(m));
    });
}

void partition_node::start_replicas() {
  replicas_.emplace(engine_, jobs_, options_.replicas, view_, self_, random_());
  life_ = random_() | 1;
  row_repairer::links links;
  links.send = [this](core::member_index to, core::repair_message x) {
    send_item(to, std::move(x));
  };
  links.peers = [this](const core::partition_id& id) {
    auto result = holders(id);
    result.erase(std::remove(result.begin(), result.end(), self_),
                 result.end());
    std::stable_partition(result.begin(), result.end(), [&](auto m) {
      return monitor_.is_alive(m, id);
    });
    return result;
  };
  links.is_transferring = [this](core::member_index m) {
    return monitor_.is_transferring(m);
  };
  repairs_.emplace(engine_, *replicas_, jobs_, std::move(links), life_);
  requested_flush_ = replicas_->store().sequence();
  peers_are_stale_ = true;
}

void partition_node::stop_replicas() {
  if (!replicas_)
    return;
  jobs_.forget_all();
  erasure_.reset();
  repairs_.reset();
  replicas_.reset();
  life_ = 0;
  majority_ms_ = UINT64_MAX;
  router_.peer_lost(self_, {}, now_ms());
  // Tells the peers at once, so that they need not wait for a timeout.
  heartbeats_ = std::exchange(peers_, {});
  outbox_.drop_messages();
}

const erasure_preparation* partition_node::prepare_erasure(uint64_t round,
                                                           bool is_patient) {
  if (std::exchange(erasure_round_, round) != round)
    erasure_.reset();
  if (!erasure_ && round != 0 && replicas_ && !replicas_->store().failed())
    erasure_.emplace(*replicas_, jobs_, is_patient, now_ms());
  return erasure_ ? &*erasure_ : nullptr;
}

void partition_node::adopt(replica_set::view_handle view) {
  view_ = std::move(view);
  placement_.emplace(*view_);
  peers_are_stale_ = true;
  router_.forget_instances([this](uint64_t instance) {
    const auto& all = view_->keyspaces();
    return std::any_of(all.begin(), all.end(), [&](const auto& ks) {
      return ks.instance == instance;
    });
  });
  if (replicas_)
    replicas_->adopt(view_);
}

void partition_node::submit(const core::partition_id& partition,
                            core::routed_request&& x) {
  COVEY_CHECK(options_.replicas.share.has(partition));
  router_.submit(partition, std::move(x), now_ms());
}

template <class Item>
void partition_node::send_item(core::member_index to, Item x) {
  auto relay = relays_.relay_to(to);
  if (relay)
    x.relay = path_between(*view_, self_, to);
  outbox_.add(relay.value_or(to), std::move(x));
}

template <class Item>
std::optional<core::member_index>
partition_node::sender_of(core::member_index peer, Item& x) {
  if (!x.relay)
    return peer;
  auto path = *x.relay;
  if (path.from >= view_->members() || path.to >= view_->members()
      || path.from == self_ || view_->at(path.from).id.low != path.from_id
      || view_->at(path.from).state == core::member_state::removed)
    return std::nullopt;
  if (path.to != self_) {
    // An item takes at most one relay, so it cannot circle.
    if (path.from == peer)
      outbox_.add(path.to, std::move(x));
    return std::nullopt;
  }
  // The router sends its batches again once the member claims to lead.
  if (!monitor_.is_alive(path.from, x.partition)
      && relays_.note_relayed(path.from, peer, now_ms()))
    router_.peer_lost(path.from, {}, now_ms());
  return path.from;
}

void partition_node::seek_relay(core::member_index peer,
                                const core::batch_response& x) {
  if (x.what != core::batch_response::kind::leader_report || x.relay
      || !x.results.empty() || !x.leader || *x.leader == peer
      || *x.leader == self_ || monitor_.is_alive(*x.leader, x.partition))
    return;
  core::batch probe{x.partition, 0, {0, 1}, false, {}};
  probe.relay = path_between(*view_, self_, *x.leader);
  outbox_.add(peer, std::move(probe));
}

void partition_node::take_response(core::member_index from,
                                   const core::batch_response& x) {
  auto results = x.results.view();
  if (x.what != core::batch_response::kind::leader_report || results.empty())
    return router_.on_response(from, x, now_ms());
  if (results == core::notice::feed)
    return feed_notices_.push_back(x.partition);
  if (results == core::notice::unlocked)
    return router_.on_unlocked(x.partition);
  if (results == core::notice::stale_load && replicas_)
    if (auto* replica = replicas_->find(x.partition))
      return replica->stale_load().delay_merge(
        options_.replicas.execution.merge_idle_ms);
  if (results == core::notice::large_entry || results == core::notice::busy)
    router_.on_busy(x.partition, now_ms());
  else if (auto epoch = core::decode_logged_epoch(results))
    options_.survey->note_logged(x.partition, *epoch);
}

void partition_node::send_batch(core::member_index to, core::batch x) {
  x.wants_times = true;
  if (to == self_)
    return take_batch(self_, std::move(x));
  // Any member may reach a replica that this node does not.
  if (x.items.empty() && !x.writes && !monitor_.is_connected(to)
      && !relays_.relay_to(to))
    if (auto bridge = monitor_.connected_peer(self_, random_())) {
      auto probe = x;
      probe.relay = path_between(*view_, self_, to);
      outbox_.add(*bridge, std::move(probe));
    }
  core::share_sources(x.items);
  // Each copy of a batch reads the term anew, after its requests have arrived.
  if (replicas_ && !x.writes && !x.may_be_stale && !x.items.empty()
      && view_->at(to).state != core::member_state::removed)
    if (const auto* replica = replicas_->find(x.partition))
      x.witness = witness_for(replica->raft(), core::voter_of(view_->at(to)));
  send_item(to, std::move(x));
}

void partition_node::query_settings() {
  for (const auto& id :
       options_.survey->open_partitions(options_.replicas.share, now_ms()))
    for (auto member : holders(id))
      send_batch(member, {id, 0, {}, true, {}});
}

void partition_node::respond(core::member_index to, core::batch_response x) {
  if (to == self_)
    take_response(self_, x);
  else
    send_item(to, std::move(x));
}

void partition_node::take_batch(core::member_index from, core::batch x) {
  auto is_of_batch = [&x](const auto& message) {
    return message.partition == x.partition;
  };
  // The router asks who leads because its response is late.
  if (x.items.empty() && !x.writes
      && std::any_of(in_transit_.begin(), in_transit_.end(), is_of_batch))
    respond(from, {x.partition,
                   x.lane,
                   x.number,
                   core::batch_response::kind::leader_report,
                   0,
                   {},
                   std::string{core::notice::busy}});
  if (replicas_)
    replicas_->submit(from, std::move(x));
  else if (!x.items.empty())
    respond(from, {x.partition,
                   x.lane,
                   x.number,
                   core::batch_response::kind::refused,
                   0,
                   {},
                   {}});
}

void partition_node::peer_lost(const core::peer_host& peer) {
  router_.peer_lost(peer.member, peer.share, now_ms());
  for (auto member : relays_.remove_relay(peer.member))
    router_.peer_lost(member, {}, now_ms());
  if (replicas_ && peer.member < view_->members())
    replicas_->peer_changed(peer, core::host_monitor::news::lost);
}

bool partition_node::receive(core::member_index from,
                             const core::shared_bytes& frame) {
  auto x = core::decode_host_frame(frame);
  if (!x || from >= view_->members())
    return x.has_value();
  // A second replica of another host's partition would vote under the same ID.
  const auto& share = options_.replicas.share;
  if (!are_all_in(share, x->messages) || !are_all_in(share, x->batches)
      || !are_all_in(share, x->responses) || !are_all_in(share, x->repairs))
    return false;
  core::peer_host sender{from, x->header.sender};
  relays_.note_direct(from);
  auto news = monitor_.heard(from, x->header);
  if (news == core::host_monitor::news::lost)
    peer_lost(sender);
  else if (news != core::host_monitor::news::none && replicas_)
    replicas_->peer_changed(sender, news);
  if (replicas_)
    for (auto& message : x->messages) {
      outbox_.note_received(from, message);
      replicas_->receive(from, std::move(message), monitor_);
    }
  for (auto& batch : x->batches)
    if (auto origin = sender_of(from, batch))
      take_batch(*origin, std::move(batch));
  for (auto& response : x->responses)
    if (auto origin = sender_of(from, response)) {
      take_response(*origin, response);
      seek_relay(from, response);
    }
  for (auto& repair : x->repairs)
    if (auto origin = sender_of(from, repair); origin && repairs_)
      repairs_->receive(*origin, std::move(repair));
  core::recycle_vectors(*x);
  return true;
}

void partition_node::disconnected(core::member_index peer) {
  monitor_.disconnected(peer);
  outbox_.disconnected(peer);
  peer_lost({peer, {}});
}

void partition_node::job_done(uint64_t id) {
  jobs_.finish(id);
  if (replicas_)
    replicas_->resume();
}

repair_news partition_node::tick(const node_conditions& now) {
  now_ms_.reset();
  std::vector<core::link_state> links(now.link_to ? view_->members() : 0);
  for (core::member_index m = 0; m < links.size(); ++m)
    if (m != self_)
      links[m] = now.link_to(m);
    else
      links[m].as_leader = now.link_to(m).as_leader;
  auto silent = monitor_.tick(links, now_ms());
  outbox_.tick(monitor_.is_heartbeat_due());
  router_.tick(
    now_ms(), monitor_.round_trip_ms(),
    [this](auto m) {
      return monitor_.is_transferring(m);
    },
    [this](auto m) {
      return monitor_.is_hidden(m);
    });
  query_settings();
  // A host that shares no group with this one may just have nothing to say.
  for (const auto& peer : silent)
    if (peers_.count(peer.member) != 0)
      peer_lost(peer);
  in_transit_.clear();
  for (const auto& x : outbox_.in_transit())
    if (monitor_.is_transferring(x.peer))
      in_transit_.push_back(x);
  // Both ends of a relay keep trying the direct way.
  if (monitor_.is_heartbeat_due())
    for (auto member : relays_.tick(now_ms()))
      heartbeats_.insert(member);
  if (!replicas_)
    return {};
  if (!replicas_->store().failed()) {
    repairs_->tick(now_ms(), monitor_.round_trip_ms(), now.features);
    if (erasure_)
      erasure_->tick(now_ms());
  }
  majority_ms_ = replicas_->tick(now, monitor_, in_transit_);
  if (monitor_.is_heartbeat_due()) {
    if (std::exchange(peers_are_stale_, false))
      peers_ = replicas_->peers();
    heartbeats_.insert(peers_.begin(), peers_.end());
  }
  return repairs_->take_news();
}

void partition_node::flushed(uint64_t sequence) {
  if (replicas_)
    replicas_->flushed(sequence);
}

void partition_node::run_replicas(const node_conditions& now, output& out) {
  auto turn = replicas_->run_turn(now);
  now_ms_.reset();
  if (replicas_->store().failed())
    return;
  if (turn.needs_hurry && !hurry_ms_) {
    hurry_ms_ = now_ms() + core::raft::max_deferral_ms;
    out.needs_timer = true;
  }
  peers_are_stale_ = true;
  out.exhausted.swap(turn.exhausted);
  out.has_run_bulk = turn.has_run_bulk;
  for (auto& [to, message] : turn.messages)
    outbox_.add(to, std::move(message));
  for (const auto& x : turn.leaders)
    router_.on_leader(x.partition, x.leader, x.term, now_ms());
  for (auto& [to, response] : turn.responses)
    respond(to, std::move(response));
  recycle(turn.messages);
  recycle(turn.responses);
  if (auto sequence = replicas_->store().sequence();
      sequence > requested_flush_)
    out.flush = requested_flush_ = sequence;
}

partition_node::output partition_node::run_turn(const node_conditions& now) {
  output out;
  now_ms_.reset();
  if (hurry_ms_ && now_ms() >= *hurry_ms_) {
    hurry_ms_.reset();
    if (replicas_)
      replicas_->hurry();
  }
  auto send_batches = [this] {
    if (!router_.has_batches())
      return;
    auto batches = router_.take_batches(now_ms());
    for (auto& [to, batch] : batches)
      send_batch(to, std::move(batch));
    recycle(batches);
  };
  send_batches();
  if (replicas_ && replicas_->has_work() && !replicas_->store().failed())
    run_replicas(now, out);
  if (replicas_ && !replicas_->store().failed())
    repairs_->advance();
  if (replicas_ && replicas_->store().failed()) {
    out.failure = replicas_->store().failure();
    stop_replicas();
  }
  send_batches();
  if (jobs_.has_jobs())
    out.jobs = jobs_.take();
  out.completions = router_.take_completions();
  if (!checks_.empty())
    checks_.collect(replicas(), now_ms(), out.completions);
  out.feed_notices.swap(feed_notices_);
  core::frame_header header{life_, view_->id().number, options_.replicas.share};
  if (majority_ms_ != UINT64_MAX)
    header.majority_age_ms = static_cast<uint32_t>(
      std::min<uint64_t>(now_ms() - majority_ms_, UINT32_MAX));
  for (auto to : heartbeats_)
    add_to_batch(out.frames,
                 {to, core::encode(core::host_frame{header, {}, {}, {}})});
  heartbeats_.clear();
  outbox_.take(header, out.frames);
  now_ms_.reset();
  return out;
}

} // namespace covey
