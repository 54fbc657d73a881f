#include "covey/runtime/workers/worker_broker.hpp"

#include "covey/messages/atoms.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/messages/network/connection.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <caf/io/basp_broker.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/make_actor.hpp>

#include <future>

namespace covey::runtime {

namespace {

class worker_broker final : public on_event_loop<caf::io::basp_broker>,
                            public burst_carrier {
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
      id, node, &system(), settings, this, worker_, loop(), this);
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

  bool send_burst(const caf::node_id& to, const burst_message& x) override {
    // A burst must not overtake messages in the mailbox. CAF registers a sender
    // with its first message, so that responses can find it.
    if (!mailbox().blocked() || !system().registry().get(x.sender))
      return false;
    auto route = instance.tbl().lookup_direct(to);
    if (!route)
      return false;
    auto socket = by_id(*route);
    auto* stream
      = socket ? dynamic_cast<network::connection*>(&*socket) : nullptr;
    if (stream == nullptr)
      return false;
    envelope_.clear();
    append_envelope(x, envelope_);
    stream->write({envelope_, x.bytes, x.more_bytes});
    return true;
  }

  bool deliver_burst(caf::io::connection_handle from,
                     const burst_message& x) override {
    // No earlier message is still being decoded, because `few_threads` gives
    // CAF no threads for that.
    auto source = proxies().get(instance.tbl().lookup_direct(from), x.sender);
    auto receiver = system().registry().get(x.receiver);
    if (!source || !receiver)
      return false;
    // Restarts the connection's timeout.
    set_context(from);
    // A gateway gets messages instead, because it forms one batch of the bursts
    // in its mailbox.
    if (x.session
        && static_cast<worker_proxy*>(source->get())
             ->try_deliver(*receiver->get(), x))
      return true;
    auto deliver = [&](auto... numbers) {
      receiver->enqueue(caf::make_mailbox_element(
                          std::move(source), caf::make_message_id(), {},
                          burst_atom::value, numbers..., std::string{x.bytes}),
                        loop());
    };
    if (x.session)
      deliver(*x.session, x.acknowledged);
    else
      deliver();
    return true;
  }

private:
  uint32_t worker_;
  std::string envelope_;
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
