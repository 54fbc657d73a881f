#include "covey/actors/gateway/client_sessions.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/convert.hpp"

#include <utility>

namespace covey {

namespace {

constexpr uint32_t client_protocol = 1;
constexpr size_t max_agent_bytes = 200;

uint64_t response_data_bytes(const client_answer& response) {
  uint64_t result
    = response.verb == client_verb::scan ? response.reply.size() : 0;
  for (const auto& value : response.values)
    result += value.size();
  for (const auto& entry : response.entries) {
    result += entry.record.size();
    for (const auto& value : entry.values)
      result += entry.key.size() + value.size();
  }
  return result;
}

void update_charge(client_session& session) {
  session.charge.resize(session.window.under_way() + session.output.size());
}

} // namespace

wire::ClientWelcome session_error(errc code, const char* text) {
  wire::ClientWelcome result;
  result.set_code(static_cast<uint32_t>(code));
  result.set_text(text);
  return result;
}

client_sessions::client_sessions(gateway_config config, node_context_ptr node)
  : config_(std::move(config)), node_(std::move(node)) {
  // A crashed gateway leaves its last value behind.
  node_->worker.counters.clients = 0;
}

client_session* client_sessions::find(uint64_t id) {
  auto i = sessions_.find(id);
  return i != sessions_.end() ? &i->second : nullptr;
}

client_session* client_sessions::find(const caf::actor_addr& client) {
  auto i = ids_.find(client);
  return i != ids_.end() ? find(i->second) : nullptr;
}

client_session* client_sessions::open(const client_session_actor& client) {
  if (node_->worker.total(&node_counters::clients) >= config_.max_clients) {
    node_->log->warn("gateway: rejected a client because the limit of {} "
                     "connected clients is reached",
                     config_.max_clients);
    return nullptr;
  }
  auto& session = sessions_[++last_id_];
  session.id = ids_[client.address()] = last_id_;
  session.handle = client;
  session.window = core::answer_window{config_.client_answer_bytes};
  session.charge = {node_->worker.answers_under_way, 0};
  session.opened_us = node_->wall_us();
  node_->worker.counters.clients = sessions_.size();
  return &session;
}

wire::ClientWelcome
client_sessions::welcome(client_session& session,
                         const wire::ClientHello& hello,
                         const core::cluster_view& view) const {
  session.agent = core::printable_text(hello.agent(), max_agent_bytes);
  session.labels.set(client_label::name, hello.name());
  session.registration = config_.clients->add(
    {session.agent, session.opened_us, {}, session.handle.node()}, session);
  session.window.reset();
  update_charge(session);
  wire::ClientWelcome out;
  out.set_protocol(client_protocol);
  out.set_cluster(view.epoch().cluster);
  out.set_node(node_->me().name);
  out.set_epoch_generation(view.id().generation);
  out.set_epoch_number(view.id().number);
  out.set_clock_us(node_->wall_us());
  out.set_max_key_bytes(static_cast<uint32_t>(config_.max_key_bytes));
  out.set_max_value_bytes(static_cast<uint32_t>(config_.max_value_bytes));
  out.set_credit(config_.client_credit);
  out.set_nonce(hello.nonce());
  out.set_data_centre(node_->me().data_centre);
  core::epoch_id known{hello.epoch_generation(), hello.epoch_number()};
  if (hello.wants_epoch() && known != view.id())
    to_wire(view.epoch(), out);
  return out;
}

void client_sessions::close(const caf::actor_addr& client) {
  auto i = ids_.find(client);
  if (i == ids_.end())
    return;
  sessions_.erase(i->second);
  ids_.erase(i);
  node_->worker.counters.clients = sessions_.size();
}

bool client_sessions::append(client_session& session, client_answer& response,
                             const core::epoch_id& epoch) {
  auto size = response_data_bytes(response);
  if (size > 0 && !session.window.admits(session.output.size() + size)) {
    ++node_->worker.counters.client_answers_refused;
    auto refusal = error_response(
      errc::overloaded,
      "the response was discarded because this client has too many unread "
      "responses; retry, or raise limits.client-answer-mb");
    refusal.id = response.id;
    refusal.verb = response.verb;
    response = std::move(refusal);
  }
  session.failed += response.code != errc::none ? 1 : 0;
  if (session.output.empty())
    unsent_.push_back(session.id);
  if (response.verb == client_verb::put) {
    to_wire(response, epoch, put_reply_);
    append_frame(session.output, frame_kind::put_reply, put_reply_);
  } else if (response.verb == client_verb::get) {
    to_wire(response, epoch, get_reply_);
    recycle(response.values);
    append_frame(session.output, frame_kind::get_reply, get_reply_);
  } else {
    to_wire(response, scan_reply_);
    append_frame(session.output, frame_kind::scan_reply, scan_reply_);
  }
  update_charge(session);
  auto full = session.output.size() >= config_.burst_bytes;
  // A full batch already counts as sent.
  auto window = session.window;
  if (full)
    window.sent(session.output.size(), node_->wall_us());
  if (window.overrun())
    to_evict_.push_back(session.id);
  return full;
}

std::string client_sessions::take_output(client_session& session) {
  session.window.sent(session.output.size(), node_->wall_us());
  session.bytes_out += session.output.size();
  return std::exchange(session.output, {});
}

void client_sessions::acknowledge(client_session& session,
                                  uint64_t total_bytes) {
  session.window.taken(total_bytes, node_->wall_us());
  update_charge(session);
}

void client_sessions::mark_stalled() {
  auto now_us = node_->wall_us();
  for (const auto& [id, session] : sessions_)
    if (session.window.stalled(now_us, config_.client_patience_us))
      to_evict_.push_back(id);
}

std::vector<client_session_actor> client_sessions::evict() {
  std::vector<client_session_actor> evicted;
  for (auto id : to_evict_) {
    const auto* session = find(id);
    if (session == nullptr)
      continue;
    node_->log->warn("gateway: closing the session of a client that is not "
                     "reading its responses ({} bytes unread)",
                     session->window.under_way());
    ++node_->worker.counters.clients_dropped;
    evicted.push_back(session->handle);
    close(evicted.back().address());
  }
  to_evict_.clear();
  return evicted;
}

} // namespace covey
