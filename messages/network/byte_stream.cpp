#include "covey/messages/network/byte_stream.hpp"

#include "covey/messages/network/socket_activity.hpp"

#include <caf/io/network/default_multiplexer.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <utility>

namespace covey::network {

namespace {

using caf::io::network::operation;

/// Bytes that one connection reads before others get their turn.
constexpr size_t bytes_per_event = 512 << 10;
/// Input grows in such steps, and by doubling.
constexpr size_t input_step = 64 << 10;
/// Read at once, whatever it holds: CAF asks for the header of a message, then
/// for the rest. What is larger is read to where it belongs.
constexpr size_t ahead_bytes = 64 << 10;
/// Replaces `ahead_bytes` if messages announce their size, so that most of a
/// large one is read to where it belongs.
constexpr size_t sized_ahead_bytes = 8 << 10;

/// Copying less than this is cheaper than passing pieces to the kernel.
constexpr size_t min_uncopied_bytes = 2 << 10;
/// Larger buffers are given back once they are empty.
constexpr size_t kept_bytes = 1 << 20;
/// What is left to send at the end may wait so long for the peer.
constexpr unsigned goodbye_ms = 10'000;

void clear(std::vector<char>& x) {
  x.clear();
  if (x.capacity() > kept_bytes)
    std::vector<char>{}.swap(x);
}

io_step plain_result(ssize_t n, size_t& moved, io_step if_blocked) {
  if (n > 0) {
    moved = static_cast<size_t>(n);
    return io_step::done;
  }
  auto blocked = n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
  return blocked ? if_blocked : io_step::failed;
}

} // namespace

byte_stream::byte_stream(caf::io::network::default_multiplexer& loop,
                         native_socket socket,
                         std::unique_ptr<tls_session> session, events on)
  : event_handler(loop, socket), session_(std::move(session)),
    on_(std::move(on)), shaking_hands_(session_ != nullptr) {
  // nop
}

void byte_stream::start(const manager_ptr& manager) {
  // The loop may not have carried out yet that we stop: then it goes on.
  auto was_reading = reader_ != nullptr;
  if (!was_reading)
    reader_ = manager;
  event_handler::activate();
  has_unseen_input_
    = session_ && !shaking_hands_ && session_->has_buffered_input();
  // Not at once: our caller is the manager, which a failure would re-enter.
  if (has_unseen_input_ || (shaking_hands_ && !was_reading))
    want_writable(true);
  if (!was_reading)
    flush();
}

void byte_stream::allow_half_close() {
  allows_half_close_ = true;
  if (session_)
    session_->allow_unannounced_end();
}

void byte_stream::configure_read(caf::io::receive_policy::config config) {
  most_ = std::max<size_t>(config.second, 1);
  least_ = config.first == caf::io::receive_policy_flag::at_most ? 1 : most_;
}

void byte_stream::flush() {
  if (overfull() || shaking_hands_ || state_.writing || output_.empty()
      || !reader_)
    return;
  // Most of what is sent fits: then the loop need not be asked. Whatever calls
  // our manager back is left to the loop.
  size_t moved = 0;
  if (state_.ack_writes || state_.shutting_down
      || send(output_.data(), output_.size(), moved) != io_step::done)
    moved = 0;
  if (moved == output_.size())
    return clear(output_);
  state_.writing = true;
  next_write();
  sent_ = moved;
  want_writable(true);
}

void byte_stream::write(const pieces& bytes) {
  auto size = bytes[0].size() + bytes[1].size() + bytes[2].size();
  size_t moved = 0;
  if (size >= min_uncopied_bytes && !session_ && reader_ && output_.empty()
      && !state_.writing && !state_.ack_writes && !state_.shutting_down) {
    std::array<iovec, std::tuple_size_v<pieces>> parts{};
    for (size_t i = 0; i < parts.size(); ++i)
      parts[i] = {const_cast<char*>(bytes[i].data()), bytes[i].size()};
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = parts.size();
    has_written_to_socket = true;
    // After a failure, `flush` fails too, and the loop ends the connection.
    plain_result(::sendmsg(fd(), &message, MSG_NOSIGNAL), moved,
                 io_step::wants_write);
  }
  for (auto piece : bytes) {
    auto sent = std::min(moved, piece.size());
    moved -= sent;
    if (sent < piece.size())
      output_.insert(output_.end(), piece.begin() + sent, piece.end());
  }
  flush();
}

bool byte_stream::overfull() {
  if (!overfull_ && output_.size() + sending_.size() - sent_ > max_unsent_) {
    overfull_ = true;
    if (on_.overfull)
      on_.overfull();
    // Not at once, as in start(): the loop will find the socket at its end.
    ::shutdown(fd(), SHUT_RDWR);
  }
  if (overfull_)
    buffer{}.swap(output_);
  return overfull_;
}

void byte_stream::abort() {
  // The manager may let go of us.
  auto guard = reader_ ? reader_ : writer_;
  want_writable(false);
  tell_lost();
  // Also if the manager has paused reading.
  if (guard)
    guard->io_failure(&backend(), operation::read);
  stop();
}

void byte_stream::stop() {
  auto guard = reader_;
  keeps_reader_ = has_unseen_input_ = false;
  passivate();
  // The loop reports removals only of what it had begun to watch.
  if ((eventbf() & caf::io::network::input_mask) == 0)
    reader_.reset();
}

void byte_stream::handle_event(operation op) {
  if (op == operation::propagate_error) {
    abort();
    return;
  }
  if (shaking_hands_) {
    shake_hands();
    return;
  }
  if (op == operation::write) {
    auto guard = writer_;
    if (std::exchange(has_unseen_input_, false) && state_.writing)
      read_some();
    else
      write_some();
    return;
  }
  if (write_waits_for_read_) {
    write_waits_for_read_ = false;
    want_writable(true);
  }
  read_some();
}

io_step byte_stream::detect_plaintext() {
  constexpr char tls_handshake_record = 0x16;
  char first = 0;
  size_t moved = 0;
  auto result = plain_result(::recv(fd(), &first, 1, MSG_PEEK), moved,
                             io_step::wants_read);
  if (result != io_step::done)
    return result;
  session_->allows_plaintext = false;
  if (first == tls_handshake_record)
    return session_->shake_hands();
  session_.reset();
  return io_step::done;
}

void byte_stream::shake_hands() {
  switch (session_->allows_plaintext ? detect_plaintext()
                                     : session_->shake_hands()) {
    case io_step::wants_read:
      want_writable(false);
      return;
    case io_step::wants_write:
      want_writable(true);
      return;
    case io_step::failed:
      abort();
      return;
    case io_step::done:
      break;
  }
  shaking_hands_ = false;
  if (session_)
    session_->read_ahead();
  want_writable(false);
  if (on_.established)
    on_.established(session_ ? session_->peer() : core::transport_identity{});
  flush();
}

void byte_stream::read_some() {
  auto guard = reader_;
  size_t taken = 0;
  has_unseen_input_ = false;
  if (session_)
    session_->resume_socket();
  while (reader_) {
    if (taken >= bytes_per_event && !session_)
      return;
    // What TLS has buffered does not show on the socket, and must be read now.
    if (taken >= bytes_per_event)
      session_->pause_socket();
    size_t moved = 0;
    auto limit = least_ == most_ ? sized_ahead_bytes : ahead_bytes;
    auto ahead = most_ - received_ < limit;
    switch (ahead ? read_ahead(limit, moved) : read_wanted(moved)) {
      case io_step::wants_read:
        return;
      case io_step::wants_write:
        want_writable(true);
        return;
      case io_step::failed:
        if (allows_half_close_ && has_input_ended_)
          end_input();
        else
          abort();
        return;
      case io_step::done:
        break;
    }
    taken += moved;
    // The socket is empty: asking it again would only say so.
    if (session_ ? session_->is_drained() : ahead && moved < limit)
      return;
  }
}

io_step byte_stream::read_wanted(size_t& moved) {
  if (input_.size() < most_ && input_.size() <= received_)
    input_.resize(
      std::min(most_, std::max(input_.size() * 2, received_ + input_step)));
  auto room = std::min(input_.size(), most_) - received_;
  auto result = receive(input_.data() + received_, room, moved);
  received_ += moved;
  if (result == io_step::done && received_ >= least_ && !take(input_.data()))
    return io_step::wants_read;
  return result;
}

io_step byte_stream::read_ahead(size_t limit, size_t& moved) {
  static thread_local std::vector<char> bytes(ahead_bytes);
  // A manager that needs a whole message in the input buffer copies it there.
  // All connections share that buffer, so it stays in the processor's cache.
  static thread_local buffer shared_input;
  auto result = receive(bytes.data(), limit, moved);
  for (size_t i = 0; i < moved && reader_;) {
    auto size = std::min(most_ - received_, moved - i);
    const auto* next = bytes.data() + i;
    auto is_whole = received_ == 0 && size >= least_;
    if (is_whole) {
      input_.swap(shared_input);
    } else {
      input_.resize(received_);
      input_.insert(input_.end(), next, next + size);
    }
    received_ += size;
    i += size;
    auto reads_on = received_ < least_ || take(is_whole ? next : input_.data());
    if (is_whole)
      input_.swap(shared_input);
    if (!reads_on)
      return io_step::wants_read;
  }
  return result;
}

bool byte_stream::take(const char* bytes) {
  auto more = reader_->consume(&backend(), bytes, received_);
  received_ = 0;
  clear(input_);
  if (!more)
    stop();
  return more;
}

void byte_stream::end_input() {
  // A socket at its end is always readable.
  keeps_reader_ = true;
  passivate();
  take(input_.data());
}

void byte_stream::write_some() {
  if (!state_.writing) {
    // A read wanted to write; it goes on now.
    want_writable(false);
    read_some();
    return;
  }
  auto guard = writer_;
  size_t moved = 0;
  switch (send(sending_.data() + sent_, sending_.size() - sent_, moved)) {
    case io_step::wants_read:
      write_waits_for_read_ = true;
      want_writable(false);
      return;
    case io_step::wants_write:
      return;
    case io_step::failed:
      abort();
      return;
    case io_step::done:
      break;
  }
  sent_ += moved;
  if (state_.ack_writes && writer_)
    writer_->data_transferred(&backend(), moved,
                              sending_.size() - sent_ + output_.size());
  if (sent_ == sending_.size())
    next_write();
}

void byte_stream::next_write() {
  sent_ = 0;
  clear(sending_);
  sending_.swap(output_);
  if (!sending_.empty())
    return;
  // The second buffer is needed only while the socket is full.
  buffer{}.swap(sending_);
  state_.writing = false;
  want_writable(false);
  if (state_.shutting_down)
    say_goodbye();
}

void byte_stream::want_writable(bool wanted) {
  if (wanted == watches_writable_)
    return;
  watches_writable_ = wanted;
  if (!wanted) {
    backend().del(operation::write, fd(), this);
    if ((eventbf() & caf::io::network::output_mask) == 0)
      writer_.reset();
    return;
  }
  if (!writer_)
    writer_ = reader_;
  backend().add(operation::write, fd(), this);
}

void byte_stream::removed_from_loop(operation op) {
  // The last of the two may destroy us.
  if (op == operation::read && !keeps_reader_)
    reader_.reset();
  else if (op == operation::write)
    writer_.reset();
}

void byte_stream::graceful_shutdown() {
  if (state_.shutting_down)
    return;
  state_.shutting_down = true;
  if (!state_.writing) {
    say_goodbye();
    return;
  }
  // Nobody looks after us any more: a frozen peer must not keep our bytes.
  ::setsockopt(fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &goodbye_ms,
               sizeof(goodbye_ms));
}

void byte_stream::tell_lost() {
  auto lost = std::move(on_.lost);
  on_ = {};
  if (lost)
    lost(session_ ? session_->reason() : std::string{});
}

void byte_stream::say_goodbye() {
  tell_lost();
  if (session_)
    session_->close();
  ::shutdown(fd(), SHUT_WR);
}

io_step byte_stream::receive(char* to, size_t size, size_t& moved) {
  if (session_) {
    auto result = session_->read(to, size, moved);
    has_input_ended_ = result == io_step::failed && session_->has_input_ended();
    return result;
  }
  auto count = ::recv(fd(), to, size, MSG_NOSIGNAL);
  has_input_ended_ = count == 0;
  return plain_result(count, moved, io_step::wants_read);
}

io_step byte_stream::send(const char* from, size_t size, size_t& moved) {
  has_written_to_socket = true;
  if (session_)
    return session_->write(from, size, moved);
  return plain_result(::send(fd(), from, size, MSG_NOSIGNAL), moved,
                      io_step::wants_write);
}

} // namespace covey::network
