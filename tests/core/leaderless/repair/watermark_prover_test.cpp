// Which slots get watermarks in a cluster of 100 while a member is down.

#define CAF_SUITE core.watermark_prover

#include "covey/core/leaderless/repair/watermark_prover.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <functional>
#include <set>

namespace watermark_prover_test {

using namespace covey::core;

namespace {

using slots = std::set<uint16_t>;

constexpr uint64_t margin_ms = 10'000;
constexpr uint64_t pass_ms = 2'000;
/// Passes that release former carriers and finish a proof.
constexpr int enough = 40;
constexpr member_index me = 0;
constexpr member_index absent = 7;

member numbered(size_t i) {
  member result;
  result.id = {1, i};
  result.name = "n" + std::to_string(i);
  return result;
}

std::shared_ptr<const cluster_view> first_view() {
  auto first = std::make_shared<epoch>();
  first->id = {1, 1};
  for (size_t i = 0; i < 100; ++i)
    first->members.push_back(numbered(i));
  first->keyspaces.resize(1);
  first->keyspaces[0].name = "a";
  first->keyspaces[0].replication.total = 3;
  return std::make_shared<const cluster_view>(first);
}

slots operator-(slots xs, const slots& ys) {
  for (auto y : ys)
    xs.erase(y);
  return xs;
}

/// Members that are not in `stuck` use the newest epoch and have no hints.
struct fixture {
  fixture() {
    run(enough);
  }

  /// The slots whose watermarks rise.
  slots run(int passes) {
    slots result;
    auto own = carried_by(me, true);
    for (; passes > 0; --passes) {
      now_ms += pass_ms;
      for (auto slot : own)
        for (auto m : view->keyspaces()[0].at(slot))
          if (view->keyspaces()[0].at(slot).is_home(m))
            compared.equal(view->keyspaces()[0].group, m, slot, now_ms * 1000);
      for (const auto& [m, hinted] : reports)
        prover.take(m, {now_ms, hinted});
      prover.review(status_of, now_ms);
      for (const auto& x :
           prover.advance(0, slot_count, status_of, compared, now_ms))
        result.insert(x.slot);
    }
    return result;
  }
  /// The same, after proofs that were nearly finished have ended.
  slots purged() {
    run(enough);
    return run(enough);
  }
  void stop(member_index m) {
    stuck[m] = status_of(m);
  }
  void change(const std::function<void(epoch&)>& how) {
    auto next = std::make_shared<epoch>(view->epoch());
    ++next->id.number;
    how(*next);
    view = std::make_shared<const cluster_view>(*view, next);
    prover.adopt(view);
  }
  void add_members(size_t n) {
    change([n](epoch& x) {
      for (size_t i = 0; i < n; ++i)
        x.members.push_back(numbered(x.members.size()));
    });
  }
  slots carried_by(member_index m, bool as_replica = false) const {
    slots result;
    for (uint16_t slot = 0; slot < slot_count; ++slot) {
      auto list = view->keyspaces()[0].at(slot);
      const auto* end = list.begin() + (as_replica ? list.homes : list.size);
      if (std::find(list.begin(), end, m) != end)
        result.insert(slot);
    }
    return result;
  }
  slots own() const {
    return carried_by(me, true);
  }

