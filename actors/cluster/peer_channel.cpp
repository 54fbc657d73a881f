#include "covey/actors/cluster/peer_channel.hpp"

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/actors/node/clock_ms.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/messages/compact_frames.hpp"
#include "covey/messages/convert.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <random>
#include <utility>

namespace covey {

namespace {

/// A response is charged only for its own bytes, so a small one must not keep a
/// large batch in memory while its request waits for other replicas.
core::shared_bytes response_in(const core::shared_bytes& batch,
                               std::string_view bytes) {
  constexpr size_t large_batch_bytes = 256 << 10;
  constexpr size_t max_batch_to_response = 128;
  auto size = batch.buffer_size();
  return size > large_batch_bytes && size / max_batch_to_response > bytes.size()
           ? core::shared_bytes::copy_of(bytes)
           : batch.slice(bytes);
}

/// Without this, a batch of large values is copied each time its buffer grows.
/// The first of the `count` values stands for all.
void reserve_for(std::string& buffer, size_t count, size_t first_bytes,
                 size_t max_batch_bytes) {
  constexpr size_t usual_header_bytes = 48;
  auto each = usual_header_bytes + first_bytes;
  auto size = std::min(buffer.size() + count * each, max_batch_bytes + each);
  if (size > buffer.capacity())
    buffer.reserve(size);
}

size_t bytes_of_request(const replica_op& op) {
  return op.key.size() + op.payload().size();
}

uint64_t first_correlation_id(uint64_t seed) {
  return (std::mt19937_64{seed}() >> 1) | 1;
}

} // namespace

peer_channel::peer_channel(channel_owner self, const peer_link_config& config,
                           node_context_ptr node, request_servers servers,
                           frame_handler on_frame)
  : self_(self), config_(config), node_(std::move(node)),
    view_(node_->newest_view()), on_frame_(std::move(on_frame)),
    sender_(self, config, node_),
    heartbeat_(config.heartbeat_ms, config.timeout_ms),
    outstanding_(first_correlation_id(config.seed)),
    incoming_(self, std::move(servers), node_->worker.index) {}

void peer_channel::open(channel_session session) {
  sender_.open(std::move(session),
               peer().data_centre != node_->me().data_centre);
  clock_.reset();
  clock_.assume(node_->wall_us(), sender_.session().peer_clock_us);
  heartbeat_.start(clock_ms(self_->system().clock()));
  append_ping();
}

void peer_channel::close() {
  sender_.close();
  pieces_ = {};
  outstanding_.fail_until(UINT64_MAX, errc::connection_lost);
  flush();
}

void peer_channel::send(replica_ops& ops) {
  auto now_us = node_->wall_us();
  auto offset_us = static_cast<uint64_t>(clock_.offset_us());
  auto& batch = sender_.requests();
  compact_writer compact{batch};
  auto add = [&](uint64_t id, uint64_t deadline_us) {
    sender_.credit().opened();
    return outstanding_.add(ops.from, id, deadline_us);
  };
  heartbeat_.note_use();
  if (ops.ops.size() > 1)
    reserve_for(batch, ops.ops.size(), bytes_of_request(ops.ops.front()),
                config_.burst_bytes);
  for (auto& op : ops.ops) {
    auto* transfer = op.find<record_transfer>();
    auto code = errc::none;
    if (!is_open())
      code = errc::unavailable;
    else if (op.deadline_us < now_us)
      code = errc::deadline_expired;
    else if (!sender_.credit().admits(batch.size() + bytes_of_request(op)))
      code = errc::overloaded;
    if (code != errc::none) {
      outstanding_.refuse(ops.from, op.id, code);
      if (transfer != nullptr)
        for (const auto& near : transfer->relay_to)
          outstanding_.refuse(ops.from, near.second, code);
      continue;
    }
    auto correlation = add(op.id, op.deadline_us);
    if (transfer != nullptr)
      for (auto& near : transfer->relay_to)
        near.second = add(near.second, op.deadline_us);
    if (compact.append(op, correlation, op.deadline_us + offset_us))
      sender_.count_frame();
    else
      append_request(op, correlation);
    if (batch.size() >= config_.burst_bytes) {
      compact.finish();
      flush();
    }
  }
  compact.finish();
  recycle(ops.ops);
}

void peer_channel::append_request(const replica_op& op, uint64_t correlation) {
  if (op.verb() != replica_verb::forward) {
    to_wire_without_record(op, request_);
    request_.set_id(correlation);
    request_.set_deadline_us(clock_.to_peer(op.deadline_us));
    sender_.append_request(
      frame_kind::replica_request, request_,
      {wire::ReplicaRequest::kRecordFieldNumber, op.payload()});
    return;
  }
  forward_.Clear();
  forward_.set_id(correlation);
  auto& put = *forward_.mutable_put();
  // These bytes are our own serialization.
  parse(op.payload(), put);
  put.set_deadline_us(clock_.to_peer(op.deadline_us));
  put.set_asked_us(clock_.to_peer(put.asked_us()));
  if (put.begin_by_us() != 0)
    put.set_begin_by_us(clock_.to_peer(put.begin_by_us()));
  sender_.append_request(frame_kind::forward, forward_);
}

void peer_channel::send(replica_answers& answers) {
  if (!is_open())
    return;
  auto& batch = sender_.requests();
  compact_writer compact{batch};
  if (answers.answers.size() > 1)
    reserve_for(batch, answers.answers.size(),
                answers.answers.front().bytes.size(), config_.burst_bytes);
  for (auto& a : answers.answers) {
    if (!a.bytes.empty()
        && !sender_.credit().admits_answer(batch.size() + a.bytes.size())) {
      ++node_->worker.counters.peer_answers_refused;
      a = refusal(a.id, errc::overloaded,
                  node_->me().name
                    + " has too many response bytes in flight to " + peer().name
                    + "; try again later");
    }
    if (compact.append(a)) {
      sender_.count_frame();
    } else {
      to_wire_without_bytes(a, answer_);
      sender_.append_request(
        frame_kind::replica_answer, answer_,
        {wire::ReplicaAnswer::kBytesFieldNumber, a.bytes.view()});
    }
    if (!a.bytes.empty()) {
      a.charge = {};
      a.bytes = {};
    }
    if (batch.size() >= config_.burst_bytes) {
      compact.finish();
      flush();
    }
  }
  compact.finish();
  recycle(answers.answers);
}

void peer_channel::send(const client_answers& answers) {
  for (const auto& a : answers.answers) {
    forwarded_.Clear();
    forwarded_.set_id(a.id);
    to_wire(a, view_->id(), *forwarded_.mutable_reply());
    sender_.append_request(frame_kind::forwarded, forwarded_);
  }
}

void peer_channel::send(const partition_frame& frame) {
  heartbeat_.note_use();
  sender_.send(frame);
}

void peer_channel::append_ping() {
  wire::Ping ping;
  ping.set_clock_us(node_->wall_us());
  append(frame_kind::ping, ping);
}

void peer_channel::flush() {
  sender_.flush();
  incoming_.dispatch();
  outstanding_.take_responses([this](const auto& to, auto answers) {
    self_->send(to, replica_answers{config_.peer, std::move(answers)});
  });
}

std::string peer_channel::receive(uint64_t acknowledged,
                                  core::shared_bytes bytes) {
  heartbeat_.heard(clock_ms(self_->system().clock()));
  sender_.credit().acknowledged(acknowledged);
  if (is_packed(bytes)) {
    auto unpacked = unpack(bytes);
    if (!unpacked)
      return "received a corrupt compressed batch";
    bytes = std::move(*unpacked);
  }
  sender_.note_received(bytes.size());
  if (!receive_frames(bytes, true))
    return "received an invalid piece of a large frame";
  return {};
}

bool peer_channel::receive_frames(const core::shared_bytes& burst,
                                  bool may_have_pieces) {
  burst_reader frames{burst.view()};
  frame_kind kind{};
  std::string_view message;
  auto is_intact = true;
  while (is_intact && frames.next(kind, message))
    if (kind != frame_kind::piece)
      is_intact = receive_frame(burst, kind, message);
    else if (!may_have_pieces || !receive_piece(message))
      return false;
  if (!is_intact || !frames.ok())
    node_->log->warn("peer-link: dropped the rest of a malformed batch from {}",
                     peer().name);
  return true;
}

bool peer_channel::receive_piece(std::string_view message) {
  auto frame = pieces_.add(message);
  if (!frame)
    return false;
  ++node_->cluster.peers[config_.peer].transfer_progress;
  if (!frame->is_whole())
    return true;
  auto kind = static_cast<frame_kind>(frame->kind);
  if (kind == frame_kind::batch)
    return receive_frames(frame->bytes, false);
  receive_frame(frame->bytes, kind, frame->bytes);
  return true;
}

bool peer_channel::receive_frame(const core::shared_bytes& burst,
                                 frame_kind kind, std::string_view message) {
  auto refuse = [this](uint64_t id) {
    auto answer = refusal(id, errc::bad_message);
    to_wire(answer, answer_);
    sender_.append_request(frame_kind::replica_answer, answer_);
  };
  switch (kind) {
    case frame_kind::compact_requests:
      return incoming_.add_compact_requests(burst, message, refuse);
    case frame_kind::compact_answers:
      return receive_compact_answers(burst, message);
    case frame_kind::replica_request:
      if (auto invalid = incoming_.add_replica_request(burst, message))
        refuse(*invalid);
      break;
    case frame_kind::replica_answer:
      if (raw_field bytes{wire::ReplicaAnswer::kBytesFieldNumber, {}};
          parse(message, answer_, bytes))
        if (auto* answer = complete(answer_.id())) {
          answer_.set_id(answer->id);
          *answer = from_wire(answer_);
          if (answer->bytes.empty())
            answer->bytes = response_in(burst, bytes.bytes);
          charge(*answer);
        }
      break;
    case frame_kind::forward:
      if (auto invalid = incoming_.add_forward(message, *view_)) {
        client_answers refused;
        auto& answer = refused.answers.emplace_back();
        answer.id = *invalid;
        answer.verb = client_verb::put;
        answer.code = errc::bad_message;
        send(refused);
      }
      break;
    case frame_kind::forwarded:
      if (parse(message, forwarded_))
        if (auto* answer = complete(forwarded_.id())) {
          answer->kind = answer_kind::forwarded;
          answer->bytes = forwarded_.reply().SerializeAsString();
        }
      break;
    case frame_kind::partitions:
      incoming_.send_partition_frame({config_.peer, burst.slice(message)});
      break;
    case frame_kind::mark:
      sender_.acknowledge_mark(core::byte_reader{message}.varint());
      break;
    case frame_kind::mark_ack:
      if (sender_.window().acknowledged(core::byte_reader{message}.varint(),
                                        node_->wall_us()))
        ++node_->cluster.peers[config_.peer].transfer_progress;
      break;
    default:
      receive_heartbeat(kind, message);
      if (on_frame_)
        on_frame_(kind, message);
  }
  return true;
}

bool peer_channel::receive_compact_answers(const core::shared_bytes& burst,
                                           std::string_view message) {
  compact_answer_reader in{message};
  while (in.next()) {
    auto* answer = complete(in.id());
    if (answer == nullptr)
      continue;
    in.read(*answer);
    if (!in.record().empty()) {
      answer->bytes = response_in(burst, in.record());
      charge(*answer);
    }
  }
  return in.ok();
}

void peer_channel::receive_heartbeat(frame_kind kind,
                                     std::string_view message) {
  if (wire::Ping ping; kind == frame_kind::ping && parse(message, ping)) {
    wire::Pong pong;
    pong.set_echo_us(ping.clock_us());
    pong.set_clock_us(node_->wall_us());
    pong.set_machine_us(pong.clock_us()
                        + static_cast<uint64_t>(node_->machine_ahead_us()));
    append(frame_kind::pong, pong);
  }
  if (wire::Pong pong; kind == frame_kind::pong && parse(message, pong)) {
    auto now_us = node_->wall_us();
    clock_.sample(pong.echo_us(), now_us, pong.clock_us());
    if (now_us < pong.echo_us())
      return;
    sender_.window().note_round_trip(now_us - pong.echo_us(), now_us);
    heartbeat_.note_round_trip((now_us - pong.echo_us()) / 1000,
                               clock_.round_trip_us() / 1000);
  }
}

void peer_channel::charge(replica_answer& answer) {
  if (answer.bytes.empty())
    return;
  if (node_->worker.answers->admits(answer.bytes.size())) {
    answer.charge = {node_->worker.answers, answer.bytes.size()};
    return;
  }
  ++node_->worker.counters.answers_refused;
  answer = refusal(answer.id, errc::overloaded,
                   node_->me().name
                     + " has reached its memory limit for responses "
                       "(limits.answers-mb); try again later");
}

replica_answer* peer_channel::complete(uint64_t correlation) {
  // Unknown IDs belong to requests that have expired.
  auto* result = outstanding_.complete(correlation);
  if (result != nullptr)
    sender_.credit().closed();
  return result;
}

std::string peer_channel::tick(uint64_t idle_ms) {
  using action = core::link_heartbeat::action;
  auto now_ms = clock_ms(self_->system().clock());
  if (!outstanding_.empty())
    heartbeat_.note_use();
  auto next = heartbeat_.tick(now_ms, ping_ms(idle_ms));
  if (next == action::time_out)
    return "no message received for "
           + std::to_string(heartbeat_.silence_ms(now_ms)) + " ms";
  if (next == action::ping) {
    append_ping();
    sender_.repeat_mark();
  }
  sender_.credit().closed(
    outstanding_.fail_until(node_->wall_us() - 1, errc::timed_out));
  return {};
}

} // namespace covey
