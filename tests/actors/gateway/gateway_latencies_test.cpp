// What the gateway counts of how long requests take.

#define CAF_SUITE actors.gateway_latencies

#include "covey/core/values/reply.hpp"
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

CAF_TEST(what fails counts by what became of it) {
  auto& client = connect();
  const std::pair<errc, request_outcome> outcomes[]
    = {{errc::timed_out, request_outcome::timed_out},
       {errc::overloaded, request_outcome::refused},
       {errc::too_many_siblings, request_outcome::invalid},
       {errc::quorum_not_met, request_outcome::failed}};
  for (const auto& [code, outcome] : outcomes) {
    send(client, frame(put()));
    tell(aut, finish(code));
    CAF_CHECK_EQUAL(count(client_verb::put, outcome), 1u);
  }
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
