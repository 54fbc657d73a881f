// The ports of a worker use its gateway's admission control.

#define CAF_SUITE actors.request_dispatcher

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace request_dispatcher_test {

using namespace covey;

struct fixture : test::gateway_fixture {
  errc submit(const client_op& op) {
    std::string text;
    auto code = node->worker.gate.lock()->submit(op, held, text);
    send_requests();
    return code;
  }
  errc release() {
    client_answer response;
    node->worker.gate.lock()->finish(held, response, now_us);
    send_requests();
    return response.code;
  }
  void send_requests() {
    node->worker.gate.lock()->send(caf::actor_cast<caf::actor>(port.handle));
    sched.run();
  }

  test::played_client_asker& port = play_client_asker();
  keyspace_scope scope{core::keyspace_id("default"), {}};
  client_op read = scope.operation("k", client_get{});
  request_reservation held;
};

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a request of a port reaches its coordinator with its slot) {
  CAF_CHECK_EQUAL(submit(read), errc::none);
  const auto& op = coordinator.ops.at(0);
  CAF_CHECK(coordinator.from == port.handle);
  CAF_CHECK(op.key_slot == core::slot_of("k", false));
  CAF_CHECK_EQUAL(op.deadline_us, now_us + config.default_timeout_us);
  now_us = op.deadline_us + 1;
  CAF_CHECK_EQUAL(release(), errc::timed_out);
}

CAF_TEST(an invalid request of a port is not sent) {
  CAF_CHECK_EQUAL(submit(scope.put("k", std::string(33, 'v'))),
                  errc::value_too_large);
  ++read.keyspace;
  CAF_CHECK_EQUAL(submit(read), errc::unknown_keyspace);
  CAF_CHECK(coordinator.ops.empty());
}

CAF_TEST(ports and native clients share the limit of requests) {
  config.max_requests = 1;
  start();
  CAF_CHECK_EQUAL(submit(read), errc::none);
  CAF_CHECK_EQUAL(node->worker.counters.inflight.load(), 1u);
  CAF_CHECK_EQUAL(verdict(put()), errc::overloaded);
  release();
  CAF_CHECK_EQUAL(node->worker.counters.inflight.load(), 0u);
  CAF_CHECK_EQUAL(verdict(put()), errc::none);
  CAF_CHECK_EQUAL(submit(read), errc::overloaded);
}

CAF_TEST(a stopping gateway waits for the requests of ports) {
  submit(read);
  self->send(aut, drain_atom::value);
  sched.run();
  CAF_CHECK(self->mailbox().empty());
  CAF_CHECK_EQUAL(submit(read), errc::shutting_down);
  release();
  CAF_CHECK(!self->mailbox().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace request_dispatcher_test
