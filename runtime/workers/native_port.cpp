#include "covey/runtime/workers/native_port.hpp"

#include "covey/messages/network/connection_factory.hpp"
#include "covey/messages/network/socket_poller.hpp"
#include "covey/runtime/workers/connection_balance.hpp"

#include <caf/detail/socket_guard.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <array>
#include <mutex>
#include <optional>
#include <set>
#include <sys/socket.h>
#include <utility>

namespace covey::runtime {

namespace {

/// DO NOT CHANGE: neither a TLS record nor a message of CAF starts with it.
constexpr char lane_mark = 'L';
/// Every client speaks first, so only a silent connection waits this long.
constexpr std::chrono::milliseconds preface_timeout{200};
constexpr size_t min_handshakes_per_worker = 32;
/// Twice the largest request.
constexpr uint64_t min_large_message_bytes = 64 << 20;

/// Consumes the preface of a lane, if one has arrived.
std::optional<uint32_t> read_lane_preface(int socket, size_t workers) {
  std::array<uint8_t, 2> bytes{};
  if (::recv(socket, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT) != 2
      || bytes[0] != lane_mark || bytes[1] >= workers)
    return std::nullopt;
  ::recv(socket, bytes.data(), bytes.size(), MSG_DONTWAIT);
  return bytes[1];
}

} // namespace

std::string lane_preface(uint32_t worker) {
  return {lane_mark, static_cast<char>(worker)};
}

/// Hands accepted sockets to brokers. Thread-safe.
class native_port::dispatcher
  : public std::enable_shared_from_this<dispatcher> {
public:
  dispatcher(const worker_loops& workers, network::middleman_config config,
             const supervisor_actor& supervisor)
    : brokers_(workers.brokers()), lane_brokers_(workers.lane_brokers()),
      balance_(static_cast<uint32_t>(brokers_.size())),
      supervisor_(caf::actor_cast<caf::strong_actor_ptr>(supervisor)),
      interface_(supervisor.home_system().message_types(supervisor)) {
    config.handshake_limit = std::max(config.handshake_limit / brokers_.size(),
                                      min_handshakes_per_worker);
    // All clients together may be sending as much as one may leave unread.
    config.large_messages = std::make_shared<core::answer_budget>(
      std::max(config.max_unsent_bytes, min_large_message_bytes));
    for (const auto& place : brokers_)
      factories_.push_back(
        std::make_shared<network::connection_factory>(*place.loop, config));
  }

  void accept(int fd) {
    auto socket = std::make_shared<caf::detail::socket_guard>(fd);
    if (!accepts_lanes_)
      return dispatch(socket, fd);
    network::await_socket(fd, network::socket_event::readable, preface_timeout,
                          [self = shared_from_this(), socket, fd](bool) {
                            self->dispatch(socket, fd);
                          });
  }

  /// Afterwards it holds no actor and uses no loop.
  void close() {
    std::lock_guard<std::mutex> lock{mutex_};
    brokers_.clear();
    lane_brokers_.clear();
    factories_.clear();
    supervisor_ = nullptr;
  }

private:
  void dispatch(const std::shared_ptr<caf::detail::socket_guard>& socket,
                int fd) {
    std::lock_guard<std::mutex> lock{mutex_};
    if (!supervisor_)
      return;
    auto lane = read_lane_preface(fd, lane_brokers_.size());
    auto chosen
      = lane ? connection_balance::assignment{*lane, {}} : balance_.assign();
    const auto& place = (lane ? lane_brokers_ : brokers_)[chosen.worker];
    place.loop->post([socket, chosen, broker = place.broker,
                      factory = factories_[chosen.worker],
                      supervisor = supervisor_, interface = interface_] {
      auto connection = factory->adopt(socket->release());
      if (!connection)
        return;
      connection->hold(chosen.counted);
      // The broker uses the port only to find the published actor again.
      caf::anon_send(broker, caf::publish_atom::value,
                     caf::io::scribe_ptr{std::move(connection)}, uint16_t{1},
                     supervisor, interface);
    });
  }

  std::mutex mutex_;
  std::vector<network::broker_place> brokers_;
  std::vector<network::broker_place> lane_brokers_;
  const bool accepts_lanes_ = !lane_brokers_.empty();
  std::vector<std::shared_ptr<network::connection_factory>> factories_;
  connection_balance balance_;
  caf::strong_actor_ptr supervisor_;
  std::set<std::string> interface_;
};

native_port::native_port(caf::actor_system& sys, const worker_loops& workers,
                         network::middleman_config config,
                         const supervisor_actor& supervisor)
  : dispatcher_(std::make_shared<dispatcher>(workers, config, supervisor)) {
  config.hand_off = [to = dispatcher_](int socket) {
    to->accept(socket);
  };
  published_ = std::make_unique<network::publication>(sys, std::move(config),
                                                      supervisor);
}

native_port::~native_port() {
  published_.reset();
  dispatcher_->close();
}

bool native_port::open(const std::string& address, uint16_t port) {
  return published_->open(address, port) != 0;
}

} // namespace covey::runtime