  std::shared_ptr<const cluster_view> view = first_view();
  watermark_prover prover{me, view, margin_ms};
  comparisons compared;
  uint64_t now_ms = 1'000'000;
  std::map<member_index, carrier_status> stuck;
  /// Members that send hint reports, and the slots in them.
  std::map<member_index, slot_set> reports;
  carrier_statuses status_of = [this](member_index m) {
    auto i = stuck.find(m);
    return i != stuck.end() ? i->second
                            : carrier_status{view->id().number, now_ms};
  };
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(watermark_prover_tests, fixture)

CAF_TEST(expiry is checked where a replica is full and all were compared) {
  change([](epoch& x) {
    x.keyspaces[0].policy = conflict_policy::mergeable;
  });
  run(enough);
  auto checked_slots = [this](const comparisons& checked) {
    auto is_full = [](member_index m) {
      return m == absent;
    };
    auto is_up = [](member_index) {
      return true;
    };
    slots result;
    for (const auto& x :
         prover.check_expiry(0, slot_count, checked, is_full, is_up))
      result.insert(x.slot);
    return result;
  };
  auto shared = own() - (own() - carried_by(absent, true));
  CAF_REQUIRE(!shared.empty());
  comparisons only_full;
  for (auto slot : shared)
    only_full.equal(view->keyspaces()[0].group, absent, slot, now_ms * 1000);
  CAF_CHECK(checked_slots(only_full).empty());
  CAF_CHECK(checked_slots(compared) == shared);
  CAF_CHECK(checked_slots(compared).empty());
}

CAF_TEST(a member that is down stops only the slots that it can carry) {
  CAF_CHECK(purged() == own());
  stop(absent);
  auto found = purged();
  CAF_CHECK(found == own() - carried_by(absent));
  CAF_CHECK_GREATER(found.size(), own().size() * 3 / 4);
  auto delays = prover.delays(status_of, now_ms - margin_ms);
  CAF_CHECK_EQUAL(delays.slots, own().size());
  CAF_CHECK_EQUAL(delays.delayed, own().size() - found.size());
  CAF_CHECK_EQUAL(delays.members.size(), 1u);
  CAF_CHECK_EQUAL(delays.members[absent], delays.delayed);
  stuck.clear();
  CAF_CHECK(purged() == own());
}

CAF_TEST(old hints stop only the slots that their holders report) {
  for (member_index m = 0; m < 100; ++m)
    stop(m);
  CAF_CHECK(purged().empty());
  auto hinted = *own().begin();
  for (member_index m = 0; m < 100; ++m)
    reports[m] = {};
  reports[view->keyspaces()[0].at(hinted)[5]].insert(hinted);
  CAF_CHECK(purged() == own() - slots{hinted});
}

CAF_TEST(a member that is down counts for the slots of every later epoch) {
  stop(absent);
  auto free = own() - carried_by(absent);
  for (uint32_t weight : {2, 1}) {
    change([weight](epoch& x) {
      x.members[absent].weight = weight;
    });
    free = free - carried_by(absent);
  }
  CAF_REQUIRE(free != own() - carried_by(absent));
  CAF_CHECK(purged() == free);
  stuck.clear();
  CAF_CHECK(purged() == own());
}

CAF_TEST(a former carrier is released slot by slot or by its removal) {
  auto before = carried_by(absent);
  add_members(30);
  stop(absent);
  auto dropped = before - carried_by(absent) - (before - own());
  CAF_REQUIRE_GREATER(dropped.size(), 1u);
  CAF_CHECK(purged() == own() - before);
  reports[absent].insert(*dropped.begin());
  CAF_CHECK(purged() == own() - slots{*dropped.begin()});
  change([](epoch& x) {
    x.members[absent].state = member_state::removed;
  });
  CAF_CHECK(purged() == own());
}

CAF_TEST(a former carrier is not released before it has adopted the epoch) {
  auto before = carried_by(absent);
  stop(absent);
  reports[absent] = {};
  add_members(30);
  CAF_CHECK(purged() == own() - before);
}

CAF_TEST(frequent epochs restart only the slots whose carriers change) {
  auto untouched = own() - carried_by(absent);
  slots found;
  for (uint32_t i = 0; i < 16; ++i) {
    change([i](epoch& x) {
      x.members[absent].weight = 2 - i % 2;
    });
    if (i == 0)
      untouched = untouched - carried_by(absent);
    auto more = run(3);
    found.insert(more.begin(), more.end());
  }
  CAF_CHECK((untouched - found).empty());
  CAF_CHECK((found - untouched - carried_by(absent)).empty());
  CAF_CHECK(found != own());
}

CAF_TEST(after a skipped epoch any member may carry any slot) {
  stop(absent);
  change([](epoch& x) {
    ++x.id.number;
  });
  CAF_CHECK(run(2 * enough).empty());
  stuck.clear();
  CAF_CHECK(purged() == own());
}

CAF_TEST(former carriers outlast a restart in the same epoch only) {
  stop(absent);
  auto before = carried_by(absent);
  auto outdated = prover.encode();
  add_members(30);
  auto saved = prover.encode();
  prover = {me, view, margin_ms};
  CAF_CHECK(!prover.restore(outdated));
  CAF_CHECK(!prover.restore(saved.substr(0, saved.size() - 1)));
  CAF_CHECK(purged().empty());
  CAF_CHECK(prover.restore(saved));
  CAF_CHECK(purged() == own() - before);
}

CAF_TEST(no proof ends while a majority uses a later epoch) {
  status_of = [this](member_index m) {
    return carrier_status{view->id().number + (m < 50 ? 0 : 1), now_ms};
  };
  CAF_CHECK(run(2 * enough).empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace watermark_prover_test
