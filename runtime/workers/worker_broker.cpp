#include "covey/runtime/workers/worker_broker.hpp"

#include "covey/messages/loop_actor.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <caf/io/basp_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/make_actor.hpp>

#include <future>

namespace covey::runtime {

namespace {

class worker_broker final : public on_event_loop<caf::io::basp_broker> {
public:
  worker_broker(caf::actor_config& config, uint32_t worker)
    : on_event_loop(config), worker_(worker) {}

  /// CAF's implementation would erase the proxy on the middleman's loop.
  caf::strong_actor_ptr make_proxy(caf::node_id node,
                                   caf::actor_id id) override {
    if (!node || id == caf::invalid_actor_id)
      return nullptr;
    caf::actor_config settings;
    auto proxy = caf::make_actor<worker_proxy, caf::strong_actor_ptr>(
      id, node, &system(), settings, this, worker_, loop());
    // Holding the proxy keeps its ID from being reused until it is erased.
    proxy->get()->attach_functor([this, self = caf::strong_actor_ptr{ctrl()},
                                  proxy](const caf::error& reason) {
      loop()->post([this, self, proxy, reason] {
        if (!getf(is_terminated_flag))
          proxies().erase(proxy->node(), proxy->id(), reason);
      });
    });
    return proxy;
  }

  // CAF would spawn an actor for remote spawning, which covey does not use, and
  // keep it until the process exits.
  void learned_new_node_directly(const caf::node_id&, bool) override {}
  void learned_new_node_indirectly(const caf::node_id&) override {}

private:
  uint32_t worker_;
};

} // namespace

network::broker_place
spawn_worker_broker(caf::actor_system& sys, uint32_t worker,
                    caf::io::network::default_multiplexer& loop) {
  caf::actor_config config{&loop};
  return {sys.spawn_class<worker_broker, caf::hidden>(config, worker), &loop};
}

void stop_worker_broker(const network::broker_place& place) {
  auto stopped = std::make_shared<std::promise<void>>();
  auto done = stopped->get_future();
  place.broker->attach_functor([stopped] {
    stopped->set_value();
  });
  caf::anon_send_exit(place.broker, caf::exit_reason::kill);
  done.wait();
}

} // namespace covey::runtime
