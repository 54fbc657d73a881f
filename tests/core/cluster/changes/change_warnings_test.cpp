// What an operator is told before a change, for each kind of keyspace.

#define CAF_SUITE core.change_warnings

#include "covey/core/cluster/changes/change_warnings.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace change_warnings_test {

using namespace covey::core;
using mode = splits_change::mode;

namespace {

/// Each keyspace is named after its kind.
struct fixture {
  fixture() {
    now.keyspaces.resize(1);
    for (auto policy : {conflict_policy::lww, conflict_policy::mergeable,
                        conflict_policy::linearizable, conflict_policy::cache})
      decide(add_keyspace{make(to_string(policy), policy)});
    auto several = make("several", conflict_policy::linearizable);
    several.partitions = 4;
    decide(add_keyspace{several});
    auto ordered = make("ordered", conflict_policy::linearizable);
    auto& layout = ordered.layout;
    layout.is_ordered = layout.has_transactions = layout.may_split = true;
    decide(add_keyspace{ordered});
  }

  static keyspace make(const std::string& name, conflict_policy policy) {
    keyspace result;
    result.name = name;
    result.policy = policy;
    result.replication.total = result.is_cache() ? 1 : 3;
    result.hash_tags = result.is_linearizable();
    return result;
  }
  static alter_keyspace alter(const std::string& name) {
    alter_keyspace result;
    result.name = name;
    return result;
  }
  static alter_keyspace set_splits(const std::string& name,
                                   std::optional<mode> what,
                                   std::optional<bool> transactions) {
    auto result = alter(name);
    result.splits = {what, {}, {}, transactions};
    return result;
  }
  void decide(const epoch_change& change) {
    auto made = make_next(now, change);
    CAF_REQUIRE_EQUAL(made.error, "");
    auto next = made.next.value_or(now);
    said.clear();
    for (const auto& line : warnings_of(now, next))
      said += line + '\n';
    now = std::move(next);
  }
  bool says(const std::string& words) const {
    return said.find(words) != std::string::npos;
  }

