#include "covey/actors/node/supervisor.hpp"

#include "covey/messages/bus_lifecycle.hpp"
#include "covey/messages/client_rules.hpp"
#include "covey/messages/worker_proxy.hpp"

#include <algorithm>
#include <memory>

namespace covey {

namespace {

/// Of a child, as outsiders are told.
constexpr size_t max_reason_bytes = 512;
/// A handover of Raft leadership normally takes a few round trips.
constexpr auto handover_timeout = std::chrono::seconds{2};
/// It needs an epoch, and so several syncs on a majority of the members.
constexpr auto cache_handover_timeout = std::chrono::seconds{5};
/// Only a stalled peer takes longer to acknowledge the end of the message log.
constexpr auto log_end_timeout = std::chrono::seconds{1};

} // namespace

void supervisor_state::start_from(size_t i) {
  for (; i < config.children.size(); ++i) {
    auto child = config.children[i].start(children);
    self->monitor(caf::actor_cast<caf::actor>(child));
    // What it knows is decided comes to us, and from us to all.
    if (config.children[i].role == child_spec::kind::keeper)
      self->send(caf::actor_cast<epoch_keeper_actor>(child),
                 caf::subscribe_atom::value,
                 caf::actor_cast<epoch_sink_actor>(self));
    children.push_back(std::move(child));
  }
}

void supervisor_state::end_child(const caf::strong_actor_ptr& child) {
  auto handle = caf::actor_cast<caf::actor>(child);
  self->demonitor(handle.address());
  self->send_exit(handle, caf::exit_reason::user_shutdown);
}

void supervisor_state::stop_from(size_t i) {
  while (children.size() > i) {
    end_child(children.back());
    children.pop_back();
  }
}

void supervisor_state::child_down(const caf::down_msg& msg) {
  auto i = static_cast<size_t>(
    std::find_if(children.begin(), children.end(),
                 [&](const auto& child) {
                   return caf::actor_cast<caf::actor_addr>(child) == msg.source;
                 })
    - children.begin());
  if (i == children.size() || stopping)
    return;
  const auto& spec = config.children[i];
  auto reason = self->system().render(msg.reason);
  wire::ChildEvent event;
  event.set_name(spec.name);
  event.set_reason(reason.substr(0, max_reason_bytes));
  event.set_restarts(restarts[i]);
  event.set_essential(spec.essential);
  if (spec.essential) {
    end_node(std::move(event),
             spec.name + " crashed (" + reason
               + "): its in-memory state may not match the disk, so the node "
                 "is exiting and must be restarted");
    return;
  }
  auto now_ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                  self->clock().now().time_since_epoch())
                  .count();
  if (!limit.allows(static_cast<uint64_t>(now_ms))) {
    end_node(std::move(event),
             spec.name + " crashed (" + reason + ") too often: more than "
               + std::to_string(config.restarts) + " restarts in "
               + std::to_string(config.window_ms / 1000) + " s");
    return;
  }
  auto first = i - spec.earlier_in_group;
  node->log->error("supervisor: restarting {} and the {} actors started after "
                   "it, because it crashed ({})",
                   spec.name, children.size() - first - 1, reason);
  ++restarts[i];
  ++node->worker.counters.restarts;
  stop_from(first);
  start_from(first);
  event.set_restarts(restarts[i]);
  event.set_restarted(true);
  event.set_followers(static_cast<uint32_t>(children.size() - first - 1));
  tell(event);
}

void supervisor_state::end_node(wire::ChildEvent&& event,
                                const std::string& why) {
  stopping = true;
  event.set_node_ends(why.substr(0, max_reason_bytes));
  tell(event);
  config.give_up(why);
}

void supervisor_state::drain_all(child_spec::kind role, caf::timespan timeout,
                                 const std::function<void(bool)>& done) {
  struct progress {
    /// Requests in flight, plus one until all have been sent.
    size_t pending = 1;
    bool succeeded = true;
  };
  auto state = std::make_shared<progress>();
  auto step = [state, done](bool succeeded) {
    state->succeeded = state->succeeded && succeeded;
    if (--state->pending == 0)
      done(state->succeeded);
  };
  using drained_actor
    = caf::typed_actor<caf::replies_to<drain_atom>::with<bool>>;
  for (size_t i = 0; i < children.size(); ++i) {
    if (config.children[i].role != role)
      continue;
    ++state->pending;
    self
      ->request(caf::actor_cast<drained_actor>(children[i]), timeout,
                drain_atom::value)
      .then(step, [step](const caf::error&) {
        step(false);
      });
  }
  step(true);
}

