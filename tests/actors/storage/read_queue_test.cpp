// Pacing and results of reads and scans.

#define CAF_SUITE actors.read_queue

#include "covey/actors/storage/read_queue.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace read_queue_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  fixture() {
    store(key_of("k"), record_of("value"));
  }
  replica_answer serve_one() {
    reads.begin_turn(ready);
    auto answers = take_ready();
    CAF_REQUIRE_EQUAL(answers.size(), 1u);
    return std::move(answers[0]);
  }

  read_queue reads{context, metadata, records, durability};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(read_queue_tests, fixture)

CAF_TEST(reads over the byte limit wait and can expire) {
  context.config.read_bytes_per_turn = 1;
  reads.begin_turn(ready);
  reads.serve(located(replica_verb::read, "k"), ready);
  reads.serve(located(replica_verb::read, "k"), ready);
  auto answers = take_ready();
  CAF_REQUIRE_EQUAL(answers.size(), 1u);
  CAF_CHECK(answers[0].bytes == encoded("value"));
  pass_ms(2'000);
  CAF_CHECK(serve_one().code == errc::deadline_expired);
  CAF_CHECK(reads.empty());
}

CAF_TEST(a scan returns only keys with its prefix) {
  for (std::string prefix : {"k", "a"}) {
    auto scan = make(replica_verb::scan, "k", prefix);
    scan.op.key = {};
    auto& body = scan.op.as<replica_scan>();
    body.last_slot = scan.op.slot;
    body.max_bytes = 1024;
    reads.push(std::move(scan));
    auto page = serve_one();
    CAF_CHECK(page.kind == answer_kind::page);
    CAF_CHECK_EQUAL(page.bytes.view().find("value") != std::string::npos,
                    prefix == "k");
  }
}

CAF_TEST(queued reads are rejected at shutdown) {
  reads.push(make(replica_verb::read, "k"));
  reads.reject_all(errc::shutting_down, ready);
  CAF_CHECK(serve_one().code == errc::shutting_down);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace read_queue_test
