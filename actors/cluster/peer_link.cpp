// The peer link's traffic towards the peer.

#include "covey/actors/cluster/peer_link.hpp"

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/actors/node/batch.hpp"
#include "covey/actors/node/outbox.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>

namespace covey {

namespace {

/// The peer is told of bytes taken, without anything else to send, after this
/// many or an eighth of what it may have under way.
constexpr uint64_t bytes_per_word = 1 << 20;

} // namespace

void peer_link_state::refuse(const replica_asker_actor& to, uint64_t id,
                             errc code) {
  to_askers_.add(to, refusal(id, code));
}

void peer_link_state::send_all(replica_ops& ops) {
  auto now_us = node->wall_us();
  auto refuse_all = [&](const replica_op& op, errc code) {
    refuse(ops.from, op.id, code);
    if (const auto* transfer = op.find<record_transfer>())
      for (const auto& near : transfer->hand_on)
        refuse(ops.from, near.second, code);
  };
  auto open = [&](uint64_t id, uint64_t deadline_us) {
    credit_.opened();
    open_.push_back({ops.from, id, deadline_us, true});
    return first_ + open_.size() - 1;
  };
  for (auto& op : ops.ops) {
    if (phase_ != phase::up) {
      refuse_all(op, errc::unavailable);
      continue;
    }
    if (op.deadline_us < now_us) {
      refuse_all(op, errc::deadline_expired);
      continue;
    }
    auto size = op.key.size() + op.payload().size();
    if (!credit_.admits(out_.size() + size)) {
      refuse_all(op, errc::overloaded);
      continue;
    }
    auto correlation = open(op.id, op.deadline_us);
    if (auto* transfer = op.find<record_transfer>())
      for (auto& near : transfer->hand_on)
        near.second = open(near.second, op.deadline_us);
    if (op.verb() == replica_verb::forward) {
      forward_.Clear();
      forward_.set_id(correlation);
      // These bytes are our own serialization.
      parse(op.payload(), *forward_.mutable_put());
      forward_.mutable_put()->set_deadline_us(clock_.to_peer(op.deadline_us));
      auto& put = *forward_.mutable_put();
      put.set_asked_us(clock_.to_peer(put.asked_us()));
      if (put.begin_by_us() != 0)
        put.set_begin_by_us(clock_.to_peer(put.begin_by_us()));
      append_frame(out_, frame_kind::forward, forward_);
    } else {
      to_wire(op, request_);
      request_.set_id(correlation);
      request_.set_deadline_us(clock_.to_peer(op.deadline_us));
      append_frame(out_, frame_kind::replica_request, request_);
    }
    ++out_frames_;
    if (out_.size() >= config.burst_bytes)
      flush();
  }
}

void peer_link_state::answer_all(replica_answers& answers) {
  if (phase_ != phase::up)
    return;
  for (auto& a : answers.answers) {
    fit(a);
    to_wire(a, answer_);
    a.charge = {};
    append_frame(out_, frame_kind::replica_answer, answer_);
    ++out_frames_;
    if (out_.size() >= config.burst_bytes)
      flush();
  }
}

void peer_link_state::fit(replica_answer& answer) {
  if (answer.bytes.empty()
      || credit_.admits_answer(out_.size() + answer.bytes.size()))
    return;
  ++node->worker.counters.peer_answers_refused;
  answer
    = refusal(answer.id, errc::overloaded,
              node->me().name + " has too many response bytes in flight to "
                + peer().name + "; try again later");
}

void peer_link_state::answer_all(client_answers& answers) {
  if (phase_ != phase::up)
    return;
  for (auto& a : answers.answers) {
    forwarded_.Clear();
    forwarded_.set_id(a.id);
    to_wire(a, view->id(), *forwarded_.mutable_reply());
    append_frame(out_, frame_kind::forwarded, forwarded_);
    ++out_frames_;
  }
}

void peer_link_state::gossip(const gossip_frame& frame) {
  if (phase_ != phase::up)
    return;
  // A burst of its own: it waits for nothing that is gathered.
  std::string bytes;
  append_frame(bytes, frame.kind, std::string_view{frame.message});
  send_burst(std::move(bytes), 1);
}

void peer_link_state::send_partition_frame(const partition_frame& frame) {
  // Raft and the batch router send again what is lost. Small frames always go,
  // so that a backlog does not look like a failed host.
  constexpr size_t small_frame_bytes = 4 << 10;
  if (phase_ != phase::up
      || (frame.bytes.size() > small_frame_bytes
          && credit_.bytes_under_way() > config.max_bytes_under_way))
    return;
  append_frame(out_, frame_kind::partitions, std::string_view{frame.bytes});
  ++out_frames_;
}

void peer_link_state::send_burst(std::string bytes, uint32_t frames) {
  // What it takes there once it is unpacked.
  credit_.sent(bytes.size());
  told_ = received_;
  ++node->worker.counters.bursts_sent;
  node->worker.counters.frames_sent += frames;
  if (packs_)
    pack(bytes);
  if (is_far())
    node->worker.counters.far_bytes += bytes.size();
  self->send(remote_, burst_atom::value, session_, received_, std::move(bytes));
}

void peer_link_state::exchange(exchange_frame& frame) {
  // What is dropped is asked for again, in another exchange.
  if (phase_ == phase::up && bulk_.size() < config.max_bulk)
    bulk_.push_back(std::move(frame));
}

void peer_link_state::send_bulk() {
  while (!bulk_.empty() && phase_ == phase::up
         && credit_.bytes_under_way() < config.max_bytes_beside_bulk) {
    std::string bytes;
    append_frame(bytes, bulk_.front().kind,
                 std::string_view{bulk_.front().message});
    bulk_.pop_front();
    send_burst(std::move(bytes), 1);
  }
}

void peer_link_state::flush() {
  auto word
    = std::clamp<uint64_t>(config.max_bytes_under_way / 8, 1, bytes_per_word);
  if (phase_ == phase::up && (!out_.empty() || received_ - told_ >= word))
    send_burst(take_batch(out_), out_frames_);
  out_.clear();
  out_frames_ = 0;
  send_bulk();
  dispatch();
}

local_peer_link_actor::behavior_type
peer_link(loop_pointer<local_peer_link_actor, peer_link_state> self,
          const peer_link_config& config, const node_context_ptr& node,
          const peer_link_collaborators& collaborators) {
  auto& st = self->state;
  st.with = collaborators;
  // One does not go on without the other: a link that could not dial any more
  // would look alive.
  self->link_to(st.with.connector);
  st.start(config, node);
  self->set_down_handler([&st](const caf::down_msg& msg) {
    st.lost(msg.source);
  });
  auto done = [&st, self] {
    flush_when_idle(self, st.armed, [&st] {
      st.flush();
    });
  };
  return {
    [&st](burst_atom, uint64_t session, uint64_t taken,
          const std::string& bytes) {
      st.burst(session, taken, bytes);
    },
    [&st](const wire::PeerHello& in) {
      st.hello(in);
    },
    [&st](const wire::PeerWelcome& in) {
      st.welcome(in);
    },
    [&st, done](replica_ops& ops) {
      st.send_all(ops);
      done();
    },
    [&st, done](replica_answers& answers) {
      st.answer_all(answers);
      done();
    },
    [&st, done](client_answers& answers) {
      st.answer_all(answers);
      done();
    },
    [&st](view_atom, view_ptr& next) {
      st.view = std::move(next);
    },
    [&st](const gossip_frame& frame) {
      st.gossip(frame);
    },
    [&st, done](exchange_frame& frame) {
      st.exchange(frame);
      done();
    },
    [&st, done](const partition_frame& frame) {
      st.send_partition_frame(frame);
      done();
    },
    [&st](go_atom) {
      st.armed = false;
      st.flush();
    },
    [&st, done](tick_atom) {
      st.tick();
      done();
    },
  };
}

} // namespace covey
