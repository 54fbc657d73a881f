// Which writes a full or slow disk accepts.

#define CAF_SUITE actors.write_gate

#include "covey/actors/storage/write_gate.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace write_gate_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(write_gate_tests, test::shard_parts_fixture)

CAF_TEST(a full disk admits deletes but not values until it has space) {
  engine.set_disk_full(true);
  write_gate gate{context, records};
  std::vector batch{located(replica_verb::write, "value", encoded("v")),
                    located(replica_verb::write, "delete", encoded(""))};
  gate.admit(batch, 0, ready);
  CAF_CHECK_EQUAL(batch.at(0).op.key, "delete");
  CAF_CHECK(take_ready().at(0).code == errc::disk_full);
  CAF_CHECK(node->disk.full.load());
  engine.set_disk_full(false);
  gate.tick();
  CAF_CHECK(!gate.disk_is_full() && !node->disk.full);
}

CAF_TEST(a delete makes room as soon as another shard finds the disk full) {
  CAF_REQUIRE(store(key_of("stored"), record_of("v")) == status::ok);
  write_gate gate{context, records};
  CAF_REQUIRE(!gate.disk_is_full());
  disk->capacity = 0;
  CAF_REQUIRE(engine.disk_is_full());
  std::vector batch{located(replica_verb::write, "value", encoded("v")),
                    located(replica_verb::write, "delete", encoded(""))};
  gate.admit(batch, 0, ready);
  CAF_CHECK_EQUAL(batch.at(0).op.key, "delete");
  CAF_CHECK(gate.disk_is_full());
}

CAF_TEST(a full disk admits what adds no value and what a read waits for) {
  CAF_REQUIRE(store(key_of("stored"), record_of("v")) == status::ok);
  engine.set_disk_full(true);
  write_gate gate{context, records};
  std::vector batch{located(replica_verb::write, "stored", encoded("v")),
                    located(replica_verb::write, "repair", encoded("v")),
                    located(replica_verb::hint, "delete", encoded("")),
                    located(replica_verb::hint, "value", encoded("v"))};
  batch[1].op.as<replica_write>().uses_reserve = true;
  gate.admit(batch, 0, ready);
  CAF_REQUIRE_EQUAL(batch.size(), 3u);
  CAF_CHECK_EQUAL(batch.back().op.key, "delete");
}

CAF_TEST(repair can tell a failed transaction from a refused record) {
  write_gate gate{context, records};
  std::vector batch{located(replica_verb::write, "k", encoded("v"))};
  batch[0].op.background = true;
  gate.reject(batch, status::disk_full, ready);
  CAF_CHECK(take_ready().at(0).code == errc::storage_failed);
}

CAF_TEST(writes are rejected above the limit of unflushed bytes) {
  write_gate gate{context, records};
  std::vector batch{located(replica_verb::put, "k", "v")};
  gate.admit(batch, context.config.max_unflushed_bytes, ready);
  CAF_CHECK_EQUAL(batch.size(), 1u);
  gate.admit(batch, context.config.max_unflushed_bytes + 1, ready);
  CAF_CHECK(batch.empty());
  CAF_CHECK(take_ready().at(0).code == errc::overloaded);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace write_gate_test
