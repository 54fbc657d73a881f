// What the gateway counts of how long requests take.

#define CAF_SUITE actors.gateway_latencies

#include "covey/core/values/reply.hpp"
#include "covey/tests/actors/failure_table.hpp"
#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace gateway_latencies_test {

using namespace covey;

namespace {

struct fixture : test::gateway_fixture {
  /// Requests in all buckets.
  uint64_t count(client_verb verb, request_outcome outcome) const {
    uint64_t result = 0;
    for (size_t i = 0; i < latency_histogram::buckets; ++i)
      result += config.latencies->at(0).at(verb, outcome).count(i);
    return result;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(gateway_latencies_tests, fixture)

CAF_TEST(a request counts with the time until its answer) {
  auto& client = connect();
  send(client, frame(put()) + frame(get()));
  CAF_CHECK_EQUAL(count(client_verb::put, request_outcome::ok), 0u);
  now_us += 700;
  tell(aut, finish());
  const auto& keyspace = config.latencies->at(0);
  CAF_CHECK_EQUAL(keyspace.name(), "default");
  for (auto verb : {client_verb::put, client_verb::get}) {
    const auto& histogram = keyspace.at(verb, request_outcome::ok);
    CAF_CHECK_EQUAL(histogram.count(3), 1u);
    CAF_CHECK_EQUAL(histogram.sum_us(), 700u);
  }
}

CAF_TEST(each code has its reply and its outcome) {
  auto& client = connect();
  std::map<request_outcome, uint64_t> expected;
  for (const auto& row : test::failure_table()) {
    CAF_MESSAGE(to_string(row.code));
    send(client, frame(put()));
    tell(aut, finish(row.code));
    CAF_CHECK_EQUAL(put_replies(client).at(0).code(),
                    static_cast<uint32_t>(row.native));
    CAF_CHECK_EQUAL(count(client_verb::put, row.outcome),
                    ++expected[row.outcome]);
  }
}

CAF_TEST(the p99 is that of the requests that have run) {
  auto& client = connect();
  tell(aut, tick_atom::value);
  for (int i = 0; i < 300; ++i) {
    auto is_invalid = i % 2 == 0;
    send(client, frame(get()));
    now_us += is_invalid ? 10'000 : 1'000;
    tell(aut, finish(is_invalid ? errc::bad_message : errc::none));
  }
  tell(aut, tick_atom::value);
  CAF_CHECK_EQUAL(node->worker.counters.p99_us.load(), 1024u);
}

CAF_TEST(an error in the reply of a command counts as a failure) {
  send(connect(), frame(put()));
  auto responses = finish();
  responses.answers.at(0).reply = core::encode(core::reply::error("WRONGTYPE"));
  tell(aut, std::move(responses));
  CAF_CHECK_EQUAL(count(client_verb::put, request_outcome::invalid), 1u);
  CAF_CHECK_EQUAL(node->worker.counters.failed.load(), 1u);
}

CAF_TEST(what the gateway refuses counts if its keyspace is known) {
  auto in = get();
  in.clear_key();
  CAF_CHECK_EQUAL(config.latencies->size(), 0u);
  auto& client = connect();
  send(client, frame(in));
  CAF_CHECK_EQUAL(count(client_verb::get, request_outcome::invalid), 1u);
  in.set_keyspace("unknown");
  send(client, frame(in));
  CAF_CHECK_EQUAL(config.latencies->size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace gateway_latencies_test
