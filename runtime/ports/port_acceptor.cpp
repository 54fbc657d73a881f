#include "covey/runtime/ports/port_acceptor.hpp"

#include "covey/core/flow/user_accounts.hpp"

#include <caf/send.hpp>

#include <utility>

namespace covey::runtime {

port_acceptor::port_acceptor(worker_actors brokers, const port_config& config,
                             const node_context_ptr& node)
  : brokers_(std::move(brokers)), max_clients_(config.max_clients),
    takes_extra_clients_(config.takes_extra_clients),
    balance_(static_cast<uint32_t>(brokers_.by_worker.size()),
             {config.connection_group,
              [node](uint32_t worker) {
                return node->statistics.worker_permille.at(worker).load();
              }}),
    last_id_(uint64_t{node->self} << 40) {}

void port_acceptor::accept(int socket, int listener) {
  auto chosen = balance_.assign();
  accepted_client x;
  x.socket = std::make_shared<caf::detail::socket_guard>(socket);
  x.id = ++last_id_;
  x.listener = listener;
  auto limit = max_clients_.get();
  if (*clients_ < (takes_extra_clients_
                     ? core::user_accounts::connections_of_all_users(limit)
                     : limit)) {
    x.is_extra = ++*clients_ > limit;
    x.admission
      = {clients_.get(), [clients = clients_, counted = chosen.counted](void*) {
           --*clients;
         }};
  } else {
    for (size_t i = 0; i < brokers_.by_worker.size(); ++i)
      if (i != chosen.worker)
        x.other_brokers.push_back(
          caf::actor_cast<caf::actor>(brokers_.by_worker[i]));
  }
  caf::anon_send(caf::actor_cast<caf::actor>(brokers_.by_worker[chosen.worker]),
                 std::move(x));
}

} // namespace covey::runtime
