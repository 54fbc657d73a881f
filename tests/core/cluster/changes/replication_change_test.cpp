// Keyspaces that get another replication: the epochs, and who copies what.

#define CAF_SUITE core.replication_change

#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/replication_change.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"
#include "covey/tests/core/cluster/ring/ring_model.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <memory>
#include <random>

namespace replication_change_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

alter_keyspace to(const char* keyspace, const char* replication) {
  alter_keyspace result;
  result.name = keyspace;
  result.replication = parse_replication(replication);
  return result;
}

std::string replication_in(const epoch& x, const char* keyspace) {
  return to_string(x.find_keyspace(keyspace)->replication);
}

/// Six members in two data centres.
epoch two_data_centres() {
  auto result = make_epoch();
  result.members = covey::test::plain_members(6);
  for (size_t i = 0; i < result.members.size(); ++i)
    result.members[i].data_centre = i < 3 ? "a" : "b";
  return result;
}

} // namespace

CAF_TEST(another replication holds when its change ends) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  auto y = after(x, to("photos", "4"));
  CAF_CHECK_EQUAL(difference(x, y),
                  "keyspace photos is changing to replication 4");
  CAF_CHECK_EQUAL(replication_in(y, "photos"), "2");
  CAF_CHECK_EQUAL(replication_in(target_of(y), "photos"), "4");
  CAF_CHECK(contains(why(y, to("photos", "3")), "already in progress"));
  auto z = after(y, finish(y));
  CAF_CHECK_EQUAL(difference(y, z), "keyspace photos has replication 4");
  CAF_CHECK(z.changes.empty());
  // Its records are where they were stored.
  auto group = group_of(*x.find_keyspace("photos"));
  CAF_CHECK_EQUAL(group_of(*z.find_keyspace("photos")), group);
  for (const auto& epoch : {y, z}) {
    auto read = decode_epoch(encode(epoch));
    CAF_REQUIRE(read.has_value());
    CAF_CHECK_EQUAL(epoch_hash(*read), epoch_hash(epoch));
    CAF_CHECK_EQUAL(encode(*read), encode(epoch));
  }
  // A new one of the replication that it had is stored elsewhere.
  auto more = after(z, add_keyspace{make_keyspace("films", 2)});
  CAF_CHECK(group_of(*more.find_keyspace("films")) != group);
  auto back = after(z, to("photos", "2"));
  back = after(back, finish(back));
  CAF_CHECK_EQUAL(back.find_keyspace("photos")->own_group, 0u);
}

CAF_TEST(the change of a replication is given up) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  auto id = id_of_group(group_of(*x.find_keyspace("photos")));
  CAF_CHECK(
    contains(why(x, cancel_change{id}), "no pending replication change"));
  auto y = after(x, to("photos", "4"));
  auto z = after(y, cancel_change{id});
  CAF_CHECK(z.changes.empty());
  CAF_CHECK_EQUAL(replication_in(z, "photos"), "2");
  CAF_CHECK_EQUAL(difference(y, z), "a change was cancelled");
}

CAF_TEST(keyspaces that are stored together change together) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 3)});
  auto error = why(x, to("photos", "2"));
  CAF_CHECK(contains(error, "carts"));
  CAF_CHECK(contains(error, "--together"));
  auto both = to("photos", "2");
  both.together = true;
  auto y = after(x, both);
  y = after(y, finish(y));
  CAF_CHECK_EQUAL(replication_in(y, "photos"), "2");
  CAF_CHECK_EQUAL(replication_in(y, "carts"), "2");
}

CAF_TEST(a replication that the members cannot hold is refused) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  CAF_CHECK(contains(why(x, to("photos", "5")), "exceeds the 4 members"));
  CAF_CHECK(contains(why(x, to("photos", "nowhere:2")), "no members"));
}

CAF_TEST(nobody waits for a member that is removed meanwhile) {
  auto x = make_epoch();
  auto fewer = to("carts", "4");
  fewer.together = true;
  x = after(x, fewer);
  x = after(x, finish(x));
  fewer.replication = parse_replication("2");
  auto y = after(after(x, fewer), remove_member{x.members[1].id});
  // Three cannot hold four replicas: its removal cannot go first.
  cluster_view view{std::make_shared<const epoch>(y)};
  auto moves = moves_of(view);
  CAF_CHECK(moves.gone == std::set<member_index>{1});
  CAF_CHECK_EQUAL(moves.awaited.count(1), 0u);
  auto done = [&](member_index) {
    move_state result;
    result.adopted = result.copied = y.changes.front().since.number;
    return result;
  };
  CAF_CHECK(may_end(view, moves, done));
  CAF_CHECK(!has_to_make_way(view, moves, done));
}

CAF_TEST(what members cannot hold is refused after a disaster as well) {
  auto x = after(make_epoch(), force_generation{{make_epoch().members[0].id,
                                                 make_epoch().members[1].id,
                                                 make_epoch().members[2].id}});
  CAF_CHECK(contains(why(x, to("carts", "nowhere:3")), "add members first"));
}

