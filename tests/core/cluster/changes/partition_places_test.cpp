// The order of voters, moved partitions, and the epochs that concern them.

#define CAF_SUITE core.partition_places

#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/core/linearizable/settings_survey.hpp"
#include "covey/tests/core/cluster/changes/placed_cluster.hpp"

#include <set>

namespace partition_places_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

using id_set = std::set<uint32_t>;
using outcome = end_split::outcome;

placed_cluster three_nodes(uint32_t partitions, bool has_places = true) {
  return {
    {"a", "a", "a"}, make_linearizable("default", partitions), has_places};
}

placed_cluster east_and_west(bool has_places) {
  return {{"east", "east", "west"},
          make_linearizable("default", 16, "east:2,west:1"),
          has_places};
}

alter_keyspace alter_ttl(const std::string& name, uint64_t seconds) {
  alter_keyspace result;
  result.name = name;
  result.default_ttl_s = seconds;
  return result;
}

std::string logged_settings(const placed_keyspace& ks, uint32_t id) {
  return effects_of(settings_of(ks, id, {}));
}

/// The partitions that the change concerns. It must leave the others alone.
id_set concerned_by(placed_cluster& x, const epoch_change& change) {
  auto before = x;
  x.decide(change);
  partition_placement was{before.view()};
  partition_placement is{x.view()};
  id_set result;
  for (auto id : group_ids(x.ks())) {
    auto target = is.target(x.ks(), id);
    CAF_REQUIRE_EQUAL(target.epoch, is.changed_in(x.ks(), id).number);
    if (is.changed_in(x.ks(), id) == x.now().id) {
      result.insert(id);
      continue;
    }
    auto old = was.target(before.ks(), id);
    CAF_REQUIRE_EQUAL(old.epoch, target.epoch);
    CAF_REQUIRE(std::is_permutation(old.voters.begin(), old.voters.end(),
                                    target.voters.begin(),
                                    target.voters.end()));
    CAF_REQUIRE(old.learners == target.learners);
    CAF_REQUIRE_EQUAL(old.recovery_era, target.recovery_era);
    CAF_REQUIRE(logged_settings(before.ks(), id)
                == logged_settings(x.ks(), id));
  }
  auto decoded = decode_epoch(encode(x.now()));
  CAF_REQUIRE(decoded && epoch_hash(*decoded) == epoch_hash(x.now()));
  return result;
}

} // namespace

CAF_TEST(a data centre with a majority leads once places are on) {
  auto x = east_and_west(false);
  CAF_CHECK(x.leaders()[2] > 0);
  CAF_CHECK(x.members(0).ranks.empty());
  x.decide(move_partitions{x.now().id, {}});
  CAF_CHECK(x.leaders()[2] == 0U);
  CAF_CHECK((partition_placement{x.view()}.target(x.ks(), 0).ranks
             == std::vector<uint8_t>{0, 0, 1}));
}

CAF_TEST(listed data centres lead in their order and outrank a moved leader) {
  auto ks = make_linearizable("default", 4, "east:3,north:1,west:1");
  ks.leaders = "gone,west,north";
  placed_cluster x{{"east", "east", "east", "north", "west"}, ks};
  x.decide(move_partitions{x.now().id, {{"default", 0, 1}}});
  for (uint32_t id = 0; id < 4; ++id) {
    auto members = x.members(id);
    CAF_CHECK_EQUAL(members.voters[0], 4);
    CAF_CHECK_EQUAL(members.voters[1], 3);
    CAF_CHECK((members.ranks == std::vector<uint8_t>{0, 1, 2, 2, 2}));
  }
}

CAF_TEST(new keyspaces start with even leaders) {
  CAF_CHECK((east_and_west(true).leaders() == std::vector<uint32_t>{8, 8, 0}));
  auto x = three_nodes(1);
  for (int i = 1; i < 6; ++i)
    x.decide(add_keyspace{make_linearizable("db" + std::to_string(i), 1)});
  CAF_CHECK((x.leaders() == std::vector<uint32_t>{2, 2, 2}));
}

CAF_TEST(a move counts only in its epoch and stores only exceptions) {
  placed_cluster x{{"a", "a", "a", "a"}, make_linearizable("default", 1)};
  auto first = slot_of_partition(x.ks(), 0);
  uint16_t other = 0;
  while (same_homes(x.ks().at(first), x.ks().at(other)))
    ++other;
  auto leader = x.ks().at(other)[2];
  move_partitions there{x.now().id, {{"default", 0, leader, other}}};
  auto before = x.now();
  CAF_CHECK(concerned_by(x, there) == id_set{0});
  CAF_CHECK_EQUAL(difference(before, x.now()), "1 partition moves");
  CAF_CHECK(x.members(0).voters.front() == leader);
  CAF_CHECK_EQUAL(placing_slot(x.ks(), 77), other);
  CAF_CHECK(!x.try_to_decide(there).empty());
  for (const auto& wrong :
       {partition_move{"default", 1}, partition_move{"none", 0},
        partition_move{"default", 0, {}, uint16_t{slot_count}}})
    CAF_CHECK(!x.try_to_decide(move_partitions{x.now().id, {wrong}}).empty());
  x.decide(move_partitions{x.now().id, {{"default", 0, {}, first}}});
  x.decide(alter_ttl("default", 5));
  CAF_CHECK(x.ks().places.exceptions.empty());
}

