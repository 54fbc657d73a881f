#include "covey/actors/cluster/peer_channel.hpp"

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/actors/node/clock_ms.hpp"
#include "covey/core/base/spare_batches.hpp"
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

/// Received bytes are acknowledged in an otherwise empty batch after this many,
/// or after an eighth of the peer's credit.
constexpr uint64_t max_unacknowledged_bytes = 1 << 20;

/// A larger buffer is freed once its batch has been sent.
constexpr size_t max_kept_batch_bytes = 16 << 10;

/// A partition frame of this size ends its batch, and is not copied into it.
constexpr size_t min_uncopied_frame_bytes = 8 << 10;

/// Without this, a batch of large values is copied each time its buffer grows.
void reserve_for(const std::vector<replica_op>& ops, std::string& buffer,
                 size_t max_batch_bytes) {
  constexpr size_t usual_header_bytes = 48;
  auto size = buffer.size();
  for (auto i = ops.begin(); i != ops.end() && size < max_batch_bytes; ++i)
    size += usual_header_bytes + i->key.size() + i->payload().size();
  if (size > buffer.capacity())
    buffer.reserve(size);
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
    credit_(config.max_bytes_under_way, config.max_requests,
            node_->worker.links_under_way),
    heartbeat_(config.heartbeat_ms, config.timeout_ms),
    outstanding_(first_correlation_id(config.seed)),
    incoming_(self, std::move(servers), node_->worker.index) {}

void peer_channel::open(channel_session session) {
  session_ = std::move(session);
  proxy_
    = worker_proxy::of(caf::actor_cast<caf::strong_actor_ptr>(session_.remote));
  received_ = reported_ = 0;
  clock_.reset();
  clock_.assume(node_->wall_us(), session_.peer_clock_us);
  heartbeat_.start(clock_ms(self_->system().clock()));
  append_ping();
}

void peer_channel::close() {
  session_ = {};
  proxy_ = nullptr;
  outstanding_.take_all([this](const auto& x) {
    responses_.add(x.from, refusal(x.id, errc::connection_lost));
  });
  credit_.reset();
  flush();
}

void peer_channel::send(replica_ops& ops) {
  auto now_us = node_->wall_us();
  auto add = [&](uint64_t id, uint64_t deadline_us) {
    credit_.opened();
    return outstanding_.add({ops.from, id, deadline_us});
  };
  heartbeat_.note_use();
  reserve_for(ops.ops, batch_, config_.burst_bytes);
  for (auto& op : ops.ops) {
    auto* transfer = op.find<record_transfer>();
    auto code = errc::none;
    if (!is_open())
      code = errc::unavailable;
    else if (op.deadline_us < now_us)
      code = errc::deadline_expired;
    else if (!credit_.admits(batch_.size() + op.key.size()
                             + op.payload().size()))
      code = errc::overloaded;
    if (code != errc::none) {
      responses_.add(ops.from, refusal(op.id, code));
      if (transfer != nullptr)
        for (const auto& near : transfer->relay_to)
          responses_.add(ops.from, refusal(near.second, code));
      continue;
    }
    auto correlation = add(op.id, op.deadline_us);
    if (transfer != nullptr)
      for (auto& near : transfer->relay_to)
        near.second = add(near.second, op.deadline_us);
    append_request(op, correlation);
    if (batch_.size() >= config_.burst_bytes)
      flush();
  }
  recycle(ops.ops);
}

void peer_channel::append_request(const replica_op& op, uint64_t correlation) {
  if (op.verb() != replica_verb::forward) {
    to_wire_without_record(op, request_);
    request_.set_id(correlation);
    request_.set_deadline_us(clock_.to_peer(op.deadline_us));
    append_frame(batch_, frame_kind::replica_request, request_,
                 {wire::ReplicaRequest::kRecordFieldNumber, op.payload()});
    ++batch_frames_;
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
  append(frame_kind::forward, forward_);
}

void peer_channel::send(replica_answers& answers) {
  if (!is_open())
    return;
  for (auto& a : answers.answers) {
    if (!a.bytes.empty()
        && !credit_.admits_answer(batch_.size() + a.bytes.size())) {
      ++node_->worker.counters.peer_answers_refused;
      a = refusal(a.id, errc::overloaded,
                  node_->me().name
                    + " has too many response bytes in flight to " + peer().name
                    + "; try again later");
    }
    to_wire_without_bytes(a, answer_);
    a.charge = {};
    append_frame(batch_, frame_kind::replica_answer, answer_,
                 {wire::ReplicaAnswer::kBytesFieldNumber, a.bytes.view()});
    ++batch_frames_;
    a.bytes = {};
    if (batch_.size() >= config_.burst_bytes)
      flush();
  }
  recycle(answers.answers);
}

void peer_channel::send(const client_answers& answers) {
  for (const auto& a : answers.answers) {
    forwarded_.Clear();
    forwarded_.set_id(a.id);
    to_wire(a, view_->id(), *forwarded_.mutable_reply());
    append(frame_kind::forwarded, forwarded_);
  }
}

void peer_channel::send(const partition_frame& frame) {
  // Raft and the batch router send again what is lost. Small frames always go,
  // so that a backlog does not look like a failed host.
  constexpr size_t small_frame_bytes = 4 << 10;
  if (!is_open()
      || (frame.bytes.size() > small_frame_bytes
          && credit_.bytes_under_way() > config_.max_bytes_under_way))
    return;
  heartbeat_.note_use();
  ++batch_frames_;
  if (proxy_ == nullptr || frame.bytes.size() < min_uncopied_frame_bytes)
    return append_frame(batch_, frame_kind::partitions, frame.bytes.view());
  append_frame_header(batch_, frame_kind::partitions, frame.bytes.size());
  send_batch(batch_, std::exchange(batch_frames_, 0), frame.bytes);
}

void peer_channel::append(frame_kind kind,
                          const google::protobuf::MessageLite& message) {
  if (!is_open())
    return;
  append_frame(batch_, kind, message);
  ++batch_frames_;
}

void peer_channel::append_ping() {
  wire::Ping ping;
  ping.set_clock_us(node_->wall_us());
  append(frame_kind::ping, ping);
}

void peer_channel::send_now(frame_kind kind, std::string_view message) {
  if (!is_open())
    return;
  std::string bytes;
  append_frame(bytes, kind, message);
  send_batch(bytes, 1);
}

void peer_channel::send_batch(std::string& bytes, uint32_t frames,
                              std::string_view more_bytes) {
  // Flow control counts the uncompressed size.
  credit_.sent(bytes.size() + more_bytes.size());
  reported_ = received_;
  auto& counters = node_->worker.counters;
  ++counters.bursts_sent;
  counters.frames_sent += frames;
  if (session_.compresses)
    pack(bytes.append(std::exchange(more_bytes, {})));
  if (peer().data_centre != node_->me().data_centre)
    counters.far_bytes += bytes.size() + more_bytes.size();
  if (proxy_ == nullptr
      || !proxy_->try_send({self_.get()->id(), proxy_->id(), session_.id,
                            received_, bytes, more_bytes}))
    self_->send(session_.remote, burst_atom::value, session_.id, received_,
                std::exchange(bytes.append(more_bytes), {}));
  bytes.clear();
  if (bytes.capacity() > max_kept_batch_bytes)
    bytes.shrink_to_fit();
}

void peer_channel::flush() {
  auto threshold = std::clamp<uint64_t>(config_.max_bytes_under_way / 8, 1,
                                        max_unacknowledged_bytes);
  if (is_open() && (!batch_.empty() || received_ - reported_ >= threshold))
    send_batch(batch_, batch_frames_);
  batch_.clear();
  batch_frames_ = 0;
  incoming_.dispatch();
  responses_.take_all([this](const auto& to, auto answers) {
    self_->send(to, replica_answers{config_.peer, std::move(answers)});
  });
}

std::string peer_channel::receive(uint64_t acknowledged, std::string bytes) {
  heartbeat_.heard(clock_ms(self_->system().clock()));
  credit_.acknowledged(acknowledged);
  if (is_packed(bytes)) {
    auto unpacked = unpack(bytes);
    if (!unpacked)
      return "received a corrupt compressed batch";
    bytes = std::move(*unpacked);
  }
  core::shared_bytes burst{std::move(bytes)};
  received_ += burst.size();
  burst_reader frames{burst.view()};
  frame_kind kind{};
  std::string_view message;
  while (frames.next(kind, message))
    receive_frame(burst, kind, message);
  if (!frames.ok())
    node_->log->warn("peer-link: dropped the rest of a malformed batch from {}",
                     peer().name);
  return {};
}

void peer_channel::receive_frame(const core::shared_bytes& burst,
                                 frame_kind kind, std::string_view message) {
  switch (kind) {
    case frame_kind::replica_request:
      if (auto invalid = incoming_.add_replica_request(burst, message)) {
        auto answer = refusal(*invalid, errc::bad_message);
        to_wire(answer, answer_);
        append(frame_kind::replica_answer, answer_);
      }
      return;
    case frame_kind::replica_answer:
      if (raw_field bytes{wire::ReplicaAnswer::kBytesFieldNumber, {}};
          parse(message, answer_, bytes)) {
        auto answer = from_wire(answer_);
        if (answer.bytes.empty())
          answer.bytes = response_in(burst, bytes.bytes);
        charge(answer);
        auto id = answer.id;
        complete(id, std::move(answer));
      }
      return;
    case frame_kind::forward:
      if (auto invalid = incoming_.add_forward(message, *view_)) {
        client_answers refused;
        auto& answer = refused.answers.emplace_back();
        answer.id = *invalid;
        answer.verb = client_verb::put;
        answer.code = errc::bad_message;
        send(refused);
      }
      return;
    case frame_kind::forwarded:
      if (parse(message, forwarded_)) {
        replica_answer answer;
        answer.kind = answer_kind::forwarded;
        answer.bytes = forwarded_.reply().SerializeAsString();
        complete(forwarded_.id(), std::move(answer));
      }
      return;
    case frame_kind::partitions:
      incoming_.send_partition_frame({config_.peer, burst.slice(message)});
      return;
    default:
      receive_heartbeat(kind, message);
      if (on_frame_)
        on_frame_(kind, message);
  }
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
  if (wire::Pong pong; kind == frame_kind::pong && parse(message, pong))
    clock_.sample(pong.echo_us(), node_->wall_us(), pong.clock_us());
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

void peer_channel::complete(uint64_t correlation, replica_answer&& answer) {
  // Unknown IDs belong to requests that have expired.
  if (auto request = outstanding_.take(correlation)) {
    credit_.closed();
    answer.id = request->id;
    responses_.add(request->from, std::move(answer));
  }
}

std::string peer_channel::tick(uint64_t idle_ms) {
  using action = core::link_heartbeat::action;
  auto now_ms = clock_ms(self_->system().clock());
  if (!outstanding_.empty())
    heartbeat_.note_use();
  auto next = heartbeat_.tick(now_ms, idle_ms);
  if (next == action::time_out)
    return "no message received for "
           + std::to_string(heartbeat_.silence_ms(now_ms)) + " ms";
  if (next == action::ping)
    append_ping();
  outstanding_.take_expired(node_->wall_us(), [this](const auto& x) {
    credit_.closed();
    responses_.add(x.from, refusal(x.id, errc::timed_out));
  });
  return {};
}

} // namespace covey
