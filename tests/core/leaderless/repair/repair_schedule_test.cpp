// Which slots a node shares with its peers, and which it compares next.

#define CAF_SUITE core.repair_schedule

#include "covey/core/leaderless/repair/repair_schedule.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

namespace repair_schedule_test {

using namespace covey::core;

namespace {

constexpr uint64_t interval_ms = 60'000;
constexpr uint64_t retry_ms = 1'000;

/// n1 of four connected members, with one keyspace of three replicas.
struct fixture {
  fixture() {
    peers.connected = {1, 2, 3};
  }
  static std::shared_ptr<const cluster_view> first_view() {
    auto first = std::make_shared<epoch>(covey::core::test::make_epoch());
    first->members.back().data_centre = "dc1";
    first->keyspaces.resize(1);
    return std::make_shared<const cluster_view>(first);
  }
  std::optional<repair_task> next(uint64_t doubted_since_us = 0) {
    return subject.next(now_ms, doubted_since_us, random);
  }
  /// The peers of the sessions that one interval makes due.
  std::set<member_index> run_interval() {
    subject.reconsider();
    std::set<member_index> result;
    for (auto ms : {uint64_t{0}, interval_ms})
      for (now_ms += ms; auto task = next();)
        result.insert(task->peer);
    return result;
  }
  void sync(member_index m, uint64_t began_us) {
    for (auto slot : *peers.shared_with({group, m}))
      peers.note_equal(group, m, slot, began_us);
  }

  repair_view peers{0, first_view()};
  const uint32_t group = peers.groups.begin()->first;
  repair_schedule subject{peers, interval_ms, retry_ms};
  std::mt19937_64 random{1};
  uint64_t now_ms = 1;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(repair_schedule_tests, fixture)

CAF_TEST(slots that move are shared but not settled) {
  auto before = peers.shared_with({group, 1});
  CAF_CHECK(!before->empty() && before->size() < slot_count);
  CAF_CHECK(peers.settled_with({group, 1}) == before);
  CAF_CHECK(peers.shared_with({group + 1, 1})->empty());
  auto grown = covey::core::test::after(peers.view->epoch(),
                                        set_weight{peers.view->at(0).id, 2});
  peers.adopt(std::make_shared<const cluster_view>(
    *peers.view, std::make_shared<epoch>(grown)));
  CAF_CHECK(peers.shared_with({group, 1})->size() > before->size());
  CAF_CHECK(!peers.settled_with({group, 1})->empty());
  for (auto slot : *peers.settled_with({group, 1}))
    CAF_REQUIRE(!peers.groups.at(group)->now->at(slot).moves());
}

CAF_TEST(a node has caught up after later sessions with all other replicas) {
  sync(1, 6'000'000);
  sync(2, 6'000'000);
  sync(3, 5'000'000);
  CAF_CHECK(!peers.has_caught_up(5'000'000));
  CAF_CHECK(next(5'000'000).value().peer == 3);
  sync(3, 6'000'000);
  CAF_CHECK(peers.has_caught_up(5'000'000));
}

CAF_TEST(one node of a pair initiates unless a disk is full) {
  CAF_CHECK(run_interval() == (std::set<member_index>{1, 3}));
  peers.full = {2};
  peers.unhealthy = {3};
  CAF_CHECK(run_interval() == (std::set<member_index>{1, 2}));
}

CAF_TEST(an incomplete periodic session is retried early) {
  peers.connected = {1};
  next();
  now_ms += interval_ms;
  subject.ended(next().value(), false, now_ms);
  CAF_CHECK(!next());
  now_ms += retry_ms;
  subject.ended(next().value(), true, now_ms);
  now_ms += retry_ms;
  CAF_CHECK(!next());
}

CAF_TEST(doubt precedes requests and then marks and periodic sessions) {
  peers.connected = {1};
  next();
  now_ms += interval_ms;
  auto slot = peers.shared_with({group, 1})->front();
  subject.marks[{group, 1}] = {slot};
  subject.request({group, 1, false}, {slot, slot_count});
  CAF_CHECK(next(1).value().why == repair_reason::doubt);
  auto requested = next(1).value();
  CAF_CHECK(requested.why == repair_reason::request);
  CAF_CHECK(requested.slots == std::vector<uint16_t>{slot});
  subject.ended(requested, false, now_ms);
  CAF_CHECK(next(1).value().why == repair_reason::marks);
  CAF_CHECK(next(1).value().why == repair_reason::periodic);
  CAF_CHECK(!next(1));
  // A new member at this index does not inherit the wait for its marks.
  subject.forget(1);
  CAF_CHECK(next(1).value().why == repair_reason::marks);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace repair_schedule_test
