#include "covey/actors/consensus/partition_node.hpp"

namespace covey {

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
      std::move(next_number)),
    monitor_(options.replicas.raft.heartbeat_ticks,
             options.replicas.raft.election_ticks) {}

std::vector<core::member_index>
partition_node::holders(const core::partition_id& id) const {
  for (const auto& ks : view_->keyspaces())
    if (ks.instance == id.instance)
      return placement_->holders(ks, id.index);
  return {};
}

void partition_node::start_replicas() {
  replicas_.emplace(engine_, options_.replicas, view_, self_, random_());
  life_ = random_() | 1;
  requested_flush_ = replicas_->store().sequence();
  peers_are_stale_ = true;
}

void partition_node::stop_replicas() {
  if (!replicas_)
    return;
  replicas_.reset();
  life_ = 0;
  router_.peer_lost(self_, now_ms());
  // Tells the peers at once, so that they need not wait for a timeout.
  for (auto peer : std::exchange(peers_, {}))
    frames_[peer].messages.clear();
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
  if (replicas_ && !replicas_->store().failed())
    replicas_->adopt(view_);
}

void partition_node::submit(const core::partition_id& partition,
                            core::routed_request x) {
  router_.submit(partition, std::move(x), now_ms());
}

void partition_node::respond(core::member_index to, core::batch_response x) {
  if (to == self_)
    router_.on_response(self_, x, now_ms());
  else
    frames_[to].responses.push_back(std::move(x));
}

void partition_node::take_batch(core::member_index from, core::batch x) {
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

void partition_node::peer_lost(core::member_index peer) {
  router_.peer_lost(peer, now_ms());
  if (replicas_ && peer < view_->members())
    replicas_->peer_changed(peer, true);
}

bool partition_node::receive(core::member_index from,
                             const core::shared_bytes& frame) {
  auto x = core::decode_host_frame(frame);
  if (!x || from >= view_->members())
    return x.has_value();
  auto news = monitor_.heard(from, x->header);
  if (news == core::host_monitor::news::lost)
    peer_lost(from);
  else if (news == core::host_monitor::news::changed && replicas_)
    replicas_->peer_changed(from, false);
  if (replicas_)
    for (auto& message : x->messages)
      replicas_->receive(from, std::move(message));
  for (auto& batch : x->batches)
    take_batch(from, std::move(batch));
  for (const auto& response : x->responses)
    router_.on_response(from, response, now_ms());
  return true;
}

void partition_node::disconnected(core::member_index peer) {
  monitor_.disconnected(peer);
  peer_lost(peer);
}

void partition_node::tick(const node_conditions& now) {
  router_.tick(now_ms());
  // A host that shares no group with this one may just have nothing to say.
  for (auto peer : monitor_.tick())
    if (peers_.count(peer) != 0)
      peer_lost(peer);
  if (!replicas_)
    return;
  replicas_->tick(now, [this](core::member_index peer) {
    return monitor_.is_alive(peer);
  });
  if (!monitor_.is_heartbeat_due())
    return;
  if (std::exchange(peers_are_stale_, false))
    peers_ = replicas_->peers();
  for (auto peer : peers_)
    frames_[peer];
}

void partition_node::flushed(uint64_t sequence) {
  if (replicas_)
    replicas_->flushed(sequence);
}

void partition_node::run_replicas(const node_conditions& now, output& out) {
  auto turn = replicas_->run_turn(now);
  if (replicas_->store().failed())
    return;
  peers_are_stale_ = true;
  for (auto& [to, message] : turn.messages)
    frames_[to].messages.push_back(std::move(message));
  for (const auto& x : turn.leaders)
    router_.on_leader(x.partition, x.leader, x.term, now_ms());
  for (auto& [to, response] : turn.responses)
    respond(to, std::move(response));
  if (auto sequence = replicas_->store().sequence();
      sequence > requested_flush_)
    out.flush = requested_flush_ = sequence;
}

partition_node::output partition_node::run_turn(const node_conditions& now) {
  output out;
  auto send_batches = [this] {
    for (auto& [to, batch] : router_.take_batches(now_ms()))
      if (to == self_)
        take_batch(self_, std::move(batch));
      else
        frames_[to].batches.push_back(std::move(batch));
  };
  send_batches();
  if (replicas_ && replicas_->has_work() && !replicas_->store().failed())
    run_replicas(now, out);
  if (replicas_ && replicas_->store().failed()) {
    out.failure = replicas_->store().failure();
    stop_replicas();
  }
  send_batches();
  out.completions = router_.take_completions();
  for (auto& [to, frame] : frames_) {
    frame.header = {life_, view_->id().number};
    out.frames.emplace_back(to, core::encode(frame));
  }
  frames_.clear();
  return out;
}

} // namespace covey