CAF_TEST(splits and merges concern only their own partitions) {
  auto x = three_nodes(8);
  CAF_CHECK((concerned_by(x, begin_split{"default", 2}) == id_set{2, 8}));
  auto era = x.now().id.number;
  CAF_CHECK((concerned_by(x, end_split{"default", era, outcome::restart})
             == id_set{2, 9}));
  CAF_CHECK((concerned_by(x, end_split{"default", era + 1, outcome::publish})
             == id_set{2, 9}));
  CAF_CHECK((concerned_by(x, begin_merge{"default", 9}) == id_set{2, 9}));
  era = x.now().id.number;
  CAF_CHECK((concerned_by(x, end_split{"default", era, outcome::publish})
             == id_set{2, 9}));
  CAF_CHECK(
    concerned_by(x, end_split{"default", era, outcome::retire}).empty());
  CAF_CHECK(x.ks().places.of(9).is_default());
  CAF_CHECK(
    concerned_by(x, move_partitions{x.now().id, {{"default", 3, 1}}}).empty());
  CAF_CHECK(concerned_by(x, add_keyspace{make_linearizable("z", 1)}).empty());
  CAF_CHECK(concerned_by(x, alter_ttl("z", 5)).empty());
}

CAF_TEST(settings and members and recovery concern all partitions) {
  auto x = three_nodes(4);
  auto count = [&x](const epoch_change& change) {
    return concerned_by(x, change).size();
  };
  CAF_CHECK_EQUAL(count(alter_ttl("default", 5)), 4U);
  CAF_CHECK_EQUAL(count(replace_voter{x.view().at(0).id, 77}), 4U);
  CAF_CHECK_EQUAL(count(accept_loss{}), 4U);
  CAF_CHECK_EQUAL(count(begin_votes_anew{}), 4U);
  CAF_CHECK_EQUAL(count(begin_votes_anew{}), 0U);
  CAF_CHECK_EQUAL(count(add_member{make_member("n200", "a")}), 4U);
  const auto join = *x.view().change();
  CAF_CHECK_EQUAL(count(finish_change{join.member, join.since}), 4U);
  CAF_CHECK_EQUAL(count(empty_keyspace{"default", 1}), 4U);
  CAF_CHECK_EQUAL(count(cancel_closing{"default"}), 4U);
  x = three_nodes(4, false);
  CAF_CHECK_EQUAL(count(begin_votes_anew{}), 4U);
}

CAF_TEST(a split that shrinks the feeds concerns all partitions) {
  auto ks = make_linearizable("default", 4);
  ks.feed.content = feed_content::keys;
  ks.quota.max_mb = 100;
  placed_cluster x{{"a", "a", "a"}, ks};
  x.decide(begin_split{"default"});
  end_split publish{"default", x.now().id.number, outcome::publish};
  CAF_CHECK_EQUAL(concerned_by(x, publish).size(), 5U);
}

CAF_TEST(a survey waits only for the epochs that concern a partition) {
  auto x = three_nodes(2);
  x.decide(alter_ttl("default", 5));
  auto altered = x.now().id;
  x.decide(begin_split{"default", 1});
  x.decide(begin_votes_anew{});
  settings_survey survey;
  CAF_CHECK_EQUAL(survey.count_missing(x.ks(), x.now().id, 0), 2U);
  for (auto id : {0U, 1U})
    survey.note_logged({x.ks().instance, id}, altered);
  CAF_CHECK_EQUAL(survey.count_missing(x.ks(), x.now().id, 0), 1U);
  survey.note_logged({x.ks().instance, 1}, {1, altered.number + 1});
  CAF_CHECK_EQUAL(survey.count_missing(x.ks(), x.now().id, 0), 0U);
}

CAF_TEST(only new keyspaces get automatic stale reads) {
  CAF_CHECK(three_nodes(1).ks().stale_reads_ms == automatic_stale_reads);
  auto x = three_nodes(1, false);
  x.decide(empty_keyspace{"default", 1, false, true});
  CAF_CHECK_EQUAL(x.ks().stale_reads_ms, 0U);
  auto chosen = make_linearizable("chosen", 1);
  chosen.stale_reads_ms = 2000;
  x.decide(add_keyspace{chosen});
  CAF_CHECK_EQUAL(x.ks("chosen").stale_reads_ms, 2000U);
  x.decide(empty_keyspace{"default", 2, true, true});
  x.decide(add_keyspace{make_linearizable("default", 1)});
  CAF_CHECK_EQUAL(x.ks().stale_reads_ms, automatic_stale_reads);
}

CAF_TEST(an epoch keeps that balancing is paused) {
  auto x = three_nodes(4);
  x.decide(set_balancing{true});
  CAF_CHECK(decode_epoch(encode(x.now())).value().pauses_balancing);
}

} // namespace partition_places_test
