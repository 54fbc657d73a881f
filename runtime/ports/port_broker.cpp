#include "covey/runtime/ports/port_broker.hpp"

#include "covey/actors/node/ttl_clock.hpp"
#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/ports/rate_pause.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/messages/message_clock.hpp"
#include "covey/messages/network/doorman.hpp"
#include "covey/runtime/node_clocks.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <sys/socket.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

using slice_atom = caf::atom_constant<caf::atom("slice")>;
using fan_out_atom = caf::atom_constant<caf::atom("fan_out")>;
using resend_atom = caf::atom_constant<caf::atom("resend")>;

constexpr auto resend_period = std::chrono::milliseconds{4};
constexpr auto password_check_timeout = std::chrono::seconds{30};
constexpr uint64_t sweep_period_ms = 1'000;
/// Less than what connections read at once: those are copied, not asked for.
constexpr size_t max_read_bytes = 32 << 10;
/// The node answers by the deadline; this limit covers lost responses.
constexpr uint64_t longest_answer_us = 60'000'000;
/// A stopping node waits this long for clients to take their replies.
constexpr uint64_t max_last_reply_ms = 2'000;
constexpr size_t min_worker_handshakes = 32;

caf::io::network::default_multiplexer& socket_loop(event_loop& loop) {
  return static_cast<caf::io::network::default_multiplexer&>(loop);
}

/// Has a broker handle `go` once its loop has read all ready sockets. Unlike a
/// message, it does not pass through the mailbox.
class flush_job final : public caf::ref_counted, public caf::resumable {
public:
  explicit flush_job(caf::io::broker& self)
    : self_(self), keeps_alive_(self.ctrl()) {}

  subtype_t subtype() const override {
    return io_actor;
  }
  resume_result resume(caf::execution_unit* loop, size_t) override {
    if (self_.getf(caf::abstract_actor::is_terminated_flag))
      return done;
    message_clock clock;
    caf::mailbox_element_vals<caf::atom_value> go{
      nullptr, caf::make_message_id(), {}, go_atom::get_value()};
    self_.activate(loop, go);
    return done;
  }
  void intrusive_ptr_add_ref_impl() override {
    ref();
  }
  void intrusive_ptr_release_impl() override {
    deref();
  }

private:
  caf::io::broker& self_;
  caf::strong_actor_ptr keeps_alive_;
};

/// Some clients, such as pymemcache, do not count an orderly close as a failure
/// of the server.
void reset_connection(int socket) {
  linger at_once{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  ::close(socket);
}

std::shared_ptr<request_gate> gate_of(const node_context& node) {
  auto result = node.worker.gate.lock();
  COVEY_CHECK(result != nullptr);
  return result;
}

} // namespace

/// A message that an actor sends to itself is handled before the loop polls its
/// sockets or runs other actors, so this one takes a detour through the loop.
template <class Atom>
core::time_slicer port_broker::make_slicer() {
  auto yield = [this] {
    loop_.post([to = caf::actor{&self_}] {
      caf::anon_send(to, Atom::value);
    });
  };
  auto exact_us = [] {
    message_clock::expire();
    return message_uptime_us();
  };
  return {exact_us, yield, message_uptime_us};
}

port_broker::port_broker(caf::io::broker& self, event_loop& loop,
                         const port_config& config, port_worker worker,
                         port_protocol& protocol, keyspace_host& host)
  : self_(self), loop_(loop), config_(config), worker_(std::move(worker)),
    protocol_(protocol), host_(host),
    memory_(worker_.budget, config.client_answer_bytes),
    slicer_(make_slicer<slice_atom>()), fan_out_(make_slicer<fan_out_atom>()),
    connections_(self, config, *worker_.node, memory_, fan_out_),
    board_(gate_of(*worker_.node), host.traces()) {
  host.calls().to_leaders.share();
  const auto& node = *worker_.node;
  auto date_ms = [&node] {
    return clock_doubt_ms(node) == 0 ? std::optional{node.expired_us() / 1000}
                                     : std::nullopt;
  };
  host.calls().on_views.attach({node.cluster.partition_hosts.views,
                                node.worker.count(), date_ms, uptime_us});
  factory_.emplace(socket_loop(loop_), connection_settings());
}

port_broker::~port_broker() {
  report_buffers(0);
}

void port_broker::report_buffers(uint64_t bytes) {
  // Unsigned addition wraps around, so this also subtracts.
  worker_.node->worker.counters.client_buffer_bytes
    += bytes - std::exchange(reported_bytes_, bytes);
}

