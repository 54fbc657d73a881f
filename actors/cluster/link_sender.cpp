#include "covey/actors/cluster/link_sender.hpp"

#include "covey/actors/cluster/packed_burst.hpp"
#include "covey/core/base/bytes.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Received bytes are acknowledged in an otherwise empty batch after this many,
/// or after an eighth of the peer's credit.
constexpr uint64_t max_unacknowledged_bytes = 1 << 20;

/// A larger buffer is freed once its batch has been sent.
constexpr size_t max_kept_batch_bytes = 16 << 10;

/// A partition frame of this size ends its batch, and is not copied into it.
constexpr size_t min_uncopied_frame_bytes = 8 << 10;

/// The streams of partition frames have the numbers below these.
constexpr uint64_t request_stream = uint64_t{1} << 32;
constexpr uint64_t repair_stream = request_stream + 1;
constexpr uint64_t bus_stream = request_stream + 2;
constexpr uint64_t control_stream = request_stream + 3;

uint64_t stream_of_frame(frame_kind kind, size_t bytes) {
  switch (kind) {
    case frame_kind::exchange_ask:
    case frame_kind::exchange_answer:
    case frame_kind::exchange_end:
      return repair_stream;
    case frame_kind::bus:
      return bus_stream;
    default:
      return bytes > core::max_piece_bytes ? control_stream
                                           : core::urgent_stream;
  }
}

/// A transfer leaves most of the credit to requests and responses.
core::transfer_window window_within(uint64_t credit_bytes) {
  return core::transfer_window{credit_bytes / 4};
}

void append_number_frame(std::string& batch, frame_kind kind, uint64_t x) {
  std::string number;
  core::byte_writer{number}.varint(x);
  append_frame(batch, kind, number);
}

void clear_batch(std::string& batch) {
  batch.clear();
  if (batch.capacity() > max_kept_batch_bytes)
    batch.shrink_to_fit();
}

} // namespace

link_sender::link_sender(channel_owner self, const peer_link_config& config,
                         node_context_ptr node)
  : self_(self), node_(std::move(node)), max_bytes_(config.max_bytes_under_way),
    credit_(max_bytes_, config.max_requests, node_->worker.links_under_way),
    window_(window_within(max_bytes_)), queue_(max_bytes_),
    backlog_(node_->worker.links_under_way, 0) {}

void link_sender::open(channel_session session, bool crosses_data_centres) {
  session_ = std::move(session);
  crosses_data_centres_ = crosses_data_centres;
  proxy_
    = worker_proxy::of(caf::actor_cast<caf::strong_actor_ptr>(session_.remote));
}

void link_sender::close() {
  session_ = {};
  proxy_ = nullptr;
  credit_.reset();
  window_ = window_within(max_bytes_);
  queue_ = core::piece_queue{max_bytes_};
  backlog_.resize(0);
  must_mark_ = false;
  received_ = reported_ = 0;
  clear_batch(urgent_);
  clear_batch(requests_);
  frames_ = 0;
}

void link_sender::append_request(frame_kind kind,
                                 const google::protobuf::MessageLite& message,
                                 const raw_field& field) {
  if (!is_open())
    return;
  append_frame(requests_, kind, message, field);
  ++frames_;
}

void link_sender::append(frame_kind kind,
                         const google::protobuf::MessageLite& message) {
  if (!is_open())
    return;
  append_frame(urgent_, kind, message);
  ++frames_;
}

void link_sender::acknowledge_mark(uint64_t mark) {
  append_number_frame(urgent_, frame_kind::mark_ack, mark);
}

link_sender::batch_tail link_sender::tail_of(frame_kind kind,
                                             std::string_view message) {
  batch_tail result;
  if (kind != frame_kind::batch)
    append_frame_header(result.header, kind, message.size());
  result.bytes = message;
  return result;
}

link_sender::batch_tail link_sender::tail_of(const core::frame_piece& piece) {
  if (piece.is_whole())
    return tail_of(static_cast<frame_kind>(piece.kind), piece.bytes);
  batch_tail result;
  auto header = core::encode_piece_header(piece);
  append_frame_header(result.header, frame_kind::piece,
                      header.size() + piece.bytes.size());
  result.header += header;
  result.bytes = piece.bytes;
  result.is_piece = true;
  return result;
}

bool link_sender::may_pass(uint64_t stream, size_t bytes) const {
  if (stream == core::urgent_stream)
    return true;
  // The receiver would have to copy every request of a batch that is cut.
  auto max_bytes
    = stream == request_stream ? window_.whole_bytes() : window_.piece_bytes();
  return bytes <= max_bytes && !queue_.has(stream) && window_.has_spare_room();
}

void link_sender::enqueue(uint64_t stream, frame_kind kind,
                          core::shared_bytes bytes) {
  // A large entry must not use up the credit of requests.
  if (stream < request_stream)
    backlog_.resize(backlog_.bytes() + bytes.size());
  else
    credit_.sent(bytes.size());
  queue_.push(stream, static_cast<uint8_t>(kind), std::move(bytes));
}

