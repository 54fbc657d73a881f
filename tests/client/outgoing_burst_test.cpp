#define CAF_SUITE client.outgoing_burst

#include "covey/client/router/outgoing_burst.hpp"
#include "covey/tests/client/router_parts_fixture.hpp"

namespace outgoing_burst_test {

using namespace covey;
using namespace covey::client;

CAF_TEST_FIXTURE_SCOPE(outgoing_burst_tests, covey::client::test::parts_fixture)

CAF_TEST(a get joins only an equal unsent get with about the same deadline) {
  outgoing_burst burst;
  auto& first = node(1).in_flight[7] = get();
  node(1).prepare(cx, first, 7);
  burst.add(node(1), first);
  auto coalesces = [&](const char* keyspace, ms later) {
    auto c = get();
    std::get<wire::GetRequest>(c.request).set_keyspace(keyspace);
    c.deadline += later;
    return burst.coalesce(node(1), c, ms{20});
  };
  CAF_CHECK(coalesces("default", ms{20}));
  CAF_CHECK(!coalesces("default", ms{21}));
  CAF_CHECK(!coalesces("default", ms{-1}));
  CAF_CHECK(!coalesces("other", ms{0}));
  CAF_CHECK(!burst.take().empty());
  CAF_CHECK(!coalesces("default", ms{0}));
  CAF_CHECK_EQUAL(first.joined.size(), 1u);
}

CAF_TEST(a few received bytes are reported only before a request) {
  outgoing_burst burst;
  node(1).taken = 99;
  burst.report_taken(node(1), 100);
  CAF_CHECK(burst.take().empty());
  burst.add(node(1), get());
  auto bytes = burst.take();
  burst_reader reader{bytes};
  std::vector<frame_kind> kinds;
  std::string_view frame;
  for (frame_kind kind; reader.next(kind, frame);)
    kinds.push_back(kind);
  CAF_CHECK(kinds == (std::vector{frame_kind::taken, frame_kind::get_request}));
  CAF_CHECK_EQUAL(node(1).reported, 99u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace outgoing_burst_test
