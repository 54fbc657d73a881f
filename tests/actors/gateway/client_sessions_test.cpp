// Client sessions and their flow control, without a gateway.

#define CAF_SUITE actors.client_sessions

#include "covey/actors/gateway/client_sessions.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace client_sessions_test {

using namespace covey;

namespace {

struct fixture : test::node_fixture {
  static gateway_config limits() {
    gateway_config config;
    config.max_clients = 2;
    config.client_answer_bytes = 1000;
    config.burst_bytes = 500;
    return config;
  }
  /// Returns whether the batch is full.
  bool append(size_t value_bytes) {
    client_answer response;
    response.values = {std::string(value_bytes, 'x')};
    return sessions.append(*session, response, view->id());
  }
  uint64_t charged() const {
    return node->worker.answers_under_way->held();
  }

  gateway_config settings = limits();
  client_sessions sessions{settings, node};
  client_session* session = sessions.open(play_client().handle);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(client_sessions_tests, fixture)

CAF_TEST(closing a session frees its place but never its ID) {
  auto id = session->id;
  CAF_CHECK(sessions.open(play_client().handle) != nullptr);
  CAF_CHECK(sessions.open(play_client().handle) == nullptr);
  sessions.close(session->handle.address());
  CAF_CHECK(sessions.open(play_client().handle) != nullptr);
  CAF_CHECK(sessions.find(id) == nullptr);
}

CAF_TEST(responses are batched and charged until acknowledged) {
  CAF_CHECK(!append(300));
  CAF_CHECK(append(300));
  auto sent = sessions.take_output(*session).size();
  CAF_CHECK_GREATER(sent, 600u);
  CAF_CHECK_EQUAL(charged(), sent);
  sessions.acknowledge(*session, sent);
  CAF_CHECK_EQUAL(charged(), 0u);
}

CAF_TEST(a response that exceeds the window becomes an error) {
  append(600);
  sessions.take_output(*session);
  append(600);
  CAF_CHECK_EQUAL(session->failed.load(), 1u);
  CAF_CHECK_LESS(session->output.size(), 600u);
}

CAF_TEST(a stalled session is evicted after the timeout) {
  append(600);
  sessions.take_output(*session);
  now_us += limits().client_patience_us;
  sessions.mark_stalled();
  CAF_CHECK(sessions.evict().empty());
  ++now_us;
  sessions.mark_stalled();
  CAF_CHECK_EQUAL(sessions.evict().size(), 1u);
  CAF_CHECK_EQUAL(charged(), 0u);
}

CAF_TEST(the client list keeps the busiest clients) {
  auto* busy = sessions.open(play_client().handle);
  sessions.welcome(*session, {}, *view);
  sessions.welcome(*busy, {}, *view);
  busy->requests[static_cast<size_t>(client_verb::get)] = 5;
  auto listed = settings.clients->busiest(1, now_us);
  CAF_REQUIRE_EQUAL(listed.size(), 1u);
  CAF_CHECK_EQUAL(listed[0].row.gets(), 5u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace client_sessions_test
