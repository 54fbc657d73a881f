// Merges of replicated records, and promises.

#define CAF_SUITE actors.replica_writer

#include "covey/actors/storage/replica_writer.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

#include <array>
#include <random>

namespace replica_writer_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  write_outcome merge(const std::string& record, uint64_t ballot = 0,
                      const std::string& keyspace = "default") {
    auto op = operation(replica_verb::write, "k", record, keyspace);
    write_outcome out;
    transaction.run_counted([&] {
      return writer.merge(located(op), op.as<replica_write>(), {ballot, 0, {}},
                          out);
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
  CAF_CHECK(!merge(encoded("a", {7, 1})).response);
  CAF_CHECK_EQUAL(values_of("k").size(), 2u);
  CAF_CHECK_EQUAL(transaction.sequence(), 2u);
}

CAF_TEST(the stored record and its tree follow the general merge) {
  std::mt19937_64 random{62};
  for (std::string name : {"lww", "default"}) {
    auto policy = keyspace(name).policy;
    auto at = located(operation(replica_verb::read, "k", {}, name));
    auto roots = [&] {
      return metadata.trees.roots({at.keyspace.group, at.op.slot, at.op.slot})
        .roots.at(0);
    };
    auto other_keys = roots().sum;
    std::array<core::record, 3> writers;
    core::record expected;
    for (uint64_t n = 1; n <= 300; ++n) {
      auto writer_id = random() % writers.size();
      auto& sent = writers[writer_id];
      if (random() % 4 != 0)
        sent = core::merge(sent, expected, policy);
      core::write change;
      change.seen = sent.seen;
      change.fresh.id = {writer_id + 1, n};
      change.fresh.stamp = now_us + n + random() % 3;
      change.fresh.request
        = {policy == core::conflict_policy::lww ? 1u : 2u, n};
      change.fresh.tombstone = random() % 8 == 0;
      change.fresh.expires_at_ms = random() % 8 == 0 ? now_us : 0;
      change.fresh.value = change.fresh.tombstone ? "" : "value";
      core::apply(sent, change, policy);
      CAF_REQUIRE(!merge(std::string{records.encode(sent)}, 0, name).response);
      expected = core::merge(expected, sent, policy);
      loaded_record stored;
      CAF_REQUIRE(records.load(at, stored) == status::ok);
      CAF_REQUIRE(stored.bytes == records.encode(expected));
      core::merkle_tree tree;
      tree.add(core::tree_key_hash(storage::named_part(at.key.bytes)),
               core::version_hash(expected));
      CAF_REQUIRE_EQUAL(roots().sum, other_keys + tree.sum());
    }
  }
}

CAF_TEST(a record with an unknown dot of this shard fails the batch) {
  CAF_CHECK(
    merge(encoded("v", {metadata.identity.incarnation(), 1})).lost_dots);
  CAF_CHECK_EQUAL(values_of("k"), "none");
}

CAF_TEST(a promise rejects lower ballots until it is released) {
  execute(writer, &replica_writer::prepare, step(replica_verb::prepare, 200));
  CAF_CHECK(merge(encoded("v"), 100).response.value().code
            == errc::ballot_too_low);
  execute(writer, &replica_writer::release, step(replica_verb::release, 200));
  CAF_CHECK(!merge(encoded("v"), 100).response);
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
