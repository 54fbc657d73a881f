// One connection of CAF's broker: plain, or TLS.

#pragma once

#include "covey/core/flow/idle_connection.hpp"
#include "covey/messages/burst_carrier.hpp"
#include "covey/messages/network/byte_stream.hpp"
#include "covey/messages/network/connection_guard.hpp"

#include <caf/io/scribe.hpp>

#include <memory>
#include <string>
#include <vector>

namespace covey::network {

/// A byte_stream as CAF's brokers see it.
class connection final : public caf::io::scribe {
public:
  connection(caf::io::network::default_multiplexer& loop, native_socket socket,
             std::unique_ptr<tls_session> session, byte_stream::events on = {});

  void configure_read(caf::io::receive_policy::config config) override;
  void ack_writes(bool enable) override;
  std::vector<char>& wr_buf() override;
  std::vector<char>& rd_buf() override;
  void flush() override;
  std::string addr() const override;
  uint16_t port() const override;
  void graceful_shutdown() override;
  void add_to_loop() override;
  void remove_from_loop() override;
  bool consume(caf::execution_unit* loop, const void* bytes,
               size_t size) override;

  /// Sends a whole message of the broker, as `byte_stream::write`.
  void write(const byte_stream::pieces& message);

  /// Has a guard screen all input from now on. Fills in the address of the peer
  /// and the function that closes the connection.
  void guard_with(connection_guard::setup setup);
  /// Keeps `x` alive for as long as the connection exists.
  void hold(std::shared_ptr<void> x) {
    held_ = std::move(x);
  }
  /// As byte_stream has it.
  void limit_unsent(uint64_t bytes);
  /// The broker gets a `new_data_msg` without bytes when the peer has closed
  /// its sending side, and must then close the connection itself.
  void allow_half_close() {
    stream_.allow_half_close();
  }
  /// Ends the connection at once; its broker is told.
  void abort();

private:
  /// If the output is a heartbeat for another node, applies `idle_`'s verdict.
  void handle_heartbeat();
  /// False if the message of `header_` needs CAF's usual path.
  bool deliver_burst(std::string_view payload);

  bool launched_ = false;
  core::idle_connection idle_;
  std::shared_ptr<void> held_;
  byte_stream stream_;
  /// Destroyed before the socket is closed. Null: nothing is screened.
  std::unique_ptr<connection_guard> guard_;
  /// The broker gets a header only once the guard has passed its payload.
  std::vector<char> header_;
  bool holds_header_ = false;
  /// The broker, or null if it is no carrier. Set by the first burst.
  std::optional<burst_carrier*> carrier_;
};

} // namespace covey::network
