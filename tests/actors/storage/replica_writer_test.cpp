// Merges of replicated records, and promises.

#define CAF_SUITE actors.replica_writer

#include "covey/actors/storage/replica_writer.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace replica_writer_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  write_outcome merge(const std::string& record, uint64_t ballot = 0) {
    auto op = operation(replica_verb::write, "k", record);
    write_outcome out;
    std::string key;
    transaction.run_counted([&] {
      return writer.merge(locate(*view, op, key), op.as<replica_write>(),
                          {ballot, 0, {}}, out);
    });
    return out;
  }
  replica_op step(replica_verb verb, uint64_t ballot) {
    auto op = operation(verb, "k");
    op.as<round_step>() = {ballot, 1, {}};
    return op;
  }

  replica_writer writer{context, transaction, metadata, records};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replica_writer_tests, fixture)

CAF_TEST(concurrent values are kept and a duplicate writes nothing) {
  merge(encoded("a", {7, 1}));
  merge(encoded("b", {8, 1}));
  CAF_CHECK(merge(encoded("a", {7, 1})).durable.kind == answer_kind::durable);
  CAF_CHECK_EQUAL(values_of("k").size(), 2u);
  CAF_CHECK_EQUAL(transaction.sequence(), 2u);
}

CAF_TEST(a record with an unknown dot of this shard fails the batch) {
  CAF_CHECK(
    merge(encoded("v", {metadata.identity.incarnation(), 1})).lost_dots);
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(a promise rejects lower ballots until it is released) {
  execute(writer, &replica_writer::prepare, step(replica_verb::prepare, 200));
  CAF_CHECK(merge(encoded("v"), 100).durable.code == errc::ballot_too_low);
  execute(writer, &replica_writer::release, step(replica_verb::release, 200));
  CAF_CHECK(merge(encoded("v"), 100).durable.kind == answer_kind::durable);
}

CAF_TEST(a promise is removed once the watermark passes it) {
  execute(writer, &replica_writer::prepare, step(replica_verb::prepare, 200));
  writer.remove_obsolete_promises();
  CAF_CHECK_EQUAL(metadata.promises.find(key_of("k")).ballot, 200u);
  metadata.watermarks.raise_all(1);
  writer.remove_obsolete_promises();
  CAF_CHECK_EQUAL(metadata.promises.find(key_of("k")).ballot, 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace replica_writer_test