caf::message_handler port_broker::handlers() {
  return {
    [this](const caf::io::new_data_msg& x) {
      receive(x);
    },
    [this](client_answers& x) {
      take_answers(std::move(x.answers), 0, worker_.node->wall_us());
      flush();
    },
    [this](go_atom) {
      is_flush_scheduled_ = false;
      flush();
    },
    [this](accepted_client& x) {
      welcome(std::move(x));
      flush();
    },
    [this](const caf::io::connection_closed_msg& x) {
      connections_.client_left(x.handle);
      flush();
    },
    [this](const caf::io::data_transferred_msg& x) {
      connections_.transferred(x);
      flush();
    },
    [this](slice_atom) {
      slicer_.next_slice();
      flush();
    },
    [this](fan_out_atom) {
      fan_out_.next_slice();
      flush();
    },
    [this](drain_atom) {
      drained_ = self_.make_response_promise();
      draining_since_ms_ = now_ms();
      connections_.drain();
      flush();
      check_drained();
    },
    [this](resend_atom) {
      is_retry_scheduled_ = false;
      flush();
    },
  };
}

network::middleman_config port_broker::connection_settings() {
  network::middleman_config result;
  result.tls = config_.tls;
  result.warn = [log = worker_.node->log,
                 protocol = config_.protocol](const std::string& what) {
    log->warn("{}-gateway: {}", protocol, what);
  };
  result.identified
    = [this](port_connections::handle x, const core::transport_identity& peer) {
        auto* session = connections_.identify(x, peer);
        if (session == nullptr)
          return;
        if (!peer.name.empty())
          record_audit(*worker_.node, certificate_login(config_.protocol, peer,
                                                        self_.remote_addr(x)));
        protocol_.identify(*session, peer);
      };
  result.handshake_limit
    = std::max(result.handshake_limit / worker_.node->worker.count(),
               min_worker_handshakes);
  return result;
}

void port_broker::listen(const worker_actors& brokers) {
  auto settings = connection_settings();
  auto acceptor
    = std::make_shared<port_acceptor>(brokers, config_, worker_.node);
  auto listeners = config_.other_sockets;
  if (config_.socket_owner)
    listeners.push_back(config_.socket);
  for (auto listener : listeners) {
    settings.hand_off = [acceptor, listener](int socket) {
      acceptor->accept(socket, listener);
    };
    auto doorman
      = network::make_shared_doorman(socket_loop(loop_), listener, settings);
    if (!doorman)
      return self_.quit(caf::make_error(
        caf::sec::cannot_open_port, "too many open files; raise ulimit -n"));
    self_.add_doorman(std::move(doorman));
  }
}

void port_broker::refuse_clients(bool is_on) {
  if (!std::exchange(refuses_clients_, is_on) && is_on)
    connections_.drain_sessions();
}

void port_broker::welcome(accepted_client accepted) {
  if (draining_since_ms_ != 0)
    return;
  if (refuses_clients_)
    return reset_connection(accepted.socket->release());
  protocol_.refresh();
  if (!accepted.admission)
    accepted.admission = connections_.evict_pending_login();
  if (!accepted.admission && !accepted.other_brokers.empty()) {
    auto next = std::move(accepted.other_brokers.back());
    accepted.other_brokers.pop_back();
    return caf::anon_send(next, std::move(accepted));
  }
  auto descriptor = accepted.socket->release();
  auto socket = factory_->adopt(descriptor);
  if (!socket)
    return;
  socket->allow_half_close();
  auto x = socket->hdl();
  self_.add_scribe(socket);
  self_.configure_read(x, caf::io::receive_policy::at_most(max_read_bytes));
  auto session = accepted.admission ? protocol_.open_session(
                   {accepted.id, connections_.address_of(x), accepted.is_extra,
                    connections_.output_handler(x), accepted.listener})
                                    : nullptr;
  if (session)
    return connections_.add(std::move(socket), descriptor, std::move(session),
                            std::move(accepted.admission));
  report_full_port();
  auto text = protocol_.reject_client();
  self_.write(x, text.size(), text.data());
  self_.flush(x);
  self_.close(x);
}

void port_broker::report_full_port() {
  constexpr uint64_t minute_us = 60'000'000;
  const auto& node = worker_.node;
  auto now_us = node->wall_us();
  if (node->cluster.port_full_until_us.exchange(now_us + minute_us) <= now_us)
    node->log->warn("{0}-gateway: refusing clients because the port has too "
                    "many connections; 'covey clients' lists them, and the "
                    "setting {0}.clients is the limit",
                    config_.protocol);
}

