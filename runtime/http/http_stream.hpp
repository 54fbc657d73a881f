// A TCP connection, with or without TLS, as a stream for Boost.Beast.

#pragma once

#include "covey/messages/network/tls_session.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <utility>

namespace covey::runtime {

/// The first read performs the TLS handshake. Handlers must keep the stream
/// alive.
class http_stream {
public:
  using socket_type = boost::asio::ip::tcp::socket;
  using executor_type = socket_type::executor_type;

  /// Plain if `tls` is null. Otherwise the socket must not block.
  http_stream(socket_type socket, std::unique_ptr<network::tls_session> tls)
    : socket_(std::move(socket)), tls_(std::move(tls)) {}

  executor_type get_executor() {
    return socket_.get_executor();
  }
  socket_type& socket() {
    return socket_;
  }
  /// Valid after the first read.
  core::transport_identity peer() const {
    return tls_ ? tls_->peer() : core::transport_identity{};
  }
  void end_output() {
    if (tls_ && socket_.is_open())
      tls_->close();
    error_code ignored;
    socket_.shutdown(socket_type::shutdown_send, ignored);
  }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    if (!tls_)
      return socket_.async_read_some(buffers, std::forward<Handler>(handler));
    auto to = first_of<boost::asio::mutable_buffer>(buffers);
    run(
      [this, to](size_t& moved) {
        return tls_->read(to.data(), to.size(), moved);
      },
      std::forward<Handler>(handler));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    if (!tls_)
      return socket_.async_write_some(buffers, std::forward<Handler>(handler));
    auto from = first_of<boost::asio::const_buffer>(buffers);
    run(
      [this, from](size_t& moved) {
        return tls_->write(from.data(), from.size(), moved);
      },
      std::forward<Handler>(handler));
  }

private:
  using error_code = boost::system::error_code;

  /// The first buffer that is not empty.
  template <class Buffer, class Buffers>
  static Buffer first_of(const Buffers& buffers) {
    auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto i = boost::asio::buffer_sequence_begin(buffers); i != end; ++i)
      if (Buffer result{*i}; result.size() > 0)
        return result;
    return {};
  }

  /// Repeats `step` whenever the socket is ready, until it succeeds or fails.
  template <class Step, class Handler>
  void run(Step step, Handler handler) {
    using network::io_step;
    size_t moved = 0;
    // The descriptor of a closed socket may belong to another connection.
    auto result = socket_.is_open() ? step(moved) : io_step::failed;
    if (result == io_step::done || result == io_step::failed) {
      error_code e;
      if (result == io_step::failed)
        e = boost::asio::error::connection_aborted;
      boost::asio::post(get_executor(),
                        [e, moved, next = std::move(handler)]() mutable {
                          next(e, moved);
                        });
      return;
    }
    socket_.async_wait(
      result == io_step::wants_read ? socket_type::wait_read
                                    : socket_type::wait_write,
      [this, step, next = std::move(handler)](error_code e) mutable {
        if (e)
          next(e, 0);
        else
          run(step, std::move(next));
      });
  }

  socket_type socket_;
  std::unique_ptr<network::tls_session> tls_;
};

} // namespace covey::runtime
