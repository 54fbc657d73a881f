#include "covey/messages/network/connection_cache.hpp"

#include "covey/messages/errors.hpp"
#include "covey/messages/network/connect_attempt.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <sys/socket.h>
#include <utility>
#include <vector>

namespace covey::network {

namespace {

class connection_cache final : public caf::event_based_actor {
public:
  connection_cache(caf::actor_config& settings, middleman_config config,
                   connection_route route)
    : event_based_actor(settings), config_(std::move(config)),
      route_(std::move(route)) {}

  const char* name() const override {
    return "connection-cache";
  }

  caf::behavior make_behavior() override {
    set_down_handler([this](const caf::down_msg& down) {
      for (auto i = targets_.begin(); i != targets_.end();)
        i = i->second.published == down.source ? targets_.erase(i)
                                               : std::next(i);
    });
    return {
      [this](caf::connect_atom, const std::string& host, uint16_t port) {
        auto promise = make_response_promise();
        connect(host, port, promise);
        return promise;
      },
      [this](const connect_result& result) {
        on_connected(result);
      },
    };
  }

  void on_exit() override {
    if (!route_.preface.empty())
      for (const auto& [id, x] : targets_)
        close_connection(x.connection);
    targets_.clear();
    route_ = {};
  }

private:
  struct target {
    std::string host;
    uint16_t port = 0;
    connect_attempt attempt;
    caf::io::connection_handle connection;
    std::vector<caf::response_promise> waiting;
    /// Both are set once the handshake is complete.
    caf::actor_addr published;
    caf::message response;
  };

  void connect(const std::string& host, uint16_t port,
               caf::response_promise promise) {
    auto i = std::find_if(targets_.begin(), targets_.end(), [&](const auto& x) {
      return x.second.host == host && x.second.port == port;
    });
    if (i == targets_.end()) {
      i = targets_.emplace(++last_id_, target{}).first;
      i->second.host = host;
      i->second.port = port;
      i->second.attempt = start_connect(
        {last_id_, host, port, config_.connect_patience}, address());
    }
    if (i->second.published)
      promise.deliver(i->second.response);
    else
      i->second.waiting.push_back(std::move(promise));
  }

  void on_connected(const connect_result& result) {
    auto id = result.id;
    if (!result.socket)
      return fail(id, caf::make_error(errc::unavailable, result.error));
    auto socket = result.socket->release();
    // A new socket has room for it; any failure shows in the handshake.
    if (!route_.preface.empty())
      ::send(socket, route_.preface.data(), route_.preface.size(),
             MSG_NOSIGNAL);
    auto scribe = make_outgoing_connection(*route_.place.loop, socket, config_);
    if (!scribe)
      return fail(id, scribe.error());
    auto& x = targets_.at(id);
    x.connection = (*scribe)->hdl();
    // The broker's heartbeat ends a handshake that gets no response.
    request(route_.place.broker, caf::infinite, caf::connect_atom::value,
            std::move(*scribe), x.port)
      .then(
        [this, id](const caf::node_id& node, const caf::strong_actor_ptr& actor,
                   const std::set<std::string>& interface) {
          succeed(id, actor, caf::make_message(node, actor, interface));
        },
        [this, id](const caf::error& err) {
          fail(id, err);
        });
  }

  void succeed(uint64_t id, const caf::strong_actor_ptr& published,
               const caf::message& response) {
    auto& x = targets_.at(id);
    for (auto& promise : std::exchange(x.waiting, {}))
      promise.deliver(response);
    if (!published) {
      targets_.erase(id);
      return;
    }
    x.published = published->address();
    x.response = response;
    monitor(published);
  }

  void fail(uint64_t id, const caf::error& reason) {
    for (auto& promise : targets_.at(id).waiting)
      promise.deliver(reason);
    targets_.erase(id);
  }

  void close_connection(caf::io::connection_handle connection) const {
    route_.place.loop->post([place = route_.place, connection] {
      auto* broker = caf::actor_cast<caf::io::basp_broker*>(place.broker);
      if (broker->getf(is_terminated_flag))
        return;
      broker->context(place.loop);
      broker->connection_cleanup(connection, caf::sec::none);
      broker->close(connection);
    });
  }

  middleman_config config_;
  connection_route route_;
  std::map<uint64_t, target> targets_;
  uint64_t last_id_ = 0;
};

} // namespace

caf::actor spawn_connection_cache(caf::actor_system& sys,
                                  middleman_config config,
                                  connection_route route) {
  if (!route.place.broker)
    route.place = default_broker(sys);
  return sys.spawn<connection_cache>(std::move(config), std::move(route));
}

} // namespace covey::network