void link_sender::send(const partition_frame& frame) {
  if (!is_open())
    return;
  // Raft and the batch router send again what is lost. Small frames go anyway,
  // so that a backlog does not look like a failed host.
  auto size = frame.bytes.size();
  auto is_small = size <= core::small_frame_bytes;
  auto is_paced = frame.stream != core::urgent_stream
                  && (!is_small || queue_.has(frame.stream));
  if (is_paced ? !queue_.admits(size)
               : !is_small && credit_.bytes_under_way() > max_bytes_)
    return;
  ++frames_;
  if (!is_paced)
    return send_unpaced(frame.bytes);
  if (!may_pass(frame.stream, size))
    return enqueue(frame.stream, frame_kind::partitions, frame.bytes);
  auto tail = tail_of(frame_kind::partitions, frame.bytes);
  tail.paced_bytes = size;
  write(urgent_, tail);
}

void link_sender::send_unpaced(const core::shared_bytes& partitions) {
  auto size = partitions.size();
  if (size > std::max(window_.whole_bytes(), core::max_piece_bytes)) {
    // Many small entries make a large frame. Its pieces show progress.
    auto step = window_.piece_bytes();
    for (size_t offset = 0; offset < size; offset += step) {
      core::frame_piece piece{
        core::urgent_stream, static_cast<uint8_t>(frame_kind::partitions), size,
        offset, partitions.slice(partitions.view().substr(offset, step))};
      write(urgent_, tail_of(piece));
    }
  } else if (proxy_ == nullptr || size < min_uncopied_frame_bytes) {
    append_frame(urgent_, frame_kind::partitions, partitions.view());
  } else {
    write(urgent_, tail_of(frame_kind::partitions, partitions));
  }
}

void link_sender::send_now(frame_kind kind, std::string_view message) {
  if (!is_open())
    return;
  ++frames_;
  auto stream = stream_of_frame(kind, message.size());
  if (!may_pass(stream, message.size())) {
    enqueue(stream, kind, core::shared_bytes::copy_of(message));
    return send_waiting();
  }
  auto tail = tail_of(kind, message);
  if (stream != core::urgent_stream)
    tail.paced_bytes = message.size();
  std::string batch;
  write(batch, tail);
}

void link_sender::send_waiting() {
  while (!queue_.empty()) {
    auto now_us = node_->wall_us();
    if (!window_.has_room(now_us))
      return;
    auto piece
      = queue_.pop(window_.piece_bytes(), window_.next_piece_bytes(now_us));
    auto tail = tail_of(piece);
    tail.paced_bytes = piece.bytes.size();
    if (piece.stream >= request_stream)
      tail.counted_bytes = piece.bytes.size();
    else if (piece.is_last())
      backlog_.resize(backlog_.bytes() - piece.frame_bytes);
    write(urgent_, tail);
  }
}

void link_sender::flush() {
  if (!is_open())
    return;
  if (!requests_.empty() && may_pass(request_stream, requests_.size())) {
    write(urgent_, {{}, requests_, requests_.size()});
    clear_batch(requests_);
  } else if (!requests_.empty()) {
    enqueue(request_stream, frame_kind::batch,
            core::shared_bytes::take(requests_));
  }
  // These frames go alone, so that they do not wait for a piece to arrive.
  if (!urgent_.empty())
    write(urgent_, {});
  send_waiting();
  if (received_ - reported_
      >= std::clamp<uint64_t>(max_bytes_ / 8, 1, max_unacknowledged_bytes))
    write(urgent_, {});
}

void link_sender::write(std::string& batch, const batch_tail& tail) {
  auto has_mark = (std::exchange(must_mark_, false) || tail.is_piece
                   || window_.needs_mark(batch.size() + tail.bytes.size()));
  if (has_mark)
    append_number_frame(batch, frame_kind::mark, window_.next_mark());
  if (!tail.header.empty())
    batch += tail.header;
  auto more_bytes = tail.bytes;
  // Flow control counts the uncompressed size.
  auto bytes = batch.size() + more_bytes.size();
  credit_.sent(bytes - tail.counted_bytes);
  reported_ = received_;
  if (crosses_data_centres_)
    pack(batch.append(std::exchange(more_bytes, {})));
  auto wire_bytes = batch.size() + more_bytes.size();
  window_.sent({bytes, wire_bytes, tail.paced_bytes});
  if (has_mark)
    window_.marked(node_->wall_us(), tail.is_piece);
  auto& counters = node_->worker.counters;
  ++counters.bursts_sent;
  counters.frames_sent += std::exchange(frames_, 0);
  if (crosses_data_centres_)
    counters.far_bytes += wire_bytes;
  if (proxy_ == nullptr
      || !proxy_->try_send({self_.get()->id(), proxy_->id(), session_.id,
                            received_, batch, more_bytes}))
    self_->send(session_.remote, burst_atom::value, session_.id, received_,
                std::exchange(batch.append(more_bytes), {}));
  clear_batch(batch);
}

} // namespace covey
