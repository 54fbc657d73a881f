// The storage shard's Merkle trees: kept by every write.

#define CAF_SUITE actors.storage_shard_trees

#include "covey/tests/actors/storage/slots_fixture.hpp"

#include <cstdlib>
#include <random>
#include <set>

namespace storage_shard_trees_test {

using namespace covey;
using test::last_slot;

namespace {

/// Random operations on a few hundred keys of four slots, most of them in one.
struct random_run : test::slots_fixture {
  explicit random_run(uint64_t seed) : random(seed) {
    crash();
    forget_statistics();
    reads.reader.config.max_rows = 1 + random() % 40;
    reads.hold = true;
    start();
  }
  ~random_run() override {
    engine->fail_commits(0);
    engine->fail_reads(0);
  }
  replica_op random_op() {
    auto n = random() % 300;
    auto slot = static_cast<uint16_t>(n % 8 < 5 ? 0 : n % 8 - 4);
    auto key = "key " + std::to_string(n);
    auto merged = random() % 3 == 0;
    auto op = merged ? operation(replica_verb::write, key,
                                 foreign({1 + random() % 5, ++counter}))
                     : operation(replica_verb::put, key, "v");
    if (!merged)
      op.as<replica_put>().tombstone = random() % 4 == 0;
    if (!merged && random() % 2 == 0)
      op.as<local_write>().request = {1, 1 + random() % 50};
    return in_slot(op, slot);
  }
  void write() {
    std::vector<replica_op> ops;
    for (auto n = 1 + random() % 40; n > 0; --n)
      ops.push_back(random_op());
    ask(std::move(ops));
  }
  void purge() {
    watermark_list proven;
    for (uint16_t slot = 0; slot <= last_slot; ++slot)
      proven.slots.push_back({group(), slot, now_us / 1000 + 1});
    tell(shard, proven);
    tick();
    now_us += 2'000;
  }
  void step() {
    switch (random() % 16) {
      case 0:
        engine->fail_commits(1);
        write();
        engine->fail_commits(0);
        break;
      case 1:
        engine->fail_reads(1);
        write();
        engine->fail_reads(0);
        break;
      case 2:
        restart(true);
        break;
      case 3:
        restart(false);
        break;
      case 4:
      case 5:
        flush_everything();
        break;
      case 6:
        tick();
        break;
      case 7:
      case 8:
        reads.read_at_once = random() % 2 == 0;
        answer_read();
        break;
      case 10:
        purge();
        break;
      case 9:
        not_ready += check_trees(last_slot);
        break;
      default:
        write();
    }
  }

