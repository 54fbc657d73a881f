#include "covey/runtime/ports/basic_port.hpp"

namespace covey::runtime {

namespace {

using port_timer_atom = caf::atom_constant<caf::atom("port_timer")>;

constexpr auto port_flush_timeout = std::chrono::seconds{30};

} // namespace

caf::behavior
basic_port_state::start(pointer actor,
                        const std::shared_ptr<const basic_port_config>& config,
                        const basic_port_worker& with) {
  self_ = actor;
  config_ = config;
  with_ = with;
  cache_.emplace(with.node, with.cache);
  refresh();
  port_protocol& protocol = *this;
  keyspace_host& host = *this;
  broker_.emplace(*actor, *actor->loop(), *config, with, protocol, host);
  follow_keyspace();
  return broker_->handlers().or_else(
    [this](const worker_actors& brokers) {
      if (with_.node->worker.index == 0)
        broker_->listen(brokers);
    },
    [this](tick_atom) {
      // An old view may hold the memory of a cache that no longer exists.
      follow_keyspace();
      broker_->sweep();
      if (protocol_->on_tick)
        protocol_->on_tick();
      if (protocol_->is_out_of_service) {
        auto is_out = protocol_->is_out_of_service();
        if (std::exchange(is_out_of_service_, is_out) != is_out)
          with_.cache->set_port_closed(*with_.node, is_out);
        broker_->refuse_clients(is_out);
      }
      broker_->flush();
    },
    [this](port_timer_atom, uint64_t timer) {
      refresh();
      if (auto due = timers_.extract(timer))
        slicer().run(std::move(due.mapped()));
      broker_->flush();
    });
}

void basic_port_state::follow_keyspace() {
  refresh();
  if (std::exchange(protocol_epoch_, view().id()) == view().id())
    return;
  const auto& node = *with_.node;
  auto served = core::served_keyspaces(view().epoch(), node.ports);
  auto [i, is_new] = protocols_.try_emplace(served.*config_->keyspace);
  if (is_new)
    i->second = config_->start_protocol(*this, i->first, node,
                                        *config_->latencies[node.worker.index]);
  if (std::exchange(protocol_, &i->second) != &i->second)
    broker_->drain_sessions();
}

void basic_port_state::after(uint64_t delay_ms, std::function<void()> f) {
  timers_.emplace(++last_timer_, std::move(f));
  self_->delayed_send(self_, std::chrono::milliseconds{delay_ms},
                      port_timer_atom::value, last_timer_);
}

void basic_port_state::ask(client_op&& op, answer_to done) {
  // A client that times out sends the command again, and then later ones. The
  // first attempt must not run after those.
  if (cache_->view().find(op.keyspace) != nullptr) {
    constexpr uint64_t max_overload_delay_us = 10'000'000;
    auto timeout_at_us = with_.node->wall_us() + cache_->settings().timeout_us;
    op.deadline_us = timeout_at_us + max_overload_delay_us;
    if (auto* write = op.find<client_write>())
      write->begin_by_us = timeout_at_us;
  }
  op.is_held = config_->holds_requests;
  broker_->ask(std::move(op), std::move(done));
}

void basic_port_state::refresh() {
  cache_->refresh();
  port_report_ = with_.cache->own_port(*with_.node).pack();
  if (const auto& epoch = view().epoch_handle(); users_.get() != &epoch->access)
    users_ = {epoch, &epoch->access};
}

std::shared_ptr<port_session>
basic_port_state::open_session(new_client client) {
  // With TLS, the handshake then tells who the client is.
  using transport = core::transport_identity::kind;
  follow_keyspace();
  return protocol_->open_session(
    {*this,
     config_->protocol,
     client.address.substr(0, client.address.rfind(':')),
     {config_->tls ? transport::anonymous : transport::plaintext, {}},
     std::move(client.on_output),
     client.address});
}

bool basic_port_state::visit_local_item(uint32_t keyspace, std::string_view key,
                                        bool writes,
                                        const item_visitor& visit) {
  const auto* ks = cache_->view().find(keyspace);
  if (ks == nullptr || (writes && ks->settings->read_only))
    return false;
  auto slot = core::slot_of(key, ks->settings->hash_tags);
  if (cache_->state_of(*ks, slot) != cache_access::slot_state::ready)
    return false;
  cache_->visit(*ks, slot, key, {false, core::source_of(self()), writes},
                visit);
  auto& worker = with_.node->worker;
  ++(writes ? worker.counters.puts : worker.counters.gets);
  ended_request ended{writes ? client_verb::put : client_verb::get};
  // It is not timed, and zeros would hide the latency of other keyspaces.
  ended.reflects_load = false;
  covey::end_request(
    *with_.node,
    &config_->latencies[worker.index]->of(keyspace, ks->settings->name), ended);
  return true;
}

void basic_port_state::end_request(uint32_t keyspace, uint64_t started_us,
                                   ended_request x) {
  const auto* ks = view().find_keyspace(keyspace);
  if (ks == nullptr)
    x.verb.reset();
  if (!x.verb)
    return covey::end_request(*with_.node, nullptr, x);
  auto& worker = with_.node->worker;
  x.duration_us = with_.node->wall_us() - started_us;
  covey::end_request(
    *with_.node, &config_->latencies[worker.index]->of(keyspace, ks->name), x);
  // The other executors count their requests themselves.
  if (ks->is_linearizable())
    ++(x.verb == client_verb::put ? worker.counters.puts
                                  : worker.counters.gets);
}

void basic_port_state::empty_keyspace(const std::string& keyspace,
                                      reply_to done) {
  broker_->empty_keyspace(
    keyspace, port_flush_timeout,
    [this, done = std::move(done)](request_failure x) {
      x.text += x.maybe_written ? ", and may still complete" : "";
      done(x.code == errc::none ? core::reply::ok() : error_reply(x));
    });
}

caf::behavior basic_port(basic_port_state::pointer self,
                         const std::shared_ptr<const basic_port_config>& config,
                         const basic_port_worker& with) {
  // The gateway has exited already, so the supervisor restarts both.
  if (with.node->worker.gate.expired())
    return {};
  return self->state.start(self, config, with);
}

} // namespace covey::runtime
