// The copying of gained slots, without the rest of the slot mover.

#define CAF_SUITE actors.slot_fetcher

#include "covey/actors/cluster/slot_fetcher.hpp"
#include "covey/tests/actors/cluster/slot_mover_fixture.hpp"

namespace slot_fetcher_test {

using namespace covey;

namespace {

/// The fetcher runs inside a played actor, and gains slots.
struct fixture : test::mover_fixture {
  fixture() {
    settle();
    subject.adopt(view);
    subject.connect(1, n2.handle);
    subject.connect(2, n3.handle);
    weigh(0, 2);
    subject.adopt(view);
  }
  /// Also clears the actor's execution unit, which dangles once it has run.
  void settle(uint64_t ms = 0) {
    pass_ms(ms);
    cx.self->context(nullptr);
  }
  /// The pages that are requested after `ms` have passed.
  std::vector<replica_op> reads_after(uint64_t ms) {
    for (auto step : {ms, uint64_t{50}}) {
      settle(step);
      subject.tick();
      settle();
    }
    auto result = std::exchange(n2.ops, {});
    for (auto& op : std::exchange(n3.ops, {}))
      result.push_back(std::move(op));
    return result;
  }
  void deliver(const replica_op& read) {
    replica_answers batch;
    auto& page = batch.answers.emplace_back();
    std::string rows;
    core::append_row(rows, "key", "record");
    page.id = read.id;
    page.kind = answer_kind::page;
    page.bytes = core::encode_page(read.slot + 1u, {}, rows);
    subject.take(batch);
    settle();
  }

  mover_context cx{{},
                   static_cast<slot_mover_actor::pointer>(
                     caf::actor_cast<caf::abstract_actor*>(play_slot_mover())),
                   config,
                   node,
                   {{shard.handle}, {own.handle}, repairs.handle, {}}};
  slot_fetcher subject{cx};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(slot_fetcher_tests, fixture)

CAF_TEST(a lost page is requested again and its late response is ignored) {
  auto lost = reads_after(50);
  CAF_REQUIRE_EQUAL(lost.size(), config.window);
  CAF_CHECK(reads_after(2 * config.patience_us / 1000).empty());
  auto again = reads_after(config.retry_ms);
  CAF_REQUIRE_EQUAL(again.size(), config.window);
  deliver(lost.front());
  CAF_CHECK(own.ops.empty());
  deliver(again.front());
  CAF_CHECK_EQUAL(own.ops.size(), 1u);
}

CAF_TEST(responses for a cancelled change are ignored) {
  auto reads = reads_after(50);
  CAF_REQUIRE(!reads.empty());
  decide(core::cancel_change{view->at(0).id});
  subject.adopt(view);
  deliver(reads.front());
  subject.take(slots_compared{1, keyspace("pair").group, {reads[0].slot}});
  CAF_CHECK(reads_after(50).empty());
  CAF_CHECK(own.ops.empty());
  CAF_CHECK_EQUAL(node->statistics.moves.slots.load(), 0u);
  CAF_CHECK_EQUAL(node->cluster.moves.copied.load(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace slot_fetcher_test
