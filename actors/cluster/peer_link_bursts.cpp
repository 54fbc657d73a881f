// The peer link's ear: what the bursts of the peer hold, and for whom.

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/actors/cluster/peer_link.hpp"
#include "covey/actors/node/batch.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>

namespace covey {

void peer_link_state::burst(uint64_t in_session, uint64_t taken,
                            const std::string& bytes) {
  if (phase_ != phase::up || in_session != session_) {
    // A burst may overtake its own welcome.
    if (phase_ != phase::greeting || in_session != session_)
      disown(in_session);
    return;
  }
  last_heard_ms_ = now_ms();
  credit_.acknowledged(taken);
  if (is_packed(bytes)) {
    if (auto plain = unpack(bytes))
      take_burst(*plain);
    else
      go_down("received a corrupt compressed batch");
  } else {
    take_burst(bytes);
  }
}

void peer_link_state::take_burst(const std::string& bytes) {
  received_ += bytes.size();
  burst_reader frames{bytes};
  frame_kind kind;
  std::string_view message;
  while (frames.next(kind, message))
    take_frame(static_cast<uint8_t>(kind), message);
  if (!frames.ok())
    node->log->warn("peer-link: dropped the rest of a malformed batch from {}",
                    peer().name);
  flush_when_idle(self, armed, [this] {
    flush();
  });
}

void peer_link_state::take_frame(uint8_t kind, std::string_view message) {
  switch (static_cast<frame_kind>(kind)) {
    case frame_kind::replica_request:
      take_request(message);
      return;
    case frame_kind::replica_answer:
      if (parse(message, answer_)) {
        auto answer = from_wire(answer_);
        charge(answer);
        auto id = answer.id;
        close(id, std::move(answer));
      }
      return;
    case frame_kind::forward:
      take_forward(message);
      return;
    case frame_kind::forwarded:
      if (parse(message, forwarded_)) {
        replica_answer answer;
        answer.kind = answer_kind::forwarded;
        answer.bytes = forwarded_.reply().SerializeAsString();
        close(forwarded_.id(), std::move(answer));
      }
      return;
    case frame_kind::known:
      if (wire::Known known; parse(message, known)) {
        known_counters list;
        auto n = std::min(known.incarnations_size(), known.counters_size());
        for (int i = 0; i < n; ++i)
          list.dots.push_back({known.incarnations(i), known.counters(i)});
        for (auto& shard : with.shards)
          self->send(shard, known_atom::value, list);
      }
      return;
    case frame_kind::gossip:
    case frame_kind::probe:
    case frame_kind::probe_answer:
    case frame_kind::hints_owed:
      self->send(with.gossiper,
                 gossip_frame{config.peer, static_cast<frame_kind>(kind),
                              std::string{message}});
      return;
    case frame_kind::paxos:
    case frame_kind::epoch_word:
      self->send(with.keeper,
                 gossip_frame{config.peer, static_cast<frame_kind>(kind),
                              std::string{message}});
      return;
    case frame_kind::exchange_ask:
    case frame_kind::exchange_answer:
    case frame_kind::exchange_end:
      self->send(with.repairs,
                 exchange_frame{config.peer, static_cast<frame_kind>(kind),
                                std::string{message}});
      return;
    case frame_kind::partitions:
      self->send(with.partitions,
                 partition_frame{config.peer, std::string{message}});
      return;
    case frame_kind::bus:
      if (with.bus)
        self->send(with.bus, gossip_frame{config.peer, frame_kind::bus,
                                          std::string{message}});
      return;
    case frame_kind::ping:
      if (wire::Ping ping; parse(message, ping)) {
        wire::Pong pong;
        pong.set_echo_us(ping.clock_us());
        pong.set_clock_us(node->wall_us());
        pong.set_machine_us(pong.clock_us()
                            + static_cast<uint64_t>(node->machine_ahead_us()));
        append_frame(out_, frame_kind::pong, pong);
        ++out_frames_;
      }
      return;
    case frame_kind::pong:
      if (wire::Pong pong; parse(message, pong)) {
        clock_.sample(pong.echo_us(), node->wall_us(), pong.clock_us());
        node->cluster.peers[config.peer].round_trip_us
          = static_cast<uint32_t>(clock_.round_trip_us());
        tell_clock(pong);
      }
      return;
    default:
      // Of a newer peer.
      return;
  }
}

void peer_link_state::tell_clock(const wire::Pong& pong) {
  if (clock_.most_us() == INT64_MAX)
    return;
  auto set = pong.machine_us() == 0
               ? 0
               : static_cast<int64_t>(pong.machine_us() - pong.clock_us());
  node->cluster.clocks.measured(
    config.peer, {clock_.offset_us() + set, clock_.most_us() + set});
}

void peer_link_state::take_request(std::string_view message) {
  if (!parse(message, request_))
    return;
  replica_op op;
  if (from_wire(request_, op)) {
    if (auto* transfer = op.find<record_transfer>())
      for (const auto& near : std::exchange(transfer->hand_on, {})) {
        to_neighbours_.push_back(op);
        to_neighbours_.back().id = near.second;
        to_neighbours_.back().as<record_transfer>().hand_on = {near};
      }
    to_replicas_[core::shard_of(op.slot, node->shards)].push_back(
      std::move(op));
    return;
  }
  answer_.Clear();
  answer_.set_id(request_.id());
  answer_.set_kind(static_cast<uint32_t>(answer_kind::failed));
  answer_.set_code(static_cast<uint32_t>(errc::bad_message));
  append_frame(out_, frame_kind::replica_answer, answer_);
  ++out_frames_;
}

void peer_link_state::take_forward(std::string_view message) {
  if (!parse(message, forward_))
    return;
  auto& put = *forward_.mutable_put();
  client_op op;
  auto& write = from_wire(put, op);
  write.forwarded = true;
  write.parked = put.parked();
  write.asked_us = put.asked_us();
  write.begin_by_us = put.begin_by_us();
  if (auto* value = op.find<value_write>())
    value->expires_at_ms = put.expires_at_ms();
  const auto* ks = view->find_keyspace(put.keyspace());
  op.id = forward_.id();
  op.keyspace = core::keyspace_id(put.keyspace());
  op.local = std::move(*put.mutable_local());
  op.epoch = {put.epoch_generation(), put.epoch_number()};
  // Whoever knows more may have a keyspace that is not known here yet.
  auto early = ks == nullptr && view->id() < op.epoch;
  if ((ks == nullptr && !early) || op.key.empty() || op.is<client_transact>()
      || op.level.level > core::consistency_level::number
      || write.quorum > core::quorum_kind::strict) {
    client_answers refusal;
    refusal.answers.emplace_back();
    refusal.answers.back().id = op.id;
    refusal.answers.back().verb = client_verb::put;
    refusal.answers.back().code = errc::bad_message;
    answer_all(refusal);
    return;
  }
  to_coordinator_.push_back(std::move(op));
}

void peer_link_state::charge(replica_answer& answer) {
  if (answer.bytes.empty())
    return;
  if (node->worker.answers->admits(answer.bytes.size())) {
    answer.charge = {node->worker.answers, answer.bytes.size()};
    return;
  }
  ++node->worker.counters.answers_refused;
  answer = refusal(answer.id, errc::overloaded,
                   node->me().name
                     + " has reached its memory limit for responses "
                       "(limits.answers-mb); try again later");
}

void peer_link_state::close(uint64_t correlation, replica_answer answer) {
  // Unknown ids belong to requests that were given up.
  if (correlation < first_ || correlation >= first_ + open_.size())
    return;
  auto& row = open_[correlation - first_];
  if (!row.open)
    return;
  row.open = false;
  credit_.closed();
  answer.id = row.id;
  auto to = std::move(row.from);
  while (!open_.empty() && !open_.front().open) {
    open_.pop_front();
    ++first_;
  }
  to_askers_.add(to, std::move(answer));
}

void peer_link_state::dispatch() {
  auto me = caf::actor_cast<replica_asker_actor>(self);
  for (size_t i = 0; i < to_replicas_.size(); ++i)
    if (!to_replicas_[i].empty())
      self->send(with.replicas[i],
                 replica_ops{me, take_batch(to_replicas_[i])});
  if (!to_neighbours_.empty()) {
    self->send(with.coordinator, replica_ops{me, std::move(to_neighbours_)});
    to_neighbours_.clear();
  }
  if (!to_coordinator_.empty()) {
    self->send(with.coordinator,
               client_ops{caf::actor_cast<client_asker_actor>(self),
                          std::move(to_coordinator_)});
    to_coordinator_.clear();
  }
  to_askers_.take_all([this](const auto& to, auto answers) {
    self->send(to, replica_answers{config.peer, std::move(answers)});
  });
}

} // namespace covey
