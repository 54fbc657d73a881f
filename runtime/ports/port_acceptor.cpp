#include "covey/runtime/ports/port_acceptor.hpp"

#include "covey/core/flow/user_accounts.hpp"

#include <caf/send.hpp>

#include <utility>

namespace covey::runtime {

port_acceptor::port_acceptor(worker_actors brokers, size_t max_clients,
                             uint16_t member)
  : brokers_(std::move(brokers)), max_clients_(max_clients),
    balance_(static_cast<uint32_t>(brokers_.by_worker.size())),
    last_id_(uint64_t{member} << 40) {}

void port_acceptor::accept(int socket) {
  auto chosen = balance_.assign();
  accepted_client x;
  x.socket = std::make_shared<caf::detail::socket_guard>(socket);
  if (*clients_ < core::user_accounts::connections_of_all_users(max_clients_)) {
    x.is_extra = ++*clients_ > max_clients_;
    x.id = ++last_id_;
    x.admission
      = {clients_.get(), [clients = clients_, counted = chosen.counted](void*) {
           --*clients;
         }};
  }
  caf::anon_send(caf::actor_cast<caf::actor>(brokers_.by_worker[chosen.worker]),
                 std::move(x));
}

} // namespace covey::runtime
