#include "covey/client/common/ask_members.hpp"

#include "covey/client/connection/actor_systems.hpp"
#include "covey/client/connection/lasting_dialer.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/handles.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <future>

namespace covey::client {

namespace {

/// Each has a thread and a connection.
constexpr size_t max_at_once = 100;

using steady = std::chrono::steady_clock;

struct survey {
  std::vector<node_address> nodes;
  wire::StatusRequest request;
  network::tls_files tls;
  network::login_secret login;
  steady::time_point until;
  std::vector<wire::StatusReply> replies;
  size_t open = 0;
  std::promise<void> done;

  caf::timespan left() const {
    return std::max<caf::timespan>(until - steady::now(),
                                   std::chrono::milliseconds{1});
  }
  void end(size_t i, wire::StatusReply&& reply) {
    replies[i] = std::move(reply);
    if (--open == 0)
      done.set_value();
  }
};

void ask(caf::event_based_actor* self, const std::shared_ptr<survey>& all,
         size_t i) {
  auto connector = spawn_lasting_dialer(self->system(), all->tls, all->login);
  auto failed = [self, all, i, connector](const caf::error& err) {
    wire::StatusReply none;
    none.set_code(static_cast<uint32_t>(errc::unavailable));
    none.set_text(dial_failure(err));
    self->send_exit(connector, caf::exit_reason::user_shutdown);
    all->end(i, std::move(none));
  };
  auto told = [self, all, i, connector](wire::StatusReply& reply) {
    self->send_exit(connector, caf::exit_reason::user_shutdown);
    all->end(i, std::move(reply));
  };
  auto met = [=](const gateway_actor& gateway) {
    if (gateway)
      self->request(gateway, all->left(), all->request).then(told, failed);
    else
      failed(caf::make_error(errc::unavailable,
                             std::string{"the node is starting"}));
  };
  auto dialled = [=](const supervisor_actor& node) {
    if (node)
      self->request(node, all->left(), gateway_atom::value).then(met, failed);
    else
      failed(
        caf::make_error(errc::unavailable,
                        std::string{"no node is responding at this address"}));
  };
  const auto& where = all->nodes[i];
  self
    ->request(connector, all->left(), dial_atom::value, where.host, where.port)
    .then(dialled, failed);
}

} // namespace

std::vector<wire::StatusReply>
ask_members(const std::vector<node_address>& nodes,
            const cluster_options& access, std::chrono::milliseconds patience,
            const wire::StatusRequest& request) {
  std::vector<wire::StatusReply> result;
  auto system = borrow_system(access.tls, access.login);
  for (size_t from = 0; from < nodes.size(); from += max_at_once) {
    auto all = std::make_shared<survey>();
    auto first = nodes.begin() + static_cast<ptrdiff_t>(from);
    auto n = std::min(max_at_once, nodes.size() - from);
    all->nodes.assign(first, first + static_cast<ptrdiff_t>(n));
    all->request = request;
    all->tls = access.tls;
    all->login = access.login;
    all->until = steady::now() + patience;
    all->replies.resize(n);
    all->open = n;
    auto done = all->done.get_future();
    system->spawn([all](caf::event_based_actor* self) {
      for (size_t i = 0; i < all->nodes.size(); ++i)
        ask(self, all, i);
    });
    done.wait();
    std::move(all->replies.begin(), all->replies.end(),
              std::back_inserter(result));
  }
  return result;
}

} // namespace covey::client
