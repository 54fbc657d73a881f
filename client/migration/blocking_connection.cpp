#include "covey/client/migration/blocking_connection.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/messages/network/socket.hpp"

#include <cerrno>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

using network::io_step;

constexpr std::chrono::milliseconds connect_timeout{5000};
constexpr size_t receive_bytes = 64 << 10;

} // namespace

blocking_connection::~blocking_connection() {
  close({});
}

void blocking_connection::close(std::string why) {
  if (!is_open())
    return;
  tls_.reset();
  ::close(std::exchange(socket_, -1));
  error_ = std::move(why);
}

bool blocking_connection::connect(const node_address& to,
                                  const network::tls_context_ptr& tls) {
  close({});
  buffer_.clear();
  used_ = 0;
  waited_ = {};
  socket_ = network::connect_tcp(to.host, to.port, connect_timeout, error_);
  if (!is_open())
    return false;
  int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  ::fcntl(socket_, F_SETFL, O_NONBLOCK);
  if (std::string why; tls)
    start_tls(tls->connect(socket_, why), why);
  return is_open();
}

void blocking_connection::start_tls(
  std::unique_ptr<network::tls_session> session, const std::string& why) {
  tls_ = std::move(session);
  if (!tls_)
    close(why);
  while (tls_) {
    auto step = tls_->shake_hands();
    if (step == io_step::done)
      break;
    await(step, wait_slice);
  }
}

io_step blocking_connection::transfer(char* in, const char* out, size_t size,
                                      size_t& moved) {
  moved = 0;
  if (tls_)
    return in != nullptr ? tls_->read(in, size, moved)
                         : tls_->write(out, size, moved);
  auto result = in != nullptr ? ::recv(socket_, in, size, 0)
                              : ::send(socket_, out, size, MSG_NOSIGNAL);
  if (result > 0) {
    moved = static_cast<size_t>(result);
    return io_step::done;
  }
  if (result == 0 || (errno != EAGAIN && errno != EINTR))
    return io_step::failed;
  return in != nullptr ? io_step::wants_read : io_step::wants_write;
}

void blocking_connection::await(io_step step, std::chrono::milliseconds wait) {
  if (step == io_step::failed)
    return close(tls_ && !tls_->reason().empty() ? tls_->reason()
                                                 : "the connection was closed");
  if (was_interrupted())
    return close("interrupted");
  if (waited_ > timeout_)
    return close("no response for " + std::to_string(timeout_.count()) + " s");
  pollfd watched{socket_, POLLIN, 0};
  if (step == io_step::wants_write)
    watched.events = POLLOUT;
  if (::poll(&watched, 1, static_cast<int>(wait.count())) == 0)
    waited_ += wait;
}

void blocking_connection::send_bytes(std::string_view bytes) {
  for (size_t sent = 0, moved = 0; sent < bytes.size() && is_open();
       sent += moved)
    if (auto step
        = transfer(nullptr, bytes.data() + sent, bytes.size() - sent, moved);
        step != io_step::done)
      await(step, wait_slice);
}

void blocking_connection::fill(std::chrono::milliseconds wait) {
  buffer_.erase(0, std::exchange(used_, 0));
  char chunk[receive_bytes];
  for (auto may_wait : {true, false}) {
    if (!is_open())
      return;
    size_t moved = 0;
    auto step = transfer(chunk, nullptr, sizeof(chunk), moved);
    if (step == io_step::done) {
      waited_ = {};
      buffer_.append(chunk, moved);
      return;
    }
    if (may_wait || step == io_step::failed)
      await(step, wait);
  }
}

std::string_view blocking_connection::receive(std::chrono::milliseconds wait) {
  if (used_ == buffer_.size())
    fill(wait);
  return std::string_view{buffer_}.substr(std::exchange(used_, buffer_.size()));
}

} // namespace covey::client