  epoch now = test::make_epoch();
  /// The warnings of the last change.
  std::string said;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(change_warnings_tests, fixture)

CAF_TEST(transactions are announced and can be undone with one partition) {
  decide(set_splits("linearizable", {}, true));
  CAF_CHECK(says("DBSIZE") && says("--transactions off --splits off"));
  decide(set_splits("linearizable", {}, false));
  CAF_CHECK(says("splits are still allowed"));
  decide(set_splits("linearizable", mode::off, {}));
  CAF_CHECK_EQUAL(said, "");
  CAF_CHECK(!now.find_keyspace("linearizable")->has_slot_rules());
  decide(set_splits("several", {}, true));
  CAF_CHECK(says("cannot be turned off") && !says("CROSSSLOT"));
  decide(set_splits("linearizable", {}, true));
  decide(begin_split{"linearizable"});
  CAF_CHECK(says("after the first split"));
  for (const auto* name : {"several", "ordered", "linearizable"})
    CAF_CHECK(!make_next(now, set_splits(name, {}, false)).next);
}

CAF_TEST(weaker levels matter only in leaderless keyspaces) {
  for (std::string name : {"carts", "lww", "mergeable", "linearizable"}) {
    auto change = alter(name);
    change.default_write = {consistency_level::one, 0};
    decide(change);
    CAF_CHECK_EQUAL(says("can miss a write"), name != "linearizable");
    CAF_CHECK_EQUAL(says("single disk"), name != "linearizable");
    change.default_write = {consistency_level::all, 0};
    change.default_read = {consistency_level::one, 0};
    decide(change);
    CAF_CHECK_EQUAL(said, "");
  }
}

CAF_TEST(fewer replicas are announced for all keyspaces that share them) {
  auto change = alter("lww");
  change.replication = parse_replication("dc1:1");
  change.together = true;
  decide(change);
  CAF_CHECK(says("keyspace ordered: each key will have 1 instead of 3"));
  CAF_CHECK(says("keyspace carts: the replicas in data centre dc2"));
  CAF_CHECK(!says("keyspace cache"));
}

CAF_TEST(settings that delete data are announced) {
  auto cache = alter("cache");
  cache.cache_mb = 128;
  decide(cache);
  CAF_CHECK(says("all cached items"));
  for (std::string name : {"lww", "ordered"}) {
    auto change = alter(name);
    change.default_ttl_s = 60;
    decide(change);
    CAF_CHECK(says("deleted after 60 s"));
    CAF_CHECK_EQUAL(says("DynamoDB"), name == "ordered");
  }
  auto feed = alter("several");
  feed.feed.content = feed_content::both;
  decide(feed);
  CAF_CHECK_EQUAL(said, "");
  feed.feed.retention_s = 60;
  decide(feed);
  CAF_CHECK(says("cursor_lost"));
  feed.max_mb = 2;
  decide(feed);
  CAF_CHECK(says("cursor_lost"));
  feed.feed = {feed_content::off, {}, {}};
  decide(feed);
  CAF_CHECK(says("all records"));
}

CAF_TEST(a split says that it shortens the feed) {
  auto quota = alter("ordered");
  quota.max_mb = 8;
  quota.feed.content = feed_content::both;
  decide(quota);
  quota.max_mb = 10;
  decide(quota);
  CAF_CHECK_EQUAL(said, "");
  decide(begin_split{"ordered", {}, {}, "m"});
  CAF_CHECK(says("cursor_lost"));
}

CAF_TEST(only an operator cancels a split that has started again) {
  decide(begin_split{"ordered", {}, {}, "m"});
  end_split cancel{"ordered", now.id.number};
  decide(end_split{"ordered", now.id.number, end_split::outcome::restart});
  CAF_CHECK(!make_next(now, cancel).next);
  cancel.includes_restarts = true;
  decide(cancel);
  CAF_CHECK(!now.find_keyspace("ordered")->layout.pending);
}

CAF_TEST(emptying names what it loses beside the keys) {
  decide(empty_keyspace{"lww", 1, false, true});
  CAF_CHECK_EQUAL(said, "");
  decide(begin_split{"ordered", {}, {}, "m"});
  decide(end_split{"ordered", now.id.number, end_split::outcome::publish});
  decide(empty_keyspace{"ordered", 1, false, false});
  CAF_CHECK(says("falls from 2 to 1") && !says("cut off"));
  decide(empty_keyspace{"several", 1, true, true});
  CAF_CHECK(says("cut off"));
}

CAF_TEST(a removal names the keyspaces that lose data) {
  for (const auto* name : {"gone", "single"}) {
    auto ks = make(name, conflict_policy::lww);
    ks.replication.total = 1;
    decide(add_keyspace{ks});
  }
  decide(empty_keyspace{"gone", 1, true, false});
  auto before = now;
  decide(remove_member{now.members[0].id});
  CAF_CHECK(says("keyspace single: the keys that have no replica"));
  CAF_CHECK(says("keyspace cache: cached items"));
  CAF_CHECK(!says("keyspace lww") && !says("keyspace gone"));
  now = before;
  decide(force_generation{{now.members[0].id, now.members[1].id}});
  CAF_CHECK(says("keyspace lww: acknowledged writes can be lost"));
  CAF_CHECK(says("keyspace several: a partition without a majority"));
  CAF_CHECK(says("part of a transaction"));
}

CAF_TEST(only a leaderless or read only keyspace is replaced in one epoch) {
  auto linearizable = make("lww", conflict_policy::linearizable);
  CAF_CHECK(!make_next(now, add_keyspace{linearizable, true}).next);
  linearizable.hash_tags = false;
  CAF_CHECK(!make_next(now, add_keyspace{linearizable}).next);
  decide(add_keyspace{linearizable, true});
  const auto& replaced = *now.find_keyspace("lww");
  CAF_CHECK(replaced.instance != 0 && replaced.emptied_us != 0);
  CAF_CHECK(!make_next(now, add_keyspace{linearizable, true}).next);
  auto read_only = alter("lww");
  read_only.read_only = true;
  decide(read_only);
  auto leaderless = linearizable;
  leaderless.policy = conflict_policy::siblings;
  decide(add_keyspace{leaderless, true});
  CAF_CHECK_EQUAL(now.find_keyspace("lww")->instance, 0U);
  CAF_CHECK(!now.find_keyspace("lww")->read_only);
}

CAF_TEST(staler reads are announced and fresher ones are not ) {
  auto set_limit = [this](uint32_t stale_reads_ms) {
    auto change = alter("linearizable");
    change.stale_reads_ms = stale_reads_ms;
    decide(change);
  };
  set_limit(no_stale_reads);
  CAF_CHECK_EQUAL(said, "");
  set_limit(automatic_stale_reads);
  CAF_CHECK(says("of the last 5s, if a strong read would wait for another"));
  set_limit(9000);
  CAF_CHECK(says("can miss the writes of the last 9s\n"));
  set_limit(2000);
  CAF_CHECK_EQUAL(said, "");
}

CAF_TEST(a listed data centre is said to stop leading with its last replica) {
  auto change = alter("linearizable");
  change.leaders = "dc2";
  decide(change);
  change = alter("linearizable");
  change.replication = parse_replication("dc1:3");
  change.together = true;
  decide(change);
  CAF_CHECK(says("linearizable: data centre dc2 can no longer lead"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace change_warnings_test
