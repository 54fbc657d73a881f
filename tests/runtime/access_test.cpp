// Every role against every message of the native port, sent as raw CAF messages
// over TLS to a real node.

#define CAF_SUITE runtime.access

#include "covey/messages/burst.hpp"
#include "covey/messages/client_rules.hpp"
#include "covey/messages/network/password.hpp"
#include "covey/messages/random_node_id.hpp"
#include "covey/tests/runtime/secured_node.hpp"
#include "covey/tests/test.hpp"

namespace runtime_access_test {

using namespace covey;
using caf::make_message;
using caf::detail::type_list;
using test::raw_client;

/// The first three have their right on the keyspace "mine". The certificate of
/// "stranger" belongs to no user, and "n1" is the node's.
const std::vector<std::string> roles{"reader", "writer",   "owner", "monitor",
                                     "admin",  "stranger", "n1"};

/// A message, and the roles beside "admin" and "n1" that may send it.
struct example {
  caf::message message;
  std::string allowed;
};
using examples = std::vector<example>;

constexpr const char* readers = "reader writer owner";
constexpr const char* writers = "writer owner";
constexpr const char* all_users = "reader writer owner monitor";
constexpr const char* everyone = "reader writer owner monitor stranger";

/// Adds `make(keyspace)` for both keyspaces.
template <class Make>
void add_for_keyspaces(examples& to, const char* allowed, Make make) {
  to.push_back({make_message(make("mine")), allowed});
  to.push_back({make_message(make("other")), ""});
}

template <class Request>
Request about_key(const char* keyspace) {
  Request x;
  x.set_keyspace(keyspace);
  x.set_key("key");
  return x;
}

// One overload for each message of the published interfaces: a new message does
// not compile without one.

examples examples_of(type_list<wire::PutRequest>) {
  examples result;
  add_for_keyspaces(result, writers, about_key<wire::PutRequest>);
  // These name the keyspace in other fields.
  add_for_keyspaces(result, writers, [](const char* keyspace) {
    auto x = about_key<wire::PutRequest>("");
    x.set_updated_keyspace(keyspace);
    return x;
  });
  add_for_keyspaces(result, writers, [](const char* keyspace) {
    auto x = about_key<wire::PutRequest>("");
    x.set_restored_keyspace(keyspace);
    return x;
  });
  using step = wire::Transaction::Step;
  for (auto kind : {step::GET, step::PUT, step::REMOVE, step::INCREMENT})
    add_for_keyspaces(result, kind == step::GET ? readers : writers,
                      [kind](const char* keyspace) {
                        wire::PutRequest x;
                        x.mutable_transaction()->set_keyspace(keyspace);
                        auto* only = x.mutable_transaction()->add_steps();
                        only->set_kind(kind);
                        only->set_key("key");
                        return x;
                      });
  // A permitted keyspace in one field must not open the one in another.
  auto mixed = about_key<wire::PutRequest>("mine");
  mixed.set_restored_keyspace("other");
  result.push_back({make_message(mixed), ""});
  return result;
}

examples examples_of(type_list<wire::GetRequest>) {
  examples result;
  add_for_keyspaces(result, readers, about_key<wire::GetRequest>);
  return result;
}

examples examples_of(type_list<wire::ScanRequest>) {
  examples result;
  for (auto for_backup : {false, true})
    add_for_keyspaces(result, readers, [for_backup](const char* keyspace) {
      wire::ScanRequest x;
      x.set_keyspace(keyspace);
      x.set_records(for_backup);
      return x;
    });
  return result;
}

examples examples_of(type_list<wire::StatusRequest>) {
  wire::StatusRequest basic;
  basic.set_basic(true);
  auto clients = basic;
  clients.set_clients(true);
  return {{make_message(wire::StatusRequest{}), "monitor"},
          {make_message(basic), all_users},
          {make_message(clients), "monitor"}};
}

examples examples_of(type_list<wire::RingRequest>) {
  return {{make_message(about_key<wire::RingRequest>("mine")), all_users},
          {make_message(about_key<wire::RingRequest>("other")), "monitor"}};
}

examples examples_of(type_list<wire::KeyspaceRequest>) {
  auto altering = [](const char* keyspace) {
    wire::KeyspaceRequest x;
    x.set_name(keyspace);
    x.set_alter(true);
    x.set_has_ttl(true);
    x.set_dry_run(true);
    return x;
  };
  examples result;
  add_for_keyspaces(result, "owner", altering);
  auto moving = altering("mine");
  moving.set_replication("2");
  result.push_back({make_message(moving), ""});
  return result;
}

examples examples_of(type_list<wire::MemberRequest>) {
  examples result;
  wire::MemberRequest x;
  x.set_dry_run(true);
  for (int verb = 0; verb <= wire::MemberRequest::Verb_MAX; ++verb) {
    x.set_verb(static_cast<wire::MemberRequest::Verb>(verb));
    result.push_back({make_message(x), ""});
  }
  return result;
}

examples examples_of(type_list<wire::UserRequest>) {
  examples result;
  wire::UserRequest x;
  for (int verb = 0; verb <= wire::UserRequest::Verb_MAX; ++verb) {
    x.set_verb(static_cast<wire::UserRequest::Verb>(verb));
    // It would change the outcome of all later examples.
    if (x.verb() != wire::UserRequest::DISABLE)
      result.push_back({make_message(x), x.verb() == wire::UserRequest::IDENTIFY
                                           ? all_users
                                           : ""});
  }
  return result;
}

examples examples_of(type_list<wire::RepairRequest>) {
  return {{make_message(wire::RepairRequest{}), ""}};
}

examples examples_of(type_list<wire::MoveRateRequest>) {
  return {{make_message(wire::MoveRateRequest{}), ""}};
}

examples examples_of(type_list<wire::ClientHello>) {
  return {{make_message(wire::ClientHello{}), everyone}};
}

/// After the hello, which opens the session.
examples examples_of(type_list<burst_atom, std::string>) {
  examples result;
  for (const auto* keyspace : {"mine", "other"}) {
    std::string put;
    append_frame(put, frame_kind::put_request,
                 about_key<wire::PutRequest>(keyspace));
    result.push_back({make_message(burst_atom::value, put),
                      keyspace == std::string{"mine"} ? writers : ""});
  }
  return result;
}

examples examples_of(type_list<gateway_atom>) {
  return {{make_message(gateway_atom::value), everyone}};
}

examples examples_of(type_list<children_atom>) {
  return {{make_message(children_atom::value), "monitor"}};
}

examples examples_of(type_list<wire::WatchRequest>) {
  return {{make_message(wire::WatchRequest{}), "monitor"}};
}

/// Dropped without a response, so it has a test of its own.
examples examples_of(type_list<wire::PeerHello>) {
  return {};
}

template <class Reply>
bool is_denial_in(const caf::message& x) {
  return x.match_elements<Reply>()
         && static_cast<errc>(x.get_as<Reply>(0).code())
              == errc::permission_denied;
}

template <class... Replies>
bool is_denial_in_any(const caf::message& x) {
  return (is_denial_in<Replies>(x) || ...);
}

bool is_denial(const caf::message& x) {
  if (x.match_elements<caf::error>())
    return x.get_as<caf::error>(0) == errc::permission_denied;
  if (x.match_elements<caf::atom_value, std::string>()) {
    burst_reader frames{x.get_as<std::string>(1)};
    frame_kind kind{};
    std::string_view bytes;
    wire::PutReply reply;
    return frames.next(kind, bytes) && parse(bytes, reply)
           && is_denial(make_message(reply));
  }
  return is_denial_in_any<
    wire::PutReply, wire::GetReply, wire::ScanReply, wire::StatusReply,
    wire::RingReply, wire::KeyspaceReply, wire::MemberReply, wire::UserReply,
    wire::RepairReply, wire::MoveRateReply, wire::NodeState>(x);
}

struct fixture {
  fixture()
    : server({"reader", "writer", "owner", "monitor", "admin", "stranger"}),
      root(server, "n1") {
    for (uint32_t i = 0; i < 5; ++i) {
      auto x = user_request(wire::UserRequest::ADD, roles[i]);
      x.set_certificate(true);
      if (i < 3) {
        x.add_grants()->set_keyspace("mine");
        x.mutable_grants(0)->set_right(i + 1);
      } else {
        x.set_role(i - 2);
      }
      change(x);
    }
    change(user_request(wire::UserRequest::ENABLE, ""));
  }