void port_broker::receive(const caf::io::new_data_msg& x) {
  protocol_.refresh();
  connections_.close_revoked(host_.view().id());
  if (x.buf.empty()) {
    if (auto* session = connections_.find(x.handle))
      session->end_input();
    return flush();
  }
  connections_.receive(x.handle, {x.buf.data(), x.buf.size()});
  // Other clients may have sent something, too, and share the batch.
  if (!std::exchange(is_flush_scheduled_, true))
    loop_.exec_later(new flush_job{self_});
}

void port_broker::take_answers(std::vector<client_answer> answers, size_t first,
                               uint64_t arrived_us) {
  slicer_.run(
    [this, answers = std::move(answers), next = first, arrived_us]() mutable {
      while (next < answers.size()) {
        auto is_short = board_.answer(answers[next++], arrived_us);
        if (!slicer_.has_time_after(is_short) && next < answers.size())
          return take_answers(std::move(answers), next, arrived_us);
      }
      recycle(answers);
    });
}

void port_broker::flush() {
  // Sending replies starts commands, and sending requests can fail commands.
  do {
    connections_.flush();
    send_requests();
  } while (protocol_.send_collected() || connections_.has_output());
  protocol_.end_turn(connections_.size());
}

void port_broker::send_requests() {
  // A quarter of the worker's limit is left to native clients.
  uint64_t limit = worker_.node->worker.counters.load_limit;
  auto& calls = host_.calls();
  auto& shared = calls.to_leaders;
  calls.sources.resume(memory_, now_ms());
  // The failure of a request can start further calls.
  do {
    calls.on_views.flush();
    shared.flush();
    board_.submit({limit - limit / 4, memory_.request_window()},
                  worker_.node->wall_us());
  } while (shared.has_unsent() || calls.on_views.has_unsent());
  board_.gate().send(caf::actor{&self_});
  if (board_.has_retries() && !std::exchange(is_retry_scheduled_, true))
    self_.delayed_send(&self_, resend_period, resend_atom::value);
}

void port_broker::check_drained() {
  if (!drained_.pending())
    return;
  connections_.close_drained();
  if (!connections_.has_running_commands()
      && (connections_.size() == 0
          || now_ms() >= draining_since_ms_ + max_last_reply_ms))
    drained_.deliver(true);
}

std::optional<core::reply> port_broker::charge_request(uint32_t keyspace,
                                                       rate_pause* pause) {
  const auto* ks = host_.view().find_keyspace(keyspace);
  if (ks == nullptr)
    return std::nullopt;
  auto until_us = quotas_.admit(*ks, pause != nullptr);
  if (!until_us)
    return host_.error_reply({errc::throttled, false, over_rate_text(*ks)});
  if (pause != nullptr && *until_us != 0)
    pauses_us_.emplace(*until_us, pause->begin());
  return std::nullopt;
}

void port_broker::check_password(const authenticator_actor& authenticator,
                                 login_attempt x,
                                 port_host::login_handler done) {
  auto finish
    = [this, done = std::move(done)](const core::login_result& result) {
        protocol_.refresh();
        done(result);
        flush();
      };
  self_
    .request(caf::actor_cast<caf::actor>(authenticator), password_check_timeout,
             std::move(x))
    .then(finish, [finish](const caf::error&) {
      finish({core::login_outcome::busy, {}});
    });
}

void port_broker::empty_keyspace(const std::string& name,
                                 std::chrono::seconds timeout,
                                 std::function<void(request_failure)> done) {
  wire::KeyspaceRequest request;
  request.set_name(name);
  request.set_alter(true);
  request.set_empty(true);
  auto finish = [this, done = std::move(done)](request_failure x) {
    done(std::move(x));
    flush();
  };
  self_
    .request(caf::actor_cast<caf::actor>(worker_.gateway), timeout,
             std::move(request))
    .then(
      [finish](const wire::KeyspaceReply& x) {
        finish({static_cast<errc>(x.code()), false, x.text()});
      },
      [finish](const caf::error&) {
        finish({errc::timed_out, true, "the flush timed out"});
      });
}

bool port_broker::sweep() {
  auto now_us = worker_.node->wall_us();
  // A session may begin its next pause in the call.
  while (!pauses_us_.empty() && pauses_us_.begin()->first < now_us)
    pauses_us_.extract(pauses_us_.begin()).mapped()();
  connections_.close_revoked(host_.view().id());
  check_drained();
  report_buffers(memory_.held());
  auto now = now_ms();
  if (now < next_sweep_ms_)
    return false;
  next_sweep_ms_ = now + sweep_period_ms;
  board_.expire(longest_answer_us, now_us);
  connections_.sweep();
  return true;
}

} // namespace covey::runtime
