// Places of removed members that others are given.

#define CAF_SUITE core.vacancies

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/vacancies.hpp"
#include "covey/core/cluster/gossip/settled_epoch.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>
#include <set>

namespace vacancies_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

constexpr uint64_t wait_ms = 60'000;
/// More than these wait for a place that will be free.
constexpr size_t many_listed = 50;

liveness_view all_settled(const epoch& x, uint64_t number) {
  liveness_view result;
  result.epoch = x.id.number;
  result.members.resize(x.members.size());
  for (auto& m : result.members)
    m.moving.settled = number;
  return result;
}

/// A cluster whose members hear of epochs late, or are away. Whoever hears of
/// one goes on with it from what it knew, whatever came between.
class model {
public:
  model(uint64_t seed, bool careful) : random_(seed), careful_(careful) {
    for (const auto& m : newest_.members)
      nodes_.emplace(m.id, node{newest_, settled_epoch{1, wait_ms}});
    places_.adopt(newest_);
  }

  /// Replaces a member by one that starts with the epoch that has it; false if
  /// somebody cannot go on.
  bool replace() {
    live();
    auto free = places_.free_in(newest_, seen());
    if (free.empty() && listed() > many_listed
        && places_.will_be_free(newest_, seen()))
      return sound_;
    std::vector<uuid> all;
    for (const auto& entry : nodes_)
      all.push_back(entry.first);
    auto old = all[random_() % all.size()];
    auto who = newest_.members[newest_.find_member(old).value()];
    who.id = {2, ++last_id_};
    CAF_REQUIRE(used_.insert(who.id).second);
    std::optional<vacancy> place;
    if (!free.empty())
      place = vacancy{newest_.id, free.front()};
    decide(replace_member{old, who, place});
    nodes_.emplace(who.id,
                   node{newest_, settled_epoch{newest_.id.number, wait_ms}});
    decide(finish(newest_));
    nodes_.erase(old);
    // The gateway that is asked next may have just started.
    if (random_() % 50 == 0) {
      places_ = {};
      places_.adopt(newest_);
    }
    return sound_;
  }

  /// Everybody is there, and there is time.
  void calm() {
    for (auto& entry : nodes_)
      entry.second.away = false;
    for (int i = 0; i < 5; ++i) {
      now_ms_ += wait_ms;
      for (auto& entry : nodes_)
        hear(entry.second);
    }
  }

  size_t replaced() const {
    return used_.size();
  }
  size_t listed() const {
    return newest_.members.size();
  }

private:
  struct node {
    epoch known;
    settled_epoch settled;
    uint64_t said = 0;
    bool away = false;
  };

  void decide(const epoch_change& change) {
    newest_ = after(newest_, change);
    places_.adopt(newest_);
  }
  void hear(node& x) {
    if (x.known.id != newest_.id) {
      sound_ = sound_ && why_not_follows(x.known, newest_).empty();
      x.known = newest_;
    }
    x.said = x.settled.look(x.known.id.number, true, now_ms_);
  }
  void live() {
    now_ms_ += random_() % wait_ms;
    for (auto& [id, x] : nodes_) {
      if (random_() % 40 == 0)
        x.away = !x.away;
      if (!x.away && random_() % 3 != 0)
        hear(x);
    }
  }
  liveness_view seen() const {
    auto result = all_settled(newest_, careful_ ? 0 : UINT64_MAX);
    for (const auto& [id, x] : nodes_)
      if (careful_)
        result.members[newest_.find_member(id).value()].moving.settled = x.said;
    return result;
  }

  std::mt19937_64 random_;
  bool careful_;
  bool sound_ = true;
  epoch newest_ = make_epoch();
  std::map<uuid, node> nodes_;
  std::set<uuid> used_;
  vacancies places_;
  uint64_t now_ms_ = 0;
  uint64_t last_id_ = 0;
};

} // namespace

CAF_TEST(a member is given the place of one that all have forgotten) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  vacancies places;
  places.adopt(x);
  x = after(x, add_member{make_member("n5")});
  x = after(x, finish(x));
  auto gone = id_of(x, "n2");
  x = after(x, remove_member{gone});
  places.adopt(x);
  x = after(x, finish(x));
  places.adopt(x);
  auto number = x.id.number;
  CAF_CHECK(places.free_in(x, all_settled(x, number - 1)).empty());
  CAF_CHECK(places.free_in(x, all_settled(x, number))
            == std::vector<uuid>{gone});
  auto one_is_old = all_settled(x, number);
  one_is_old.members[3].moving.settled = 0;
  CAF_CHECK(places.free_in(x, one_is_old).empty());
  auto of_before = all_settled(x, number);
  --of_before.epoch;
  CAF_CHECK(places.free_in(x, of_before).empty());
  CAF_CHECK_EQUAL(vacancies::awaited(x, one_is_old), 3u);
  // It may not have been heard yet, or never says so.
  CAF_CHECK(places.will_be_free(x, one_is_old));
  one_is_old.members[3].moving.adopted = 1;
  CAF_CHECK(!places.will_be_free(x, one_is_old));
  auto one_is_down = all_settled(x, number - 1);
  CAF_CHECK(places.will_be_free(x, one_is_down));
  one_is_down.members[0].state = health::down;
  CAF_CHECK(!places.will_be_free(x, one_is_down));
  auto y = after(x, add_member{make_member("n6"), vacancy{x.id, gone}});
  CAF_CHECK_EQUAL(y.members.size(), x.members.size());
  CAF_CHECK(y.find_member("n6") == member_index{1});
  CAF_CHECK(!y.find_member(gone));
  CAF_CHECK_EQUAL(difference(x, y), "member n6 is joining");
  places.adopt(y);
  CAF_CHECK(places.free_in(y, all_settled(y, y.id.number)).empty());
  cluster_view before{std::make_shared<const epoch>(x)};
  cluster_view now{before, std::make_shared<const epoch>(y)};
  CAF_CHECK(now.renewed() == std::vector<member_index>{1});
  CAF_CHECK(before.renewed().empty());
}