  static wire::UserRequest user_request(wire::UserRequest::Verb verb,
                                        const std::string& name) {
    wire::UserRequest x;
    x.set_verb(verb);
    x.set_name(name);
    return x;
  }

  static caf::actor gateway_of(raw_client& client) {
    auto reply
      = client.ask(client.supervisor, make_message(gateway_atom::value));
    CAF_REQUIRE(reply && reply->match_elements<gateway_actor>());
    return caf::actor_cast<caf::actor>(reply->get_as<gateway_actor>(0));
  }

  void change(const wire::UserRequest& x) {
    auto reply = root.ask(gateway_of(root), make_message(x));
    CAF_REQUIRE(reply && reply->match_elements<wire::UserReply>());
    CAF_REQUIRE_EQUAL(reply->get_as<wire::UserReply>(0).text(), "");
  }

  void set_password(const std::string& name, const std::string& password) {
    auto hash
      = network::hash_password(password, core::password_hash::min_iterations);
    auto x = user_request(wire::UserRequest::ALTER, name);
    x.mutable_password()->set_iterations(hash.iterations);
    x.mutable_password()->set_salt(hash.salt);
    x.mutable_password()->set_key(hash.key);
    change(x);
  }

  template <class Inputs, class Outputs>
  static void try_message(raw_client& client, const std::string& role,
                          const caf::actor& to,
                          caf::typed_mpi<Inputs, Outputs>) {
    for (const auto& [message, allowed] : examples_of(Inputs{})) {
      std::optional<caf::message> reply;
      if constexpr (std::is_same_v<Outputs, caf::output_tuple<void>>) {
        client.self->send(to, message);
        reply = client.next_message();
      } else {
        reply = client.ask(to, message);
      }
      auto may = role == "admin" || role == "n1"
                 || allowed.find(role) != std::string::npos;
      if (!reply || is_denial(*reply) == may)
        CAF_ERROR(role << " sent " << to_string(message) << " and got "
                       << (reply ? to_string(*reply) : "nothing"));
      CAF_CHECK(reply.has_value());
    }
  }

