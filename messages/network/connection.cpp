#include "covey/messages/network/connection.hpp"

#include "covey/messages/message_clock.hpp"

#include <caf/io/abstract_broker.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>

#include <atomic>
#include <cstdint>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <utility>

namespace covey::network {

namespace {

/// CAF names connections after their sockets. It forgets one that has ended a
/// moment later, when another may have its number, and would forget that one.
caf::io::connection_handle new_handle() {
  static std::atomic<int64_t> last{int64_t{1} << 32};
  return caf::io::connection_handle::from_int(++last);
}

bool has_unacknowledged_bytes(native_socket socket) {
  int bytes = 0;
  return ::ioctl(socket, SIOCOUTQ, &bytes) != 0 || bytes != 0;
}

} // namespace

connection::connection(caf::io::network::default_multiplexer& loop,
                       native_socket socket,
                       std::unique_ptr<tls_session> session,
                       byte_stream::events on)
  : scribe(new_handle()),
    stream_(loop, socket, std::move(session), std::move(on)) {
  // nop
}

void connection::configure_read(caf::io::receive_policy::config config) {
  stream_.configure_read(config);
  if (launched_)
    return;
  launched_ = true;
  stream_.start(this);
}

void connection::ack_writes(bool enable) {
  stream_.ack_writes(enable);
}

std::vector<char>& connection::wr_buf() {
  return stream_.output();
}

std::vector<char>& connection::rd_buf() {
  return stream_.input();
}

void connection::handle_heartbeat() {
  using caf::io::basp::message_type;
  auto& output = stream_.output();
  if (output.empty())
    return;
  if (output.size() != caf::io::basp::header_size
      || output.front() != static_cast<char>(message_type::heartbeat))
    return idle_.note_output();
  auto verdict = idle_.tick(guard_->cluster_peers());
  if (!verdict.sends_heartbeat)
    output.clear();
  // A connection that the network has swallowed must still end after 15 s.
  if (!verdict.excuses_silence || has_unacknowledged_bytes(stream_.fd()))
    return;
  if (auto* broker = dynamic_cast<caf::io::basp_broker*>(parent()))
    broker->set_context(hdl());
}

void connection::flush() {
  // Clients expect a heartbeat every second.
  if (guard_ && guard_->leads_to_node())
    handle_heartbeat();
  stream_.flush();
}

void connection::write(const byte_stream::pieces& message) {
  idle_.note_output();
  stream_.write(message);
}

bool connection::deliver_burst(std::string_view payload) {
  auto burst = decode_burst_message({header_.data(), header_.size()}, payload);
  if (!burst)
    return false;
  if (burst->session)
    idle_.note_link_input();
  if (!carrier_)
    carrier_ = dynamic_cast<burst_carrier*>(parent());
  return *carrier_ != nullptr && (*carrier_)->deliver_burst(hdl(), *burst);
}

std::string connection::addr() const {
  auto x = caf::io::network::remote_addr_of_fd(stream_.fd());
  return x ? *x : std::string{};
}

uint16_t connection::port() const {
  auto x = caf::io::network::remote_port_of_fd(stream_.fd());
  return x ? *x : uint16_t{0};
}

void connection::graceful_shutdown() {
  stream_.graceful_shutdown();
  detach(&stream_.backend(), false);
}

void connection::add_to_loop() {
  stream_.start(this);
}

void connection::remove_from_loop() {
  stream_.stop();
}

bool connection::consume(caf::execution_unit* loop, const void* bytes,
                         size_t size) {
  message_clock clock;
  using verdict = connection_guard::verdict;
  using caf::io::receive_policy;
  std::string_view message{static_cast<const char*>(bytes), size};
  auto& input = rd_buf();
  // CAF takes the message from the input buffer.
  auto fill_input = [&] {
    if (input.data() == message.data())
      input.resize(size);
    else
      input.assign(message.begin(), message.end());
  };
  if (!guard_ || detached()) {
    fill_input();
    return scribe::consume(loop, input.data(), size);
  }
  auto is_payload = std::exchange(holds_header_, false);
  auto result
    = is_payload ? guard_->on_payload(message) : guard_->on_header(message);
  switch (result) {
    case verdict::await_payload:
      header_.assign(message.begin(), message.end());
      holds_header_ = true;
      stream_.configure_read(receive_policy::exactly(guard_->payload_bytes()));
      return true;
    case verdict::drop:
      stream_.configure_read(receive_policy::exactly(header_.size()));
      return true;
    case verdict::close:
      abort();
      return false;
    case verdict::deliver:
      break;
  }
  if (is_payload && deliver_burst(message)) {
    stream_.configure_read(receive_policy::exactly(header_.size()));
    return true;
  }
  fill_input();
  if (is_payload) {
    input.swap(header_);
    if (!scribe::consume(loop, input.data(), input.size()))
      return false;
    input.swap(header_);
  }
  return scribe::consume(loop, input.data(), size);
}

void connection::guard_with(connection_guard::setup setup) {
  setup.peer.address = addr();
  setup.peer.port = port();
  // The loop then finds the socket at its end.
  setup.peer.close = [socket = stream_.fd()] {
    ::shutdown(socket, SHUT_RDWR);
  };
  guard_ = std::make_unique<connection_guard>(std::move(setup));
}

void connection::limit_unsent(uint64_t bytes) {
  stream_.limit_unsent(bytes);
}

void connection::abort() {
  stream_.abort();
}

} // namespace covey::network