CAF_TEST(a place counts for one epoch only and while nothing refers to it) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  auto gone = id_of(x, "n2");
  x = after(x, remove_member{gone});
  vacancy early{x.id, gone};
  CAF_CHECK(!is_vacant(x, gone));
  // The change that removes it is under way.
  auto y = after(x, add_member{make_member("n5"), early});
  CAF_CHECK_EQUAL(y.members.size(), 5u);
  x = after(x, finish(x));
  CAF_CHECK(is_vacant(x, gone));
  CAF_CHECK(!is_vacant(x, id_of(x, "n1")));
  // Somebody may have joined since who cannot do with it.
  y = after(x, add_member{make_member("n5"), early});
  CAF_CHECK_EQUAL(y.members.size(), 5u);
  // Its slots are copied from others yet.
  auto z = after(x, force_generation{{id_of(x, "n1"), id_of(x, "n3")}});
  CAF_CHECK(!is_vacant(z, id_of(x, "n4")));
}

CAF_TEST(who replaces a member is found in an earlier place as well) {
  auto x = make_epoch();
  x.keyspaces.pop_back();
  auto gone = id_of(x, "n2");
  x = after(x, remove_member{gone});
  x = after(x, finish(x));
  auto heir = make_member("n3");
  heir.id = {7, 7};
  x = after(x, replace_member{id_of(x, "n3"), heir, vacancy{x.id, gone}});
  CAF_CHECK(x.find_member("n3") == member_index{1});
  x = after(x, finish(x));
  CAF_CHECK(x.find_member("n3") == member_index{1});
}

CAF_TEST(an id that was removed does not come back in another place) {
  auto x = make_epoch();
  x.members[1].state = x.members[2].state = member_state::removed;
  auto y = x;
  ++y.id.number;
  y.members[1] = make_member("n5");
  CAF_CHECK(continues(x, y));
  y.members[1] = make_member("n3");
  y.members[2] = make_member("n5");
  CAF_CHECK(!continues(x, y));
  y = x;
  ++y.id.number;
  y.members[0] = make_member("n5");
  CAF_CHECK(!continues(x, y));
}

CAF_TEST(an epoch is settled in after a while and others do not put it off) {
  settled_epoch x{5, 100};
  CAF_CHECK_EQUAL(x.look(0, true, 1'000), 0u);
  CAF_CHECK_EQUAL(x.look(5, false, 1'000), 0u);
  // Whoever was removed before the process began was never met.
  CAF_CHECK_EQUAL(x.look(5, true, 1'000), 5u);
  CAF_CHECK_EQUAL(x.look(6, true, 1'000), 5u);
  CAF_CHECK_EQUAL(x.look(7, true, 1'099), 5u);
  CAF_CHECK_EQUAL(x.look(8, false, 1'100), 5u);
  CAF_CHECK_EQUAL(x.look(8, true, 1'101), 6u);
  CAF_CHECK_EQUAL(x.look(9, true, 1'150), 6u);
  CAF_CHECK_EQUAL(x.look(9, true, 1'250), 9u);
}

CAF_TEST(members are replaced as often as one likes) {
  for (uint64_t seed = 1; seed <= covey::test::random_cases(5); ++seed) {
    model x{seed, true};
    for (int i = 0; i < 10'000; ++i)
      if (!x.replace())
        CAF_FAIL("seed " << seed << ": a member cannot go on");
    CAF_CHECK(x.replaced() > 2'000);
    CAF_CHECK(x.listed() <= many_listed + 1);
    x.calm();
    auto listed = x.listed();
    CAF_REQUIRE(x.replace());
    CAF_CHECK_EQUAL(x.listed(), listed);
  }
}

CAF_TEST(places that are used again at once leave somebody behind) {
  model x{1, false};
  auto sound = true;
  for (int i = 0; sound && i < 2'000; ++i)
    sound = x.replace();
  CAF_CHECK(!sound);
}

} // namespace vacancies_test
