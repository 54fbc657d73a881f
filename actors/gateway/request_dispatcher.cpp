#include "covey/actors/gateway/request_dispatcher.hpp"

#include "covey/actors/gateway/overlong_keys.hpp"
#include "covey/core/cluster/ring/key_limits.hpp"

#include <caf/send.hpp>

namespace covey {

namespace {

constexpr const char* verb_names[] = {"", "put", "get", "scan"};

} // namespace

errc unknown_keyspace_error(std::string_view name, std::string& text) {
  text = name.empty()
           ? "the keyspace does not exist; create it, or check the "
             "name (for Redis: redis.databases)"
           : "there is no keyspace " + std::string{name.substr(0, 64)};
  return errc::unknown_keyspace;
}

request_dispatcher::request_dispatcher(
  const gateway_config& config, const node_context_ptr& node,
  const std::vector<coordinator_actor>& coordinators)
  : view(node->newest_view()), limits(config, node), node_(node),
    from_ports_(coordinators, config.partitions, config.cache) {}

errc request_dispatcher::admit(client_op& op, const core::placed_keyspace& ks,
                               origin from, request_reservation& held,
                               std::string& text) {
  auto now_us = node_->wall_us();
  op.epoch = view->id();
  auto code = limits.validate(op, ks, now_us, text);
  if (code == errc::none)
    code = limits.apply_quotas(op, ks, from.is_port, text);
  if (code == errc::none)
    code = limits.check_limits(op, from.session, text);
  if (code != errc::none)
    return code;
  held = limits.reserve(op, from.session, now_us);
  if (node_->log->should_log(spdlog::level::debug))
    node_->log->debug("gateway: {} of {:?} in {} for {:?}",
                      verb_names[static_cast<size_t>(op.verb())], op.key.view(),
                      ks.name,
                      from.session != nullptr ? from.session->agent
                                              : "a client without a session");
  return errc::none;
}

void request_dispatcher::release(const request_reservation& held,
                                 client_answer& response,
                                 client_session* session, uint64_t now_us) {
  limits.release(held, response, session, now_us);
  // Only a partition times its pages. Elsewhere, reading is most of their time.
  if (held.verb == client_verb::scan && !held.is_wait
      && response.code == errc::none && response.execution.usual_ns == 0)
    response.execution.set_usual((now_us - std::min(now_us, held.admitted_us))
                                 * 1000);
  // The client has stopped waiting, so the values are not worth sending.
  if (held.deadline_us < now_us && held.verb != client_verb::put
      && response.code == errc::none && !held.is_patient) {
    ++node_->worker.counters.answers_late;
    response = error_response(
      errc::timed_out,
      "the read finished after its deadline; use a longer timeout");
    response.verb = held.verb;
  }
}

errc request_dispatcher::submit(const client_op& op, request_reservation& held,
                                std::string& text) {
  const auto* ks = view->find_keyspace(op.keyspace);
  if (ks == nullptr || ks->removed)
    return unknown_keyspace_error(ks != nullptr ? ks->name : "", text);
  // Admission changes the copy, so a retry gets a new deadline.
  auto& batch = from_ports_.add(op, *ks);
  auto code = admit(batch.back(), *ks, {nullptr, true}, held, text);
  if (code == errc::none)
    ++port_requests_;
  else
    batch.pop_back();
  return code;
}

client_answer request_dispatcher::answer_refused(const client_op& op, errc code,
                                                 std::string text) const {
  const auto* ks = view->find_keyspace(op.keyspace);
  if (code == errc::key_too_large && ks != nullptr
      && op.key.size() > core::longest_stored_key(*ks))
    if (auto absent
        = answer_for_absent_key(op, {code, false, text}, *node_->procedures,
                                {node_->wall_us() / 1000}))
      return std::move(*absent);
  return error_response(code, std::move(text));
}

bool request_dispatcher::is_held(const client_op& op) const {
  const auto* ks = op.is_held ? view->find_keyspace(op.keyspace) : nullptr;
  return ks != nullptr && ks->is_linearizable();
}

void request_dispatcher::send(const caf::actor& port) {
  limits.share_load();
  from_ports_.take_all([&port](const auto& to, auto ops) {
    caf::anon_send(to, client_ops{caf::actor_cast<client_asker_actor>(port),
                                  std::move(ops)});
  });
}

void request_dispatcher::finish(const request_reservation& held,
                                client_answer& response, uint64_t now_us) {
  release(held, response, nullptr, now_us);
  if (--port_requests_ == 0 && on_ports_idle)
    on_ports_idle();
}

} // namespace covey
