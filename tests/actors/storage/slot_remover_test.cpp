// Deletion of a slot that has moved away.

#define CAF_SUITE actors.slot_remover

#include "covey/actors/storage/slot_remover.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace slot_remover_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  slot_removal fill_slot_of(const std::string& key, size_t rows) {
    auto op = operation(replica_verb::put, key, "", "pair");
    auto at = located(op);
    for (size_t i = 0; i < rows; ++i)
      store(std::string{at.key.bytes} + std::to_string(i), record_of("v"));
    return {at.keyspace.group, op.slot};
  }

  slot_remover remover{context, transaction, records, durability};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(slot_remover_tests, fixture)

CAF_TEST(a slot is deleted in steps and reported only after the flush) {
  auto slot
    = fill_slot_of(key_elsewhere("pair"), slot_remover::rows_per_step + 1);
  CAF_CHECK(!remover.step(slot));
  CAF_CHECK(metadata.trees.records() == 1u);
  CAF_CHECK(!remover.step(slot));
  CAF_CHECK(metadata.trees.records() == 0u);
  durability.flushed(flush_requests.at(0), ready);
  CAF_CHECK(!remover.step(slot));
  durability.flushed(flush_requests.at(1), ready);
  CAF_CHECK(remover.step(slot));
}

CAF_TEST(a slot that this node replicates is not deleted) {
  CAF_CHECK(!remover.step(fill_slot_of(key_at_home("pair"), 1)));
  CAF_CHECK(metadata.trees.records() == 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace slot_remover_test
