// A CAF program that counts page views in a map, with typed messages.
//
//   counting_actor HOST PORT KEYSPACE PAGE
//
// Increments the field PAGE of the key "views", then prints all fields. In a
// mergeable keyspace, copies in different data centres can do so during a
// partition.

#include <caf/all.hpp>
#include <caf/io/all.hpp>

#include <covey/mergeable.hpp>
#include <covey/messages.hpp>
#include <cstdlib>
#include <iostream>
#include <stdexcept>

namespace {

using covey::client::edit;
using covey::client::typed_value;

// One second longer than the node's own timeout.
constexpr auto reply_timeout = std::chrono::seconds{6};

template <class Reply, class Handle, class Request>
Reply call(caf::scoped_actor& self, const Handle& to, Request request) {
  Reply result;
  self->request(to, reply_timeout, std::move(request))
    .receive(
      [&](Reply& reply) {
        result = std::move(reply);
      },
      [&](const caf::error& e) {
        throw std::runtime_error{self->system().render(e)};
      });
  return result;
}

void count_view(caf::scoped_actor& self, const covey::gateway_actor& gateway,
                const covey::client::request_options& options,
                const std::string& page) {
  auto view = edit::increment_field(page, 1);
  auto counted = view.to_result(call<covey::wire::PutReply>(
    self, gateway, view.to_request("views", options)));
  if (!counted.ok())
    throw std::runtime_error{to_string(counted.code) + ": " + counted.text};
  std::cout << "view " << counted.number << " of " << page << '\n';

  covey::wire::GetRequest request;
  request.set_keyspace(options.keyspace);
  request.set_key("views");
  auto found = call<covey::wire::GetReply>(self, gateway, request);
  if (found.code() != 0)
    throw std::runtime_error{found.text()};
  for (const auto& [name, views] : typed_value{found}.fields)
    std::cout << name << ": " << views << '\n';
}

} // namespace

int main(int argc, char** argv) try {
  auto port = argc == 5 ? std::strtol(argv[2], nullptr, 10) : 0;
  if (port < 1 || port > 65'535) {
    std::cerr << "usage: counting_actor HOST PORT KEYSPACE PAGE\n";
    return 2;
  }
  covey::system_config config;
  config.load<caf::io::middleman>();
  caf::actor_system sys{config};
  auto node = sys.middleman().remote_actor<covey::supervisor_actor>(
    argv[1], static_cast<uint16_t>(port));
  if (!node)
    throw std::runtime_error{sys.render(node.error())};
  caf::scoped_actor self{sys};
  covey::client::request_options options;
  options.keyspace = argv[3];
  count_view(
    self, call<covey::gateway_actor>(self, *node, covey::gateway_atom::value),
    options, argv[4]);
} catch (const std::exception& failure) {
  std::cerr << "counting_actor: " << failure.what() << '\n';
  return 1;
}
