#include "covey/tests/runtime/secured_node.hpp"

#include "covey/tests/runtime/cluster_fixture.hpp"

#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <spdlog/spdlog.h>

#include <stdexcept>

namespace covey::test {

secured_node::secured_node(const std::vector<std::string>& clients)
  : port(free_port()) {
  spdlog::set_level(spdlog::level::off);
  issue_certificates(folder_.path(), {"n1"}, clients);
  runtime::node_config config;
  config.epoch.id = {1, 1};
  config.epoch.cluster = "test";
  config.epoch.members.push_back({core::initial_member_id("test", "n1"), "n1",
                                  "127.0.0.1", port, "r1", "dc1"});
  for (const auto* name : {"mine", "other"}) {
    auto& keyspace = config.epoch.keyspaces.emplace_back();
    keyspace.name = name;
    keyspace.replication.total = 1;
  }
  config.node.name = "n1";
  config.node.port = port;
  config.node.data_directory = (folder_.path() / "data").string();
  config.storage.min_free_mb = 16;
  auto files = files_of("n1");
  config.security.certificate = files.certificate;
  config.security.key = files.key;
  config.security.ca_file = files.ca_file;
  config.security.client_certificate = network::client_certificates::optional;
  storage::failure error;
  node_
    = runtime::node::start(config, {[](const std::string&) {}, {}, {}}, error);
  if (!node_)
    throw std::runtime_error{error.text};
}

network::tls_files secured_node::files_of(const std::string& name) const {
  auto path = [this](const std::string& file) {
    return (folder_.path() / file).string();
  };
  if (name.empty())
    return {{}, {}, path("ca.crt")};
  return {path(name + ".crt"), path(name + ".key"), path("ca.crt")};
}

raw_client::raw_client(const secured_node& to, const std::string& certificate,
                       const network::login_secret& login)
  : system_(client::borrow_system(to.files_of(certificate), login)),
    self(*system_) {
  network::dialer_config config;
  config.tls = network::make_tls_context(to.files_of(certificate),
                                         network::tls_role::client);
  config.login = login;
  config.greeting_patience = patience;
  dialer_ = network::spawn_dialer(*system_, config);
  // A heartbeat of CAF during the handshake fails the attempt.
  for (int i = 0; i < 5 && !supervisor && dial_error != errc::permission_denied;
       ++i)
    self
      ->request(dialer_, caf::infinite, dial_atom::value,
                std::string{"127.0.0.1"}, to.port)
      .receive(
        [this](const supervisor_actor& x) {
          supervisor = caf::actor_cast<caf::actor>(x);
        },
        [this](const caf::error& x) {
          dial_error = x;
        });
}

raw_client::~raw_client() {
  caf::anon_send_exit(dialer_, caf::exit_reason::user_shutdown);
}

std::optional<caf::message> raw_client::ask(const caf::actor& to,
                                            caf::message request,
                                            caf::timespan timeout) {
  std::optional<caf::message> result;
  auto id = self->new_request_id(caf::message_priority::normal);
  to->enqueue(self->ctrl(), id, std::move(request), nullptr);
  auto end = std::chrono::steady_clock::now() + timeout;
  while (!result && std::chrono::steady_clock::now() < end)
    if (self->await_data(std::chrono::high_resolution_clock::now()
                         + std::chrono::milliseconds{100}))
      if (auto x = self->dequeue(); x->mid == id.response_id())
        result = x->move_content_to_message();
  return result;
}

std::optional<caf::message> raw_client::next_message() {
  if (!self->await_data(std::chrono::high_resolution_clock::now() + patience))
    return std::nullopt;
  return self->dequeue()->move_content_to_message();
}

caf::actor raw_client::forge(const caf::strong_actor_ptr& local) {
  // As if the actor had once sent something to another process.
  local->home_system->registry().put(local->id(), local);
  auto broker = system_->middleman().named_broker<caf::io::basp_broker>(
    caf::atom("BASP"));
  auto* proxies
    = caf::actor_cast<caf::io::basp_broker*>(broker)->proxy_registry_ptr();
  return caf::actor_cast<caf::actor>(
    proxies->get_or_put(local->node(), local->id()));
}

} // namespace covey::test