  template <class... Signatures>
  static void try_all(raw_client& client, const std::string& role,
                      const caf::actor& to, type_list<Signatures...>) {
    (try_message(client, role, to, Signatures{}), ...);
  }

  static void try_interfaces(raw_client& client, const std::string& role) {
    CAF_REQUIRE(client.supervisor != nullptr);
    try_all(client, role, client.supervisor, supervisor_actor::signatures{});
    try_all(client, role, gateway_of(client), gateway_actor::signatures{});
  }

  static bool is_disconnected(raw_client& client) {
    auto x = client.next_message();
    return x && x->match_elements<caf::down_msg>();
  }

  test::secured_node server;
  raw_client root;
};

CAF_TEST_FIXTURE_SCOPE(runtime_access_tests, fixture)

CAF_TEST(every role may send exactly its messages) {
  for (const auto& role : roles) {
    raw_client client{server, role};
    try_interfaces(client, role);
  }
  set_password("writer", "secret");
  for (const auto* certificate : {"", "admin"}) {
    raw_client client{server, certificate, {"writer", "secret"}};
    try_interfaces(client, "writer");
  }
  raw_client wrong{server, "admin", {"writer", "guess"}};
  CAF_CHECK(wrong.dial_error == errc::permission_denied);
}

CAF_TEST(only a node certificate may send the messages of nodes) {
  auto hello = make_message(wire::PeerHello{});
  root.self->send(root.supervisor, hello);
  auto welcome = root.next_message();
  CAF_CHECK(welcome && welcome->match_elements<wire::PeerWelcome>());
  raw_client admin{server, "admin"};
  auto gateway = gateway_of(admin);
  auto inner = admin.forge(server.node().child("admin"));
  admin.self->send(admin.supervisor, hello);
  admin.self->send(inner, wire::MoveRateRequest{});
  for (const auto& to : {admin.supervisor, gateway, inner}) {
    admin.self->monitor(to);
    admin.self->send(to, drain_atom::value);
    admin.self->send_exit(to, caf::exit_reason::kill);
  }
  // Without a sender, it would pass for a request of the node's own actors.
  auto put = about_key<wire::PutRequest>("other");
  caf::anon_send(gateway, put);
  // Any effect of those messages would come before these responses.
  admin.self->send(admin.supervisor, wire::ClientHello{});
  auto first = admin.next_message();
  CAF_CHECK(first && first->match_elements<wire::ClientWelcome>());
  auto reply
    = admin.ask(gateway, make_message(about_key<wire::GetRequest>("other")));
  CAF_REQUIRE(reply && reply->match_elements<wire::GetReply>());
  CAF_CHECK_EQUAL(reply->get_as<wire::GetReply>(0).code(), 0U);
  CAF_CHECK_EQUAL(reply->get_as<wire::GetReply>(0).values_size(), 0);
}

CAF_TEST(a client without credentials can only log in) {
  change(user_request(wire::UserRequest::DISABLE, ""));
  raw_client client{server, ""};
  client.self->send(client.supervisor, wire::ClientHello{});
  client.self->send(client.supervisor, wire::LoginRequest{});
  auto first = client.next_message();
  CAF_CHECK(first && is_denial_in<wire::LoginReply>(*first));
  client.self->monitor(client.supervisor);
  wire::LoginRequest large;
  large.set_password(std::string(1 << 20, 'x'));
  client.self->send(client.supervisor, large);
  CAF_CHECK(is_disconnected(client));
}

CAF_TEST(revocation closes the connections of that user only) {
  raw_client reader{server, "reader"};
  raw_client writer{server, "writer"};
  auto gateway = gateway_of(writer);
  reader.self->monitor(gateway_of(reader));
  change(user_request(wire::UserRequest::REMOVE, "reader"));
  CAF_CHECK(is_disconnected(reader));
  auto reply
    = writer.ask(gateway, make_message(about_key<wire::PutRequest>("mine")));
  CAF_CHECK(reply && !is_denial(*reply));
}

CAF_TEST(a client cannot claim the ID of a node or of another client) {
  using kind = core::transport_identity::kind;
  auto node_id = server.node().supervisor().node();
  auto client_id = root.self->node();
  CAF_CHECK(is_id_of_node(node_id) && !is_id_of_node(client_id));
  auto policy = std::make_shared<core::access_policy>();
  caller_directory directory{policy};
  auto closed = 0;
  auto connect = [&](const caf::node_id& id, kind what, const char* name) {
    auto close = [&closed] {
      ++closed;
    };
    return directory.add({id, {what, name}, "10.0.0.1", close}) != 0;
  };
  CAF_CHECK(!connect(node_id, kind::anonymous, ""));
  CAF_CHECK(connect(node_id, kind::node_certificate, "n2"));
  // A claim from before access control was switched on does not outlast that.
  CAF_CHECK(connect(node_id, kind::client_certificate, "app"));
  directory.adopt(
    std::make_shared<core::access_policy>(core::access_policy{true, {}}));
  CAF_CHECK_EQUAL(closed, 2);
  CAF_CHECK(!directory.find(node_id)->may.is_known());
  CAF_CHECK(!connect(node_id, kind::client_certificate, "app"));
  CAF_CHECK(connect(client_id, kind::client_certificate, "app"));
  CAF_CHECK(!connect(client_id, kind::client_certificate, "another"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace runtime_access_test