void supervisor_state::drain() {
  drain_all(child_spec::kind::cache, cache_handover_timeout, [this](bool) {
    drain_ports();
  });
}

void supervisor_state::drain_ports() {
  stopping = true;
  drain_all(child_spec::kind::port, config.drain_timeout, [this](bool) {
    drain_gateways();
  });
}

void supervisor_state::drain_gateways() {
  drain_all(child_spec::kind::gateway, config.drain_timeout, [this](bool all) {
    if (!all)
      node->log->warn(
        "supervisor: shutting down with {} requests still in flight",
        node->worker.total(&node_counters::inflight));
    hand_over_partitions();
  });
}

void supervisor_state::hand_over_partitions() {
  drain_all(child_spec::kind::partitions, handover_timeout, [this](bool all) {
    if (!all)
      node->log->warn("supervisor: shutting down while leading partitions "
                      "that no other replica has taken over");
    end_message_log();
  });
}

void supervisor_state::end_message_log() {
  for (size_t i = 0; i < children.size(); ++i)
    if (config.children[i].has_bus)
      return self
        ->request(caf::actor_cast<bus_lifecycle_actor>(children[i]),
                  log_end_timeout, end_log_atom::value)
        .then(
          [this](bool) {
            drain_shards();
          },
          [this](const caf::error&) {
            drain_shards();
          });
  drain_shards();
}

void supervisor_state::drain_shards() {
  size_t shards_end = 0;
  for (size_t i = 0; i < children.size(); ++i)
    if (config.children[i].role == child_spec::kind::shard)
      shards_end = i + 1;
  stop_from(shards_end);
  drain_all(child_spec::kind::shard, config.saving_timeout, [this](bool clean) {
    drained.deliver(clean);
  });
}

local_gateway_actor supervisor_state::gateway_of_sender() const {
  const auto& sender = self->current_sender();
  const auto* proxy = worker_proxy::of(sender);
  // Other senders are spread by their IDs, so that each keeps its gateway.
  auto worker = proxy != nullptr ? proxy->worker
                : sender         ? sender->id() % node->worker.count()
                                 : 0;
  return find<local_gateway_actor>(child_spec::kind::gateway,
                                   static_cast<core::member_index>(worker));
}

local_supervisor_actor::behavior_type
supervisor(local_supervisor_actor::stateful_pointer<supervisor_state> self,
           const supervisor_config& config, const node_context_ptr& node) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.limit = core::restart_limit{config.restarts, config.window_ms};
  st.restarts.resize(config.children.size());
  st.name_members(*node->newest_view());
  self->set_down_handler([&st](const caf::down_msg& msg) {
    st.watchers.erase(msg.source);
    st.child_down(msg);
  });
  // Whoever reaches the port may send anything: it must not fill our stderr.
  self->set_default_handler(caf::drop);
  node->cluster.callers.supervisor_id = self->id();
  st.start_from(0);
  return {
    [&st](wire::PeerHello& in) {
      st.greet(in);
    },
    [&st, self](wire::ClientHello& in) {
      if (auto gateway = st.gateway_of_sender())
        self->delegate(gateway, std::move(in));
    },
    [&st](epoch_atom, const epoch_ptr& next) {
      st.adopt(next);
    },
    [&st](gateway_atom) -> gateway_actor {
      return st.gateway_of_sender();
    },
    [&st, self](children_atom) -> caf::result<wire::Children> {
      auto by = st.node->cluster.callers.find(self->current_sender());
      if (auto why = refusal(*by, core::cluster_role::monitor); !why.empty())
        return caf::make_error(errc::permission_denied, why);
      return st.list_children();
    },
    [&st, self](wire::LoginRequest& in) -> caf::result<wire::LoginReply> {
      if (auto to = st.find<login_actor>(child_spec::kind::authenticator))
        return self->delegate(to, std::move(in));
      return caf::make_error(errc::shutting_down);
    },
    [&st](const wire::WatchRequest& in) {
      st.watch(in);
    },
    [&st, self](drain_atom) {
      st.drained = self->make_response_promise<bool>();
      st.drain();
      return st.drained;
    },
  };
}

} // namespace covey
