#include "covey/runtime/ports/port_connections.hpp"

#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"

#include <algorithm>
#include <linux/sockios.h>
#include <sys/ioctl.h>

namespace covey::runtime {

namespace {

constexpr std::string_view revoked_reason = "its certificate is revoked";
/// A connection buffers two such chunks outside the memory budget.
constexpr size_t max_write_bytes = 128 << 10;

/// Closing a socket that has unread input discards such bytes.
bool has_unacknowledged_bytes(int socket) {
  int bytes = 0;
  return ::ioctl(socket, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

/// A client's memory without that of its running commands, which no
/// disconnection releases.
uint64_t buffer_bytes(const port_session& x) {
  auto all = x.memory_bytes();
  return all - std::min<uint64_t>(all, x.replies().argument_bytes());
}

} // namespace

port_connections::port_connections(caf::io::broker& self,
                                   const port_config& config,
                                   const node_context& node,
                                   const core::client_memory& memory,
                                   core::time_slicer& fan_out)
  : self_(self), config_(config), node_(node), memory_(memory),
    fan_out_(fan_out), warn_of_logins_([this](const std::string& text) {
      node_.log->warn("{}-gateway: {}", config_.protocol, text);
    }) {}

std::function<void()> port_connections::output_handler(handle x) {
  return [this, x] {
    auto i = connections_.find(x);
    if (i != connections_.end() && !std::exchange(i->second.dirty, true))
      add_to_batch(dirty_, x);
  };
}

void port_connections::add(caf::io::scribe_ptr stream, int socket,
                           std::shared_ptr<port_session> session,
                           std::shared_ptr<void> admission) {
  auto x = stream->hdl();
  auto& c = connections_[x];
  c.stream = std::move(stream);
  c.socket = socket;
  c.heard_ms = now_ms();
  c.admission = std::move(admission);
  c.session = std::move(session);
  c.registration = config_.clients->add(
    {config_.protocol, node_.wall_us(), address_of(x), {}},
    c.session->activity());
  await_login(x, c);
}

void port_connections::await_login(handle x, connection& c) {
  if (c.pending_since_ms != 0 || c.session->is_logged_in())
    return;
  c.pending_since_ms = now_ms();
  pending_logins_.emplace(c.pending_since_ms, x);
}

std::optional<port_connections::handle>
port_connections::oldest_pending_login(uint64_t latest_ms) {
  while (!pending_logins_.empty()) {
    auto [since_ms, x] = *pending_logins_.begin();
    auto& c = connections_.at(x);
    if (!c.session->is_logged_in())
      return since_ms <= latest_ms ? std::optional{x} : std::nullopt;
    c.pending_since_ms = 0;
    pending_logins_.erase(pending_logins_.begin());
  }
  return std::nullopt;
}

std::shared_ptr<void> port_connections::evict_pending_login() {
  auto x = oldest_pending_login(UINT64_MAX);
  if (!x)
    return nullptr;
  warn_of_logins_("the port is full, so new connections replace those that "
                  "have not logged in, such as "
                  + address_of(*x)
                  + "; check those clients, or block them with a firewall");
  auto admission = connections_.at(*x).admission;
  disconnect(*x);
  return admission;
}

port_session* port_connections::find(handle x) {
  auto i = connections_.find(x);
  return i != connections_.end() ? i->second.session.get() : nullptr;
}

std::string port_connections::address_of(handle x) {
  return self_.remote_addr(x) + ":" + std::to_string(self_.remote_port(x));
}

port_session* port_connections::identify(handle x,
                                         const core::transport_identity& peer) {
  auto i = connections_.find(x);
  if (i == connections_.end())
    return nullptr;
  i->second.peer = peer;
  if (!is_revoked(*node_.cluster.callers.policy(), peer))
    return i->second.session.get();
  i->second.session->kill(revoked_reason);
  return nullptr;
}

void port_connections::close_revoked(const core::epoch_id& epoch) {
  if (std::exchange(checked_epoch_, epoch) == epoch)
    return;
  auto before = std::exchange(checked_policy_, node_.cluster.callers.policy());
  if (!revokes_more(*before, *checked_policy_))
    return;
  std::vector<std::shared_ptr<port_session>> revoked;
  for (const auto& [x, c] : connections_)
    if (is_revoked(*checked_policy_, c.peer))
      revoked.push_back(c.session);
  for (const auto& session : revoked)
    session->kill(revoked_reason);
}

void port_connections::receive(handle x, std::string_view bytes) {
  auto i = connections_.find(x);
  if (i == connections_.end())
    return;
  auto session = i->second.session;
  i->second.heard_ms = now_ms();
  session->feed(bytes);
  i->second.set_halted(session->is_full());
}

void port_connections::transferred(const caf::io::data_transferred_msg& x) {
  auto i = connections_.find(x.handle);
  if (i == connections_.end())
    return;
  i->second.heard_ms = now_ms();
  if (x.remaining > 0)
    return;
  i->second.congested = false;
  i->second.stream->ack_writes(false);
  send(x.handle, i->second);
}

void port_connections::client_left(handle x) {
  auto i = connections_.find(x);
  if (i == connections_.end())
    return;
  leaving_.push_back({{i->second.session, i->second.admission}});
  pending_logins_.erase({i->second.pending_since_ms, x});
  connections_.erase(i);
  leaving_.back().session->client_left();
}

void port_connections::flush() {
  finish_leaving();
  // Sending replies starts commands, which may have replies at once.
  while (!dirty_.empty()) {
    auto dirty = std::exchange(dirty_, {});
    for (auto x : dirty)
      if (auto i = connections_.find(x); i != connections_.end())
        send(x, i->second);
    recycle(dirty);
  }
  evict();
}

void port_connections::finish_leaving() {
  auto done = [](const leaving_client& client) {
    auto& x = *client.session;
    while (x.replies().has_replies())
      x.sent(0);
    return x.is_idle()
           || (x.kill_reason() && !x.replies().has_large_commands());
  };
  leaving_.erase(std::remove_if(leaving_.begin(), leaving_.end(), done),
                 leaving_.end());
}

void port_connections::expire_leaving() {
  auto is_late = [this](leaving_client& client) {
    auto& x = *client.session;
    // The client's limits rise when other clients release memory.
    x.sent(0);
    // Input only shrinks, so the difference grows with any progress.
    if (!client.deadline.has_passed(x.replies().first() - x.input_bytes()))
      return false;
    abandon(x, "they have taken too long");
    return true;
  };
  leaving_.erase(std::remove_if(leaving_.begin(), leaving_.end(), is_late),
                 leaving_.end());
}

void port_connections::abandon(port_session& x, const char* why) {
  if (x.kill_reason())
    return;
  node_.log->warn("{}-gateway: discarding the remaining commands of a client "
                  "that has disconnected, whose buffers use {} bytes: {}",
                  config_.protocol, x.memory_bytes(), why);
  ++node_.worker.counters.clients_dropped;
  x.kill();
}

void port_connections::send(handle x, connection& to) {
  to.dirty = false;
  if (auto why = to.session->kill_reason())
    return close_killed(x, *why);
  // What the socket does not take stays in its buffer.
  auto& buffer = to.stream->wr_buf();
  while (!to.congested && !to.session->output().empty()) {
    // A halted connection cannot start a write.
    to.set_halted(false);
    auto text = to.session->output().substr(0, max_write_bytes);
    buffer.insert(buffer.end(), text.begin(), text.end());
    to.stream->flush();
    to.congested = !buffer.empty();
    if (to.congested)
      to.stream->ack_writes(true);
    to.heard_ms = now_ms();
    to.session->sent(text.size());
  }
  if (buffer.empty() && buffer.capacity() > core::byte_queue::kept_bytes)
    std::vector<char>{}.swap(buffer);
  if (to.session->ends() && !is_draining_)
    return disconnect(x);
  to.set_halted(to.session->is_full());
  send_messages(x, to);
}

void port_connections::send_messages(handle x, connection& to) {
  if (to.congested || to.session->unsent().backlog() == 0
      || std::exchange(to.awaits_fan_out, true))
    return;
  fan_out_.run([this, x] {
    auto i = connections_.find(x);
    if (i == connections_.end())
      return;
    i->second.awaits_fan_out = false;
    if (!i->second.congested)
      i->second.session->unsent().prepare(max_write_bytes / 2);
    send(x, i->second);
  });
}

void port_connections::connection::set_halted(bool is_on) {
  if (std::exchange(halted, is_on) == is_on)
    return;
  if (halted)
    stream->halt();
  else
    stream->trigger();
}

void port_connections::evict() {
  if (!memory_.is_exhausted())
    return;
  constexpr const char* why = "client buffers exceed twice limits.answers-mb";
  for (const auto& client : leaving_)
    if (memory_.must_release(buffer_bytes(*client.session)))
      abandon(*client.session, why);
  std::vector<std::pair<uint64_t, handle>> largest;
  for (const auto& [x, c] : connections_)
    if (memory_.must_release(buffer_bytes(*c.session)))
      largest.emplace_back(buffer_bytes(*c.session), x);
  std::sort(largest.rbegin(), largest.rend());
  for (const auto& [bytes, x] : largest)
    if (memory_.must_release(bytes))
      drop(x, why);
}

void port_connections::drop(handle x, const char* why) {
  node_.log->warn(
    "{}-gateway: disconnecting {}, whose buffers use {} bytes: {}",
    config_.protocol, address_of(x), connections_.at(x).session->memory_bytes(),
    why);
  ++node_.worker.counters.clients_dropped;
  disconnect(x);
}

void port_connections::close_killed(handle x, std::string_view why) {
  if (!why.empty()) {
    node_.log->warn("{}-gateway: disconnecting {}: {}", config_.protocol,
                    address_of(x), why);
    ++node_.worker.counters.clients_dropped;
  }
  disconnect(x);
}

void port_connections::disconnect(handle x) {
  const auto& c = connections_.at(x);
  c.session->kill();
  // Otherwise a client could escape the budget by reconnecting.
  if (c.session->replies().has_large_commands())
    leaving_.push_back({{c.session, nullptr}});
  pending_logins_.erase({c.pending_since_ms, x});
  connections_.erase(x);
  self_.close(x);
}

void port_connections::drain() {
  is_draining_ = true;
  drain_sessions();
}

void port_connections::drain_sessions() {
  std::vector<std::shared_ptr<port_session>> all;
  all.reserve(connections_.size());
  for (const auto& [x, c] : connections_)
    all.push_back(c.session);
  for (const auto& session : all)
    session->drain();
}

void port_connections::close_drained() {
  for (auto i = connections_.begin(); i != connections_.end();) {
    auto x = i->first;
    const auto& c = (i++)->second;
    if (c.session->ends() && !c.congested
        && !has_unacknowledged_bytes(c.socket))
      disconnect(x);
  }
}

bool port_connections::has_running_commands() const {
  return std::any_of(connections_.begin(), connections_.end(),
                     [](const auto& x) {
                       return !x.second.session->replies().empty();
                     });
}

void port_connections::sweep() {
  expire_leaving();
  auto now = now_ms();
  auto login_ms = static_cast<uint64_t>(config_.login_timeout.count());
  while (auto x = oldest_pending_login(now - std::min(now, login_ms))) {
    warn_of_logins_("closing connections that have not logged in within "
                    "security.login-timeout-s, such as "
                    + address_of(*x));
    disconnect(*x);
  }
  for (auto i = connections_.begin(); i != connections_.end();) {
    auto x = i->first;
    auto& c = (i++)->second;
    // A client can log out, and access control can be switched on.
    await_login(x, c);
    // Time spent waiting for the node does not count against the client.
    auto silent_ms = c.congested || c.session->is_idle()
                       ? now - std::min(now, c.heard_ms)
                       : 0;
    if (memory_.is_stalled(c.session->memory_bytes(),
                           c.session->unsent().size(), silent_ms)) {
      drop(x, "the client has stopped reading or sending");
    } else if (config_.idle_ms != 0 && silent_ms > config_.idle_ms
               && !c.session->may_stay_silent()) {
      disconnect(x);
    } else {
      // The client's limits rise when other clients release memory.
      c.session->sent(0);
      send(x, c);
    }
  }
}

} // namespace covey::runtime