CAF_TEST(slots have the homes of both replications meanwhile) {
  auto x = after(make_epoch(), add_keyspace{make_keyspace("photos", 2)});
  auto y = after(x, to("photos", "4"));
  auto z = after(y, finish(y));
  cluster_view before{std::make_shared<const epoch>(x)};
  cluster_view during{before, std::make_shared<const epoch>(y)};
  cluster_view then{during, std::make_shared<const epoch>(z)};
  auto at = [](const cluster_view& view) {
    return view.find_keyspace("photos")->at(7);
  };
  CAF_CHECK_EQUAL(at(before).homes, 2u);
  CAF_CHECK_EQUAL(at(during).homes, 4u);
  CAF_CHECK(at(during).moves() && at(during).former == 2);
  CAF_CHECK_EQUAL(count(at(during).before), 2u);
  CAF_CHECK_EQUAL(at(then).homes, 4u);
  CAF_CHECK(!at(then).moves());
  // Others stay as they are.
  CAF_CHECK(before.find_keyspace("carts")->slots
            == then.find_keyspace("carts")->slots);
  // Both homes of before answer a QUORUM of theirs, not all of them.
  auto list = at(during);
  auto need = requirement_of_move({consistency_level::one, 0},
                                  std::vector<std::string>(4), list.before,
                                  list.after, "", list.former);
  CAF_CHECK(need->met(only(0)));
  uint32_t slots = 0;
  for (const auto& move : moves_of_change(y, y.changes.front().member))
    slots += move.second.slots;
  CAF_CHECK_EQUAL(slots, 2 * slot_count);
}

/// Whatever a level has acknowledged before, it finds afterwards, whoever was
/// asked for it, and whoever could be.
CAF_TEST(no read at the same level misses a write of before) {
  std::mt19937_64 random{7};
  const auto members = two_data_centres().members;
  const char* specs[] = {"1",   "2",   "3",       "4",       "5",      "6",
                         "a:1", "a:3", "a:3,b:3", "a:2,b:3", "a:1,b:1"};
  const char* levels[] = {"QUORUM", "EACH_QUORUM", "LOCAL_QUORUM"};
  auto answer = [](member_index) {
    return answers::now;
  };
  int pairs = 0;
  for (const auto* from : specs)
    for (const auto* next : specs) {
      if (covey::test::samples_cases && pairs++ % 10 != 0)
        continue;
      ring before{members, *parse_replication(from)};
      ring after{members, *parse_replication(next)};
      ring both{before, after};
      auto plan = plan_replication(before, after, members, {false, answer});
      for (uint16_t slot = 0; slot < 40; ++slot) {
        auto level = *parse_consistency(levels[random() % 3]);
        auto local = random() % 2 == 0 ? "a" : "b";
        auto needed = [&](const preference_list& list) {
          std::vector<std::string> where;
          for (uint32_t i = 0; i < list.homes; ++i)
            where.push_back(members[list[i]].data_centre);
          return requirement_of(level, where, local);
        };
        auto old = before.at(slot);
        auto now = after.at(slot);
        auto write = needed(old);
        auto read = needed(now);
        if (!write || !read)
          continue;
        home_order order;
        for (uint8_t i = 0; i < old.homes; ++i)
          order.push_back(i);
        std::shuffle(order.begin(), order.end(), random);
        auto acknowledged = write->choose(order);
        std::set<member_index> have;
        for (uint32_t i = 0; i < old.homes; ++i)
          if (contains(acknowledged, i))
            have.insert(old[i]);
        auto have_after = have;
        for (const auto& move : plan) {
          if (move.slot != slot)
            continue;
          auto sources = sources_of_replication(both.at(slot), members, move.to,
                                                {false, answer});
          CAF_REQUIRE(!sources.empty());
          for (auto m : sources)
            if (have.count(m) != 0)
              have_after.insert(move.to);
        }
        home_set without = 0;
        for (uint32_t i = 0; i < now.homes; ++i)
          if (have_after.count(now[i]) == 0)
            without |= only(i);
        if (read->met(without))
          CAF_FAIL(from << " to " << next << ", slot " << slot << ", "
                        << to_string(level) << " in " << local);
      }
    }
}

CAF_TEST(who never answers is done without and all others are asked) {
  const auto members = two_data_centres().members;
  ring before{members, *parse_replication("a:3,b:3")};
  ring after{members, *parse_replication("a:3")};
  ring both{before, after};
  auto when = [](member_index m) {
    return m >= 3 ? answers::never : answers::now;
  };
  CAF_CHECK_EQUAL(
    sources_of_replication(both.at(0), members, 0, {false, when}).size(), 2u);
  auto later = [](member_index m) {
    return m >= 3 ? answers::later : answers::now;
  };
  CAF_CHECK(
    sources_of_replication(both.at(0), members, 0, {false, later}).empty());
}

} // namespace replication_change_test
