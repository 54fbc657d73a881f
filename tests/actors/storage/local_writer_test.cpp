// Versions, retries and limits of puts and restores.

#define CAF_SUITE actors.local_writer

#include "covey/actors/storage/local_writer.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace local_writer_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  write_outcome put(const replica_op& op) {
    return execute(writer, &local_writer::put, op);
  }
  write_outcome put(const std::string& value) {
    return put(operation(replica_verb::put, "k", value));
  }

  local_writer writer{context, metadata, records, hints};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(local_writer_tests, fixture)

CAF_TEST(a retry gets the original dot and writes nothing) {
  auto op = operation(replica_verb::put, "k", "v");
  op.as<replica_put>().request = {1, 1};
  auto first = put(op);
  auto retry = put(op);
  CAF_CHECK(!first.committed.executed && retry.committed.executed);
  CAF_CHECK(retry.committed.dot == first.committed.dot);
  CAF_CHECK_EQUAL(transaction.sequence(), 1u);
}

CAF_TEST(siblings are limited by size and by number) {
  context.config.max_siblings = 2;
  context.config.max_record_bytes = 500;
  put("a");
  CAF_CHECK(put(std::string(500, 'x')).response.value().code
            == errc::too_many_siblings);
  put("b");
  CAF_CHECK(put("c").response.value().code == errc::too_many_siblings);
  CAF_CHECK_EQUAL(values_of("k").size(), 2u);
}

CAF_TEST(a context that contains the next dot fails the batch) {
  auto op = operation(replica_verb::put, "k", "v");
  op.as<replica_put>().seen.add({metadata.identity.incarnation(), 1});
  CAF_CHECK(put(op).lost_dots);
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(a fallback stores a put only as a hint) {
  auto op = operation(replica_verb::put, "k", "v");
  auto& body = op.as<replica_put>();
  body.parked = true;
  body.absent = {view->at(1).id};
  auto out = put(op);
  auto page = hints.read({body.absent[0], {}, 1024});
  CAF_CHECK(page.rows.at(0).record == out.committed.bytes);
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(a restored value is older than concurrent writes) {
  auto out = execute(writer, &local_writer::restore,
                     operation(replica_verb::restore, "k", encoded("v")));
  CAF_CHECK_EQUAL(values_of("k"), "v");
  CAF_CHECK(out.committed.stamp < put("w").committed.stamp);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace local_writer_test
