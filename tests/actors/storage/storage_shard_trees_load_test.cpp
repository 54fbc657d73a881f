// The storage shard's Merkle trees after a start: as saved, or read anew.

#define CAF_SUITE actors.storage_shard_trees_load

#include "covey/storage/store/wiredtiger_engine.hpp"
#include "covey/tests/actors/storage/slots_fixture.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

namespace storage_shard_trees_load_test {

using namespace covey;
using test::last_slot;

CAF_TEST_FIXTURE_SCOPE(storage_shard_trees_load_tests, test::slots_fixture)

CAF_TEST(after a crash only slots written since the save are read anew) {
  for (uint16_t slot = 0; slot <= last_slot; ++slot)
    fill(slot, 10);
  restart(true);
  put_in(2, "more");
  flush_everything();
  restart(false);
  CAF_CHECK_EQUAL(unready(), 1u);
  CAF_CHECK(!root(2).ready);
  CAF_CHECK_EQUAL(check_trees(last_slot), 1u);
  tick();
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(a write lost with its tail leaves the saved tree in force) {
  fill(1, 10);
  restart(true);
  auto before = root(1);
  put_in(1, "lost");
  restart(false);
  CAF_CHECK_EQUAL(unready(), 0u);
  CAF_CHECK_EQUAL(root(1).sum, before.sum);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(writes on either side of where reading has come to count once) {
  fill(1, 10);
  flush_everything();
  reads.reader.config.max_rows = 4;
  reads.hold = true;
  restart(false);
  tick();
  answer_read();
  CAF_CHECK(!root(1).ready);
  // Read already, not read yet, and both new and old.
  for (const auto* key : {"key 0", "key 9", "a", "z"})
    put_in(1, key);
  finish();
  CAF_CHECK_EQUAL(root(1).keys, 12u);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(the table is read once for all trees) {
  reads.reader.config.max_rows = 10;
  reads.hold = true;
  for (uint16_t slot = 0; slot <= last_slot; ++slot)
    fill(slot, 25);
  flush_everything();
  restart(false);
  tick();
  auto questions = 0;
  while (answer_read())
    ++questions;
  CAF_CHECK_EQUAL(questions, 10);
  CAF_CHECK_EQUAL(unready(), 0u);
}

CAF_TEST(a table that the disk does not give is not asked for again and again) {
  fill(1, 10);
  flush_everything();
  reads.fail = true;
  restart(false);
  tick(1000);
  reads.fail = false;
  tick(10);
  CAF_CHECK_EQUAL(unready(), 1u);
  restart(false);
  finish();
}

CAF_TEST(a store of an older version is read whole once) {
  for (uint16_t slot = 0; slot <= last_slot; ++slot)
    fill(slot, 10);
  CAF_REQUIRE(drain());
  crash();
  auto& rows = disk->durable[storage::system_table];
  for (auto i = rows.begin(); i != rows.end();)
    i = i->first.compare(0, 4, "tree") == 0 ? rows.erase(i) : std::next(i);
  forget_statistics();
  start();
  CAF_CHECK_EQUAL(unready(), last_slot + 1u);
  finish();
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  restart(true);
  CAF_CHECK_EQUAL(unready(), 0u);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(trees made with another function are not believed) {
  fill(1, 10);
  CAF_REQUIRE(drain());
  crash();
  disk->durable[storage::system_table][storage::trees_row(0)].back() = 99;
  forget_statistics();
  start();
  CAF_CHECK(!root(1).ready);
  finish();
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(what was written without trees is found by a start with them) {
  fill(1, 10);
  CAF_REQUIRE(drain());
  crash();
  config.trees = false;
  forget_statistics();
  start();
  put_in(1, "more");
  CAF_CHECK(!root(1).ready);
  CAF_CHECK(!root(2).ready);
  CAF_CHECK(!leaves(1, 0).ready);
  CAF_REQUIRE(drain());
  crash();
  config.trees = true;
  start();
  CAF_CHECK(!root(1).ready);
  CAF_CHECK(root(2).ready);
  finish();
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(a slot with a record that cannot be decoded is never ready) {
  fill(1, 10);
  fill(2, 10);
  flush_everything();
  crash();
  auto key
    = storage::record_key(group(), 1, core::keyspace_id("default"), "key 5");
  disk->durable[0].at(key) = "no record";
  forget_statistics();
  start();
  tick(100);
  CAF_CHECK(!root(1).ready);
  CAF_CHECK(root(2).ready);
  restart(true);
  tick(100);
  CAF_CHECK(!root(1).ready);
  CAF_CHECK_EQUAL(unready(), 1u);
}

CAF_TEST(restarts on a real store keep the trees) {
  crash();
  forget_statistics();
  storage::test::temporary_directory directory;
  storage::wiredtiger_options options;
  options.directory = directory.path();
  options.cache_mb = 16;
  options.min_free_mb = 1;
  std::unique_ptr<storage::engine> real;
  auto open = [&] {
    storage::failure error;
    real = storage::open_wiredtiger(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    config.engine = real.get();
    ++config.seed;
    spawn_shard();
  };
  auto close = [&] {
    crash();
    real.reset();
    forget_statistics();
  };
  open();
  fill(1, 200);
  fill(2, 10);
  tick();
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  CAF_REQUIRE(drain());
  close();
  open();
  CAF_CHECK_EQUAL(unready(), 0u);
  CAF_CHECK_EQUAL(root(1).keys, 200u);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  put_in(2, "more");
  flush_everything();
  close();
  open();
  CAF_CHECK(root(1).ready);
  CAF_CHECK(!root(2).ready);
  finish();
  CAF_CHECK_EQUAL(root(2).keys, 11u);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  close();
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_trees_load_test
