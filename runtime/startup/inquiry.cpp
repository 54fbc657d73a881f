#include "covey/runtime/startup/inquiry.hpp"

#include "covey/messages/network/dialer.hpp"
#include "covey/messages/random_node_id.hpp"
#include "covey/messages/registration.hpp"
#include "covey/runtime/security.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/io/middleman.hpp>

#include <future>
#include <memory>
#include <utility>

namespace covey::runtime {

namespace {

constexpr auto dial_patience = std::chrono::seconds(10);
constexpr auto answer_patience = std::chrono::seconds(5);
/// The members decide in between.
constexpr auto change_patience = std::chrono::seconds(8);

struct settings : system_config {
  settings() {
    load<caf::io::middleman>();
    // Members dial the lobby of this process as they would a node.
    random_node_id::mark_as_node(*this);
    set("scheduler.policy", caf::atom("sharing"));
    set("scheduler.max-threads", size_t{1});
    set("middleman.workers", size_t{0});
    // Nodes send each other few heartbeats.
    set("middleman.connection-timeout",
        caf::timespan{std::chrono::seconds(15)});
  }
};

std::string text_of(const caf::error& err) {
  if (err == caf::sec::request_timeout)
    return "the request timed out";
  if (err.context().match_elements<std::string>())
    return err.context().get_as<std::string>(0);
  return to_string(err);
}

} // namespace

struct inquiry::impl {
  explicit impl(const security_section& x) : tls(tls_context_of(x)) {}

  settings config;
  caf::actor_system system{config};
  network::tls_context_ptr tls;

  template <class Reply, class Request>
  std::future<Reply> ask(const node_address& to, const Request& request,
                         caf::timespan patience);
};

template <class Reply, class Request>
std::future<Reply> inquiry::impl::ask(const node_address& to,
                                      const Request& request,
                                      caf::timespan patience) {
  network::dialer_config dialing;
  dialing.tls = tls;
  auto dialer = network::spawn_dialer(system, dialing);
  auto answer = std::make_shared<std::promise<Reply>>();
  auto done = [answer, dialer](Reply& reply) {
    caf::anon_send_exit(dialer, caf::exit_reason::user_shutdown);
    answer->set_value(std::move(reply));
  };
  auto failed = [done](const caf::error& err) {
    Reply reply;
    reply.set_code(static_cast<uint32_t>(errc::unavailable));
    reply.set_text(text_of(err));
    done(reply);
  };
  system.spawn([=](caf::event_based_actor* self) {
    auto ask_gateway = [=](const gateway_actor& gateway) {
      if (gateway)
        self->request(gateway, patience, request).then(done, failed);
      else
        failed(caf::make_error(errc::unavailable,
                               std::string{"the node is still starting"}));
    };
    auto ask_portal = [=](const supervisor_actor& portal) {
      self->request(portal, answer_patience, gateway_atom::value)
        .then(ask_gateway, failed);
    };
    self->request(dialer, dial_patience, dial_atom::value, to.host, to.port)
      .then(ask_portal, failed);
  });
  return answer->get_future();
}

inquiry::inquiry(const node_config& config) {
  static auto* the_one = new impl{config.security};
  impl_ = the_one;
}

std::vector<wire::StatusReply>
inquiry::status(const std::vector<node_address>& nodes) const {
  std::vector<std::future<wire::StatusReply>> asked;
  asked.reserve(nodes.size());
  for (const auto& node : nodes)
    asked.push_back(impl_->ask<wire::StatusReply>(node, wire::StatusRequest{},
                                                  answer_patience));
  std::vector<wire::StatusReply> result;
  result.reserve(asked.size());
  for (auto& answer : asked)
    result.push_back(answer.get());
  return result;
}

wire::MemberReply inquiry::change(const node_address& node,
                                  const wire::MemberRequest& request) const {
  return impl_->ask<wire::MemberReply>(node, request, change_patience).get();
}

caf::actor_system& inquiry::system() const {
  return impl_->system;
}

network::tls_context_ptr inquiry::tls() const {
  return impl_->tls;
}

} // namespace covey::runtime
