// The guard against frames of CAF's protocol that no client library sends.

#define CAF_SUITE network.connection_guard

#include "covey/messages/network/connection_guard.hpp"
#include "covey/tests/test.hpp"

#include <caf/binary_serializer.hpp>

#include <optional>
#include <vector>

namespace connection_guard_test {

using namespace covey;
using caf::io::basp::message_type;
using verdict = network::connection_guard::verdict;
using transport = core::transport_identity::kind;

caf::node_id process(uint8_t number) {
  caf::node_id::default_data::host_id_type host{};
  host.fill(number);
  return caf::make_node_id(number, host);
}

struct fixture {
  template <class... Ts>
  static std::string encode(Ts... xs) {
    std::vector<char> bytes;
    caf::binary_serializer sink{nullptr, bytes};
    CAF_REQUIRE(!sink(xs...));
    return {bytes.begin(), bytes.end()};
  }

  void connect(transport what,
               std::optional<std::chrono::seconds> login_timeout = {}) {
    guard.emplace(
      network::connection_guard::setup{directory,
                                       self,
                                       {{}, {what, "name"}, "10.0.0.1", [] {}},
                                       {},
                                       false,
                                       login_timeout,
                                       large_messages});
  }

  verdict send(message_type type, const std::string& payload,
               caf::actor_id from = 0, caf::actor_id to = 0) {
    caf::io::basp::header header{
      type, 0, static_cast<uint32_t>(payload.size()), 0, from, to};
    auto result = guard->on_header(encode(header));
    return result == verdict::await_payload ? guard->on_payload(payload)
                                            : result;
  }

  verdict shake_hands(const caf::node_id& as) {
    return send(message_type::client_handshake, encode(as));
  }

  caf::node_id self = process(1);
  caf::node_id peer = process(2);
  caf::node_id third = process(3);
  std::shared_ptr<caller_directory> directory
    = std::make_shared<caller_directory>(
      std::make_shared<core::access_policy>(core::access_policy{true, {}}));
  std::shared_ptr<core::answer_budget> large_messages
    = std::make_shared<core::answer_budget>(3 << 20);
  std::optional<network::connection_guard> guard;
};

CAF_TEST_FIXTURE_SCOPE(connection_guard_tests, fixture)

CAF_TEST(only a node may route messages or speak for another process) {
  for (auto what : {transport::node_certificate, transport::client_certificate,
                    transport::anonymous, transport::plaintext}) {
    connect(what);
    CAF_CHECK(shake_hands(peer) == verdict::deliver);
    CAF_CHECK(send(message_type::heartbeat, "") == verdict::deliver);
    CAF_CHECK(send(message_type::monitor_message, encode(peer, self), 0, 7)
              == verdict::deliver);
    auto expected
      = what == transport::node_certificate ? verdict::deliver : verdict::close;
    CAF_CHECK(send(message_type::routed_message, encode(peer, third), 5, 7)
              == expected);
    CAF_CHECK(send(message_type::monitor_message, encode(peer, third), 0, 7)
              == expected);
    CAF_CHECK(send(message_type::down_message, encode(third, self), 7)
              == expected);
  }
}

CAF_TEST(a connection has one process from its first frame on) {
  connect(transport::client_certificate);
  CAF_CHECK(send(message_type::direct_message, "early", 5, 7)
            == verdict::close);
  CAF_CHECK(shake_hands(peer) == verdict::deliver);
  CAF_CHECK(shake_hands(peer) == verdict::deliver);
  CAF_CHECK(shake_hands(third) == verdict::close);
  CAF_CHECK_EQUAL(directory->find(peer)->address, "10.0.0.1");
  guard.reset();
  CAF_CHECK_EQUAL(directory->find(peer)->address, "");
}

CAF_TEST(heartbeats do not keep a connection open that needs a login) {
  for (auto is_enforced : {true, false}) {
    directory->adopt(std::make_shared<core::access_policy>(
      core::access_policy{is_enforced, {}}));
    for (auto what :
         {transport::node_certificate, transport::client_certificate,
          transport::anonymous, transport::plaintext}) {
      auto needs_login
        = what == transport::anonymous
          || (is_enforced && what != transport::node_certificate);
      connect(what, std::chrono::hours{1});
      CAF_CHECK(send(message_type::heartbeat, "") == verdict::deliver);
      connect(what, std::chrono::seconds{0});
      CAF_CHECK(send(message_type::heartbeat, "")
                == (needs_login ? verdict::close : verdict::deliver));
    }
  }
}

CAF_TEST(a large message of a client needs room until it has arrived) {
  auto announce = [this](uint32_t bytes) {
    return guard->on_header(encode(
      caf::io::basp::header{message_type::direct_message, 0, bytes, 0, 5, 7}));
  };
  constexpr uint32_t mb = 1 << 20;
  connect(transport::client_certificate);
  CAF_CHECK(shake_hands(peer) == verdict::deliver);
  core::answer_charge of_others{large_messages, mb};
  CAF_CHECK(announce(3 * mb) == verdict::close);
  CAF_CHECK(announce(2 * mb) == verdict::await_payload);
  CAF_CHECK_EQUAL(large_messages->held(), size_t{3} * mb);
  guard->on_payload("any");
  CAF_CHECK_EQUAL(large_messages->held(), mb);
  of_others.resize(size_t{3} * mb);
  CAF_CHECK(announce(network::connection_guard::max_small_payload)
            == verdict::await_payload);
  of_others.resize(0);
  CAF_CHECK(announce(2 * mb) == verdict::await_payload);
  guard.reset();
  CAF_CHECK_EQUAL(large_messages->held(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace connection_guard_test