  std::mt19937_64 random;
  uint64_t counter = 0;
  size_t not_ready = 0;
};

} // namespace

CAF_TEST(
  after any writes and failures and restarts trees are those of the rows) {
  const auto* chosen = std::getenv("COVEY_SEED");
  auto first = chosen != nullptr ? std::strtoull(chosen, nullptr, 10) : 1;
  auto last = chosen != nullptr ? first : 40;
  size_t not_ready = 0;
  std::set<uint8_t> depths;
  for (auto seed = first; seed <= last; ++seed) {
    CAF_MESSAGE("COVEY_SEED=" << seed);
    random_run run{seed};
    for (auto i = 0; i < 150; ++i)
      run.step();
    run.finish();
    CAF_CHECK_EQUAL(run.check_trees(last_slot), 0u);
    run.restart(true);
    CAF_CHECK_EQUAL(run.check_trees(last_slot), 0u);
    not_ready += run.not_ready;
    depths.insert(run.root(0).depth);
  }
  // The runs meet what they are for.
  if (chosen == nullptr) {
    CAF_CHECK(not_ready > 0);
    CAF_CHECK(*depths.rbegin() > 0);
  }
}

CAF_TEST_FIXTURE_SCOPE(storage_shard_trees_tests, test::slots_fixture)

CAF_TEST(a slot that was never written is ready and empty) {
  auto x = root(16383);
  CAF_CHECK(x.ready);
  CAF_CHECK_EQUAL(x.sum, 0u);
  CAF_CHECK_EQUAL(x.keys, 0u);
  CAF_CHECK(leaves(16383, 0).ready);
  CAF_CHECK(!leaves(16383, 1).ready);
  CAF_CHECK_EQUAL(roots(0, 16383).size(), 16384u);
  CAF_CHECK_EQUAL(node->statistics.trees.bytes.load(), 0u);
}

CAF_TEST(a batch that fails leaves no trace) {
  put_in(1, "a");
  auto before = root(1);
  engine->fail_commits(1);
  ask({in_slot(operation(replica_verb::put, "a", "w"), 1),
       in_slot(operation(replica_verb::put, "b", "w"), 1),
       in_slot(operation(replica_verb::put, "c", "w"), 2)});
  CAF_CHECK_EQUAL(root(1).sum, before.sum);
  CAF_CHECK_EQUAL(root(1).keys, 1u);
  CAF_CHECK_EQUAL(root(2).keys, 0u);
  CAF_CHECK_EQUAL(row_of(2), "none");
  CAF_CHECK_EQUAL(node->statistics.trees.dirty.load(), 1u);
  put_in(2, "c");
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  CAF_CHECK_EQUAL(node->statistics.trees.dirty.load(), 2u);
}

CAF_TEST(hints are no records of a tree) {
  auto op = in_slot(operation(replica_verb::hint, "k", foreign({7, 1})), 1);
  op.as<missed_write>().hint_for = view->at(1).id;
  ask({op});
  auto parked = in_slot(operation(replica_verb::put, "k", "v"), 1);
  parked.as<local_write>().parked = true;
  parked.as<local_write>().absent = {view->at(1).id};
  ask({parked});
  CAF_CHECK_EQUAL(root(1).keys, 0u);
}

CAF_TEST(groups do not share a tree) {
  put_in(1, "k");
  auto before = root(1);
  ask({in_slot(operation(replica_verb::put, "k", "v", "pair"), 1)});
  CAF_CHECK_EQUAL(root(1).sum, before.sum);
  auto pair = keyspace("pair").group;
  auto other = ask_trees<roots_page>(roots_query{pair, 1, 1}).roots.at(0);
  CAF_CHECK_EQUAL(other.keys, 1u);
  CAF_CHECK_NOT_EQUAL(other.sum, before.sum);
}

CAF_TEST(the first write after a save marks its slot and no other does) {
  put_in(1, "a");
  put_in(2, "a");
  restart(true);
  auto saved = row_of(1);
  CAF_REQUIRE(saved.size() > 1);
  CAF_CHECK_EQUAL(node->statistics.trees.dirty.load(), 0u);
  put_in(1, "b");
  CAF_CHECK_EQUAL(row_of(1), std::string(1, '\0'));
  CAF_CHECK(row_of(2).size() > 1);
  auto commits = engine->unflushed();
  put_in(1, "c");
  CAF_CHECK_EQUAL(engine->unflushed(), commits + 1);
  CAF_CHECK_EQUAL(node->statistics.trees.dirty.load(), 1u);
}

CAF_TEST(a tree that is outgrown is made anew beside the old one) {
  reads.reader.config.max_rows = 50;
  reads.hold = true;
  restart(true);
  fill(1, 128);
  CAF_CHECK_EQUAL(int{root(1).depth}, 0);
  put_in(1, "one more");
  auto sum = root(1).sum;
  for (auto i = 0; i < 5; ++i) {
    tick();
    answer_read();
    CAF_CHECK(root(1).ready);
    put_in(1, "key " + std::to_string(i * 20));
    CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
  }
  CAF_CHECK_EQUAL(int{root(1).depth}, 2);
  CAF_CHECK_NOT_EQUAL(root(1).sum, sum);
  restart(true);
  CAF_CHECK_EQUAL(int{root(1).depth}, 2);
  CAF_CHECK_EQUAL(check_trees(last_slot), 0u);
}

CAF_TEST(a million keys take less than eight megabytes) {
  // A thousandth of the keys in a thousandth of the slots.
  constexpr uint16_t slots = 16;
  fill(0, 1);
  auto table = node->statistics.trees.bytes.load();
  for (uint16_t slot = 0; slot < slots; ++slot)
    fill(slot, 61);
  auto grown = node->statistics.trees.bytes.load() - table;
  CAF_MESSAGE(table << " bytes, and " << grown << " for " << slots << " slots");
  CAF_CHECK(table + grown * (16384 / slots) < (8u << 20) / 2);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace storage_shard_trees_test
