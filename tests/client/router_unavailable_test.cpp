// A node that is slow to report missing replicas is not called overloaded.

#define CAF_SUITE client.router_unavailable

#include "covey/tests/client/router_fixture.hpp"

namespace router_unavailable_test {

using namespace covey;
using namespace covey::client::test;

namespace {

struct slow_node : router_fixture {
  /// The reply leaves too little time for another attempt.
  void answer_late(errc code, uint32_t retries) {
    start(1);
    submit(put("a"), milliseconds{2000}, retries);
    pass(milliseconds{1200});
    wire::PutReply reply;
    reply.set_id(w->puts.at(0).second.id());
    reply.set_text("n2 and n3 are down");
    answer(frame_kind::put_reply, reply, code, 1);
  }

  const covey::client::outcome& unsent() {
    pass(milliseconds{1000});
    CAF_REQUIRE_EQUAL(w->puts.size(), 1u);
    CAF_REQUIRE(outcomes.back() != nullptr);
    return *outcomes.back();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(slow_node_tests, slow_node)

CAF_TEST(a retry that is not sent reports the error of the last attempt) {
  answer_late(errc::quorum_not_met, 3);
  const auto& result = unsent();
  CAF_CHECK(result.code == errc::quorum_not_met);
  CAF_CHECK_EQUAL(result.text, "n2 and n3 are down");
}

CAF_TEST(a new request that is not sent names the missing replicas) {
  answer_late(errc::unavailable, 0);
  submit(put("b"));
  const auto& result = unsent();
  CAF_CHECK(result.code == errc::unavailable);
  CAF_CHECK(result.text.find("n2 and n3") != std::string::npos);
}

CAF_TEST(a refused retry names the error of the attempt before it) {
  start(2);
  submit(put("a"), milliseconds{2000}, 2);
  sched.run();
  for (auto [code, text] : {std::pair{errc::quorum_not_met, "n3 is down"},
                            std::pair{errc::timed_out, "not repeated"}}) {
    pass(milliseconds{100});
    wire::PutReply reply;
    reply.set_id(w->puts.back().second.id());
    reply.set_text(text);
    reply.set_maybe_written(true);
    answer(frame_kind::put_reply, reply, code, w->puts.back().first);
  }
  CAF_REQUIRE_EQUAL(w->puts.size(), 2u);
  CAF_CHECK(w->puts.back().second.repeated());
  CAF_REQUIRE(outcomes.back() != nullptr);
  CAF_CHECK(outcomes.back()->maybe_written);
  CAF_CHECK_EQUAL(outcomes.back()->text,
                  "not repeated (the earlier attempt failed with "
                    + to_string(errc::quorum_not_met) + ": n3 is down)");
}

CAF_TEST(a node that is slow to succeed is overloaded) {
  answer_late(errc::none, 0);
  submit(put("b"));
  CAF_CHECK(unsent().code == errc::overloaded);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace router_unavailable_test
