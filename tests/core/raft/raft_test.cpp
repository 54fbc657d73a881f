// Raft episodes that random faults rarely produce.

#define CAF_SUITE core.raft

#include "covey/tests/core/raft/raft_world.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>

namespace raft_test {

using namespace covey::core;
using covey::core::test::raft_world;
using raft::planted_bug;
using raft::voter_id;

namespace {

raft::options small_options(planted_bug bug = planted_bug::none) {
  raft::options result;
  result.rebalance_ticks = 1'000'000;
  result.message_bytes = 1;
  result.window_bytes = 1;
  result.planted = bug;
  return result;
}

/// Lets messages pass only between these replicas.
auto among(std::vector<voter_id> ids) {
  return [ids = std::move(ids)](const raft::message& x) {
    return raft::contains(ids, x.from) && raft::contains(ids, x.to);
  };
}

auto votes_among(std::vector<voter_id> ids) {
  return [passes = among(std::move(ids))](const raft::message& x) {
    return passes(x)
           && (std::holds_alternative<raft::vote_request>(x.body)
               || std::holds_alternative<raft::vote_reply>(x.body));
  };
}

/// Only the timer of `id` runs. Returns whether it becomes leader.
template <class F>
bool elect(raft_world& world, voter_id id, F passes) {
  for (voter_id other = 1; other < world.replicas.size(); ++other)
    world.act(other, [](raft::node& x) {
      x.peer_lost(x.leader_id());
    });
  for (int i = 0; i < 100 && !world.replicas[id].raft->as_leader(); ++i) {
    world.tick(id);
    world.settle(passes);
  }
  return world.replicas[id].raft->as_leader() != nullptr;
}

void set_targets(raft_world& world, const raft::target& wanted) {
  for (voter_id id = 1; id < world.replicas.size(); ++id)
    world.set_target(id, wanted);
}

template <class F>
bool is_violated(F episode) {
  try {
    episode();
  } catch (const test::violation&) {
    return true;
  }
  return false;
}

/// Figure 3.7 of the thesis: an entry of an old term reaches a majority, and a
/// later leader still replaces it.
void overwrite_old_entry(planted_bug bug) {
  raft_world world{1, 3, 3, small_options(bug)};
  world.run(5);
  auto index = world.write(1);
  world.settle(among({1}));
  world.crash(1);
  CAF_REQUIRE(elect(world, 3, votes_among({2, 3})));
  world.crash(3);
  world.start(1);
  auto without_new_entries = [&](const raft::message& x) {
    const auto* append = std::get_if<raft::append_request>(&x.body);
    return append == nullptr || append->entries.empty()
           || append->entries.back().index <= index;
  };
  CAF_REQUIRE(elect(world, 1, without_new_entries));
  world.run(4, without_new_entries);
  CAF_REQUIRE_EQUAL(world.group(2).entries.last_index(), index);
  world.crash(1);
  world.start(3);
  CAF_REQUIRE(elect(world, 3, among({2, 3})));
  world.run(5);
  CAF_CHECK_NOT_EQUAL(world.group(2).entries.term_at(index), 1U);
}

/// Replica 3 has an uncommitted entry of a higher term than the committed entry
/// at which a snapshot ends.
void offer_snapshot_of_older_term(planted_bug bug) {
  raft_world world{1, 3, 3, small_options(bug)};
  world.run(5);
  auto index = world.write(1);
  world.settle(among({1}));
  world.crash(1);
  CAF_REQUIRE(elect(world, 3, votes_among({2, 3})));
  world.crash(3);
  world.start(1);
  CAF_REQUIRE(elect(world, 1, among({1, 2})));
  world.run(5, among({1, 2}));
  world.start(3);
  raft::snapshot_step step;
  step.to = {index, 1, world.group(1).entries.config()};
  step.has_page = true;
  auto [key, value] = *world.replicas[1].cached.data.begin();
  step.page = std::string{key, value};
  world.deliver({1, 3, world.group(1).term, step});
  CAF_CHECK_EQUAL(world.group(3).applied, index);
}

/// Replica 3 has begun a snapshot at an index that replica 2 does not know to
/// be committed. Replica 2 becomes leader, and needs replica 3 for its no-op.
bool new_leader_completes_snapshot(planted_bug bug) {
  auto settings = small_options(bug);
  settings.retained_bytes = 0;
  raft_world world{1, 3, 3, settings};
  world.run(5);
  for (int i = 0; i < 5; ++i) {
    world.write(1);
    world.run(1, among({1, 2}));
  }
  auto index = world.write(1);
  world.settle(among({1, 2}));
  auto first_page_only = [passes = among({1, 3})](const raft::message& x) {
    const auto* step = std::get_if<raft::snapshot_step>(&x.body);
    return passes(x) && (step == nullptr || step->cursor.empty());
  };
  world.run(4, first_page_only);
  CAF_REQUIRE(world.replicas[3].raft->as_follower().is_receiving_snapshot());
  CAF_REQUIRE_LESS(world.group(2).commit, index);
  world.crash(1);
  CAF_REQUIRE(elect(world, 2, among({2, 3})));
  world.run(60);
  return world.leader() != 0;
}

/// Replica 2 has acknowledged a write and then been retired. Replica 3 has
/// missed both, and asks for its vote.
bool stale_replica_wins(planted_bug bug) {
  raft_world world{1, 4, 3, small_options(bug)};
  world.run(5);
  world.write(1);
  for (voter_id id : {1, 2, 4})
    world.set_target(id, {2, {1, 4}, {}, 0, {}});
  world.run(80, among({1, 2, 4}));
  CAF_REQUIRE(world.replicas[2].raft->as_follower().missing().has_value());
  return elect(world, 3, votes_among({2, 3}));
}

void set_disk(raft_world& world, voter_id id, raft::disk_state disk) {
  world.act(id, [disk](raft::node& x) {
    x.set_disk(disk);
  });
}

bool has_copy(const raft_world& world, voter_id id) {
  return !world.replicas[id].raft->as_follower().missing();
}

bool commits_a_write(raft_world& world) {
  auto index = world.leader() != 0 ? world.write(world.leader()) : 0;
  world.run(2);
  return index != 0 && world.committed() >= index;
}

/// Delivers messages and flushes, but fires no timer. Returns the receivers.
std::set<voter_id> exchange(raft_world& world, voter_id failed = 0) {
  std::set<voter_id> result;
  for (int i = 0; i < 5; ++i) {
    for (const auto& x : std::exchange(world.network, {})) {
      result.insert(x.to);
      if (x.to != failed)
        world.deliver(x);
    }
    for (voter_id id = 1; id < world.replicas.size(); ++id)
      world.flush(id);
  }
  return result;
}

/// Replica 1 leads, and has chosen the first followers that reply.
raft_world chosen_majority(size_t voters = 3, const raft::options& x = {}) {
  raft_world world{1, voters, voters, x};
  world.run(5);
  world.write(1);
  world.start_read(1);
  exchange(world);
  return world;
}

bool needs_round(raft_world& world, const raft_world::sent_read& x) {
  auto before = world.reads_without_round;
  world.deliver_read(x);
  return world.reads_without_round == before;
}

std::string encoded(const raft::message& x) {
  std::string result;
  byte_writer out{result};
  raft::write_message(out, x);
  return result;
}

} // namespace

CAF_TEST(a single voter leads once its own vote is on disk) {
  raft_world world{1, 1, 1, small_options()};
  CAF_CHECK(world.replicas[1].raft->as_leader() == nullptr);
  world.run(2);
  auto index = world.write(1);
  CAF_CHECK_LESS(world.committed(), index);
  world.flush(1);
  CAF_CHECK_EQUAL(world.committed(), index);
}

CAF_TEST(an entry of an old term is not committed by counting replicas) {
  CAF_CHECK(!is_violated([] {
    overwrite_old_entry(planted_bug::none);
  }));
  CAF_CHECK(is_violated([] {
    overwrite_old_entry(planted_bug::commit_old_term);
  }));
}

CAF_TEST(a log of a higher term does not replace a snapshot) {
  CAF_CHECK(!is_violated([] {
    offer_snapshot_of_older_term(planted_bug::none);
  }));
  CAF_CHECK(is_violated([] {
    offer_snapshot_of_older_term(planted_bug::compare_positions);
  }));
}

CAF_TEST(a leader sends a snapshot before its own entry is committed) {
  CAF_CHECK(new_leader_completes_snapshot(planted_bug::none));
  CAF_CHECK(!new_leader_completes_snapshot(planted_bug::snapshot_after_noop));
}

CAF_TEST(a retired replica votes by the log that it has discarded) {
  CAF_CHECK(!stale_replica_wins(planted_bug::none));
  CAF_CHECK(stale_replica_wins(planted_bug::forget_position));
}

CAF_TEST(an isolated follower does not disturb the leader when it returns) {
  raft_world world{1, 3, 3, small_options()};
  world.run(5);
  auto term = world.group(1).term;
  world.run(200, among({1, 2}));
  world.run(40);
  CAF_CHECK_EQUAL(world.leader(), 1U);
  CAF_CHECK_EQUAL(world.group(3).term, term);
}

CAF_TEST(a leader without a majority resigns and confirms no read) {
  raft_world world{1, 3, 3, small_options()};
  world.run(5);
  world.start_read(1);
  world.run(13, among({2, 3}));
  CAF_CHECK(world.replicas[1].raft->as_leader() == nullptr);
  CAF_CHECK_EQUAL(world.confirmed_reads, 0U);
}

CAF_TEST(an idle group sends nothing and needs no stored entries) {
  raft_world world{1, 3, 3, small_options()};
  world.run(5);
  world.write(1);
  world.run(30);
  size_t sent = 0;
  world.run(200, [&](const raft::message&) {
    return ++sent > 0;
  });
  CAF_CHECK_EQUAL(sent, 0U);
  for (voter_id id : {1, 2, 3})
    CAF_CHECK(world.replicas[id].cached.entries.empty());
}

CAF_TEST(a draining leader hands over without a timeout) {
  raft_world world{1, 3, 3, small_options()};
  world.run(40);
  world.act(1, std::mem_fn(&raft::node::drain));
  world.settle(among({1, 2, 3}));
  CAF_CHECK(world.leader() == 2 || world.leader() == 3);
}

CAF_TEST(a group without a majority is refounded only with consent) {
  raft_world world{1, 5, 3, small_options()};
  world.run(5);
  world.write(1);
  world.run(5);
  auto rows = world.replicas[3].cached.data;
  world.crash(1);
  world.crash(2);
  set_targets(world, {2, {4, 5, 3}, {}, 0, {}});
  world.run(100);
  CAF_CHECK_EQUAL(world.leader(), 0U);
  world.accept_loss();
  set_targets(world, {3, {4, 5, 3}, {}, 3, {3, 4, 5}});
  // Replica 5 might have a better copy.
  world.run(100, among({3, 4}));
  CAF_CHECK_EQUAL(world.leader(), 0U);
  world.run(100);
  for (voter_id id : {3, 4, 5}) {
    CAF_CHECK_EQUAL(world.group(id).era(), 3U);
    CAF_CHECK_EQUAL(world.group(id).entries.config().voters.size(), 3U);
    CAF_CHECK(world.replicas[id].cached.data == rows);
  }
}

CAF_TEST(a group that has lost every copy is refounded empty) {
  raft_world world{1, 3, 1, small_options()};
  world.run(5);
  world.write(1);
  world.run(5);
  world.crash(1);
  world.accept_loss();
  set_targets(world, {2, {2, 3}, {}, 2, {2, 3}});
  world.run(100);
  CAF_REQUIRE_NOT_EQUAL(world.leader(), 0U);
  CAF_CHECK_EQUAL(world.group(2).entries.config().voters.size(), 2U);
  CAF_CHECK(world.replicas[world.leader()].cached.data.empty());
}

CAF_TEST(a former replica does not block the refounding of an empty group) {
  raft_world world{1, 3, 1, small_options()};
  world.run(5);
  set_targets(world, {2, {2}, {}, 0, {}});
  world.run(100);
  CAF_REQUIRE(world.replicas[1].raft->as_follower().missing().has_value());
  world.crash(2);
  world.accept_loss();
  set_targets(world, {3, {3}, {}, 3, {1, 3}});
  world.run(100);
  CAF_CHECK_EQUAL(world.leader(), 3U);
}

CAF_TEST(consent does not refound a group that still has a majority) {
  raft_world world{1, 4, 3, small_options()};
  world.run(5);
  world.write(1);
  world.run(5);
  world.crash(1);
  world.act(2, [](raft::node& x) {
    x.peer_lost(1);
  });
  set_targets(world, {2, {4, 2, 3}, {}, 2, {2, 3, 4}});
  world.run(100);
  CAF_CHECK_EQUAL(world.group(4).era(), 1U);
  CAF_CHECK_EQUAL(world.replicas[4].cached.data.size(), 1U);
}

CAF_TEST(a full leader hands over and takes over again only with room) {
  auto settings = small_options();
  settings.rebalance_ticks = 10;
  raft_world world{1, 3, 3, settings};
  world.run(40);
  set_disk(world, 1, raft::disk_state::full);
  world.settle(among({1, 2, 3}));
  CAF_REQUIRE_EQUAL(world.leader(), 2U);
  world.run(100);
  CAF_REQUIRE_EQUAL(world.leader(), 2U);
  CAF_CHECK(world.serving(2)->may_grow());
  set_disk(world, 1, raft::disk_state::has_room);
  world.run(30);
  CAF_CHECK_EQUAL(world.leader(), 1U);
}

CAF_TEST(data may grow only while a responsive majority has room) {
  raft_world world{1, 3, 3, small_options()};
  world.run(40);
  auto may_grow_with = [&](voter_id id, raft::disk_state disk) {
    set_disk(world, id, disk);
    world.run(40);
    CAF_REQUIRE_EQUAL(world.leader(), 1U);
    return world.serving(1)->may_grow();
  };
  CAF_CHECK(may_grow_with(2, raft::disk_state::full));
  CAF_CHECK(!may_grow_with(3, raft::disk_state::full));
  CAF_CHECK(may_grow_with(3, raft::disk_state::has_room));
  world.crash(3);
  world.write(1);
  CAF_CHECK(!may_grow_with(2, raft::disk_state::full));
  // Waking up must not make the leader count on replica 3 again.
  CAF_CHECK(commits_a_write(world));
  CAF_CHECK(!world.serving(1)->may_grow());
}

CAF_TEST(an exhausted replica gives up its copy only to a majority with room) {
  auto settings = small_options();
  settings.rebalance_ticks = 30;
  raft_world world{1, 3, 3, settings};
  world.run(5);
  world.crash(2);
  CAF_REQUIRE(commits_a_write(world));
  set_disk(world, 3, raft::disk_state::exhausted);
  world.run(40);
  CAF_CHECK(commits_a_write(world));
  CAF_CHECK(has_copy(world, 3));
  world.start(2);
  world.act(1, std::mem_fn(&raft::node::wake));
  world.run(40);
  CAF_CHECK(!has_copy(world, 3));
  CAF_CHECK(world.replicas[3].cached.data.empty());
  CAF_CHECK(commits_a_write(world));
  set_disk(world, 3, raft::disk_state::has_room);
  world.run(40);
  CAF_CHECK(world.replicas[3].cached.data == world.replicas[1].cached.data);
}

CAF_TEST(an older release takes a full replica for a draining one) {
  auto last_byte = [](bool draining, raft::disk_state disk) {
    return encoded({1, 2, 1, raft::append_reply{1, 1, 1, draining, disk}})
      .back();
  };
  CAF_CHECK(last_byte(false, raft::disk_state::has_room) == 0);
  CAF_CHECK(last_byte(true, raft::disk_state::has_room) == 1);
  CAF_CHECK(last_byte(false, raft::disk_state::full) == 2);
}

CAF_TEST(voters without a live majority are not configured) {
  raft_world world{1, 3, 3, small_options()};
  world.run(40);
  // The sleeping leader does not notice.
  world.crash(3);
  set_targets(world, {2, {1, 3}, {}, 0, {}});
  world.run(40);
  CAF_CHECK(commits_a_write(world));
  CAF_CHECK_EQUAL(world.group(1).entries.config().epoch, 1U);
  world.start(3);
  world.run(40);
  CAF_CHECK(world.group(1).entries.config().voters
            == std::vector<voter_id>({1, 3}));
}

CAF_TEST(a dead learner does not delay the replacement of a lost voter) {
  raft_world world{1, 5, 3, small_options()};
  world.run(5);
  world.crash(3);
  world.crash(5);
  set_targets(world, {2, {1, 2, 4}, {5}, 0, {}});
  world.run(60);
  CAF_CHECK(world.group(1).entries.config().voters
            == std::vector<voter_id>({1, 2, 4}));
  // The join must still wait for its learner.
  CAF_CHECK_EQUAL(world.group(1).entries.config().epoch, 1U);
  world.start(5);
  world.run(40);
  CAF_CHECK_EQUAL(world.group(1).entries.config().epoch, 2U);
}

CAF_TEST(a snapshot ends under writes that its receiver can follow) {
  auto settings = small_options();
  settings.window_bytes = 10'000;
  raft_world world{1, 2, 1, settings};
  world.run(5);
  for (int i = 0; i < 30; ++i)
    CAF_REQUIRE(commits_a_write(world));
  set_targets(world, {2, {1}, {2}, 0, {}});
  // A round trip lasts for ten writes, and a message holds one.
  for (int i = 0; i < 100 && !has_copy(world, 2); ++i) {
    for (int n = 0; n < 5; ++n)
      world.write(1);
    world.tick(1);
    world.flush(1);
    for (const auto& x : std::exchange(world.network, {}))
      world.deliver(x);
  }
  CAF_CHECK(has_copy(world, 2));
}

CAF_TEST(a small entry does not keep its frame in memory) {
  auto shares_frame = [](size_t entry_bytes, size_t other_bytes) {
    std::string bytes;
    byte_writer out{bytes};
    raft::write_entry(out, {1, 1, nullptr, std::string(entry_bytes, 'e')});
    shared_bytes frame{bytes + std::string(other_bytes, 'r')};
    byte_reader in{frame.view()};
    raft::entry x;
    CAF_REQUIRE(raft::read_entry(in, frame, x));
    CAF_CHECK(x.effects.view() == std::string(entry_bytes, 'e'));
    return x.effects.view().data()
           == frame.view().data() + bytes.size() - entry_bytes;
  };
  CAF_CHECK(!shares_frame(100, 500'000));
  CAF_CHECK(shares_frame(500'000, 100));
}

CAF_TEST(each broken invariant is named) {
  auto violation_after = [](auto change) {
    raft::group_state group;
    group.self = 1;
    group.term = 5;
    for (uint64_t index = 1; index <= 4; ++index)
      group.entries.append({index, 5, nullptr, {}});
    group.commit = 3;
    group.applied = 2;
    voter_id vote = 1;
    auto leads = true;
    raft::invariants checks{group.term, vote};
    CAF_REQUIRE(checks.violation(group, vote, leads) == nullptr);
    change(group, vote, leads);
    const auto* result = checks.violation(group, vote, leads);
    return std::string{result != nullptr ? result : ""};
  };
  using state = raft::group_state;
  using change = void (*)(state&, voter_id&, bool&);
  const std::pair<const char*, change> cases[] = {
    {"",
     [](state& x, voter_id& vote, bool& leads) {
       ++x.term;
       vote = 2;
       leads = false;
     }},
    {"the term never falls",
     [](state& x, voter_id&, bool&) {
       --x.term;
     }},
    {"one vote per term",
     [](state&, voter_id& vote, bool&) {
       vote = 2;
     }},
    {"a leader has voted for itself",
     [](state& x, voter_id& vote, bool&) {
       ++x.term;
       vote = 0;
     }},
    {"a leader only appends",
     [](state& x, voter_id&, bool&) {
       x.entries.truncate_after(3);
     }},
    {"base <= applied <= commit <= last",
     [](state& x, voter_id&, bool&) {
       x.commit = 5;
     }},
    {"base <= applied <= commit <= last",
     [](state& x, voter_id&, bool&) {
       x.applied = 4;
     }},
    {"durable <= last",
     [](state& x, voter_id&, bool&) {
       x.durable = 5;
     }},
    {"the commit and applied indexes never fall",
     [](state& x, voter_id&, bool&) {
       x.commit = 2;
     }},
    {"a committed entry is never replaced",
     [](state& x, voter_id&, bool& leads) {
       leads = false;
       x.entries.truncate_after(2);
       x.entries.append({3, 4, nullptr, {}});
     }},
  };
  for (const auto& [name, breaks] : cases)
    CAF_CHECK_EQUAL(violation_after(breaks), name);
}

CAF_TEST(
  a leader that has forgotten its log breaks no invariant of a follower) {
  raft::stored_state stored;
  stored.missing.reset();
  stored.base.config = {1, 0, {1, 2, 3}, {}};
  raft::node follower{2, {}, stored, {}, 1};
  auto append = [&](std::vector<uint64_t> terms, uint64_t commit) {
    raft::append_request x;
    x.era = 1;
    x.commit = commit;
    for (auto term : terms)
      x.entries.push_back({x.entries.size() + 1, term, nullptr, {}});
    follower.receive({1, 2, 3, std::move(x)});
    follower.take_output(true);
  };
  append({1, 1, 1, 1}, 1);
  append({2, 2}, 4);
  CAF_CHECK_EQUAL(follower.group().entries.term_at(1), 1U);
  CAF_CHECK_EQUAL(follower.group().commit, 2U);
}

CAF_TEST(a leader hands over to a better rank while the preferred one is down) {
  for (uint8_t rank : {0, 1}) {
    raft_world world{1, 3, 3, {}};
    world.run(5);
    CAF_REQUIRE_EQUAL(world.leader(), 1U);
    world.crash(3);
    raft::target wanted{2, {3, 2, 1}, {}, 0, {}, {0, 0, rank}};
    world.set_target(1, wanted);
    world.set_target(2, wanted);
    world.run(100);
    CAF_CHECK_EQUAL(world.leader(), rank == 0 ? 1U : 2U);
  }
}

CAF_TEST(
  a preferred replica that lags by more than a timeout gets no handover) {
  raft_world world{1, 3, 3, {}};
  world.run(5);
  std::deque<std::vector<raft::message>> delayed;
  for (int tick = 0; tick < 200; ++tick) {
    if (tick == 50)
      set_targets(world, {2, {2, 1, 3}, {}, 0, {}});
    CAF_REQUIRE(world.write(1) != 0);
    delayed.emplace_back();
    for (voter_id id : {1, 2, 3}) {
      world.tick(id);
      world.flush(id);
    }
    for (const auto& x : std::exchange(world.network, {}))
      if (x.to == 2)
        delayed.back().push_back(x);
      else
        world.deliver(x);
    // The delay grows slowly, so that replica 2 is never silent.
    if (delayed.size() < 20 && tick % 2 == 0)
      continue;
    for (const auto& x : delayed.front())
      world.deliver(x);
    delayed.pop_front();
  }
  world.run(100);
  CAF_CHECK_EQUAL(world.leader(), 2U);
}

CAF_TEST(read rounds overlap only if a replica is distant) {
  for (uint32_t round_trip_ms : {0, 80}) {
    raft_world world{1, 3, 3, {}};
    world.run(5);
    world.act(1, [&](raft::node& x) {
      x.tick(round_trip_ms);
    });
    world.network.clear();
    for (int i = 0; i < 3; ++i)
      world.start_read(1);
    CAF_CHECK_EQUAL(world.network.size(), round_trip_ms == 0 ? 2U : 6U);
  }
}

CAF_TEST(a witness replaces the round only in a quorum of the same term) {
  raft_world world{1, 4, 3, {}};
  world.run(5);
  auto read = world.send_read(2, 1);
  CAF_CHECK(!needs_round(world, read));
  CAF_CHECK_EQUAL(world.confirmed_reads, 1U);
  CAF_CHECK(world.network.empty());
  --read.witness.term;
  CAF_CHECK(needs_round(world, read));
  CAF_CHECK_EQUAL(world.send_read(2, 3).witness.voter, 0U);
  set_targets(world, {2, {1, 2, 3}, {4}, 0, {}});
  world.run(10);
  CAF_REQUIRE_EQUAL(world.send_read(4, 1).witness.voter, 4U);
  CAF_CHECK(needs_round(world, world.send_read(4, 1)));
  world.set_target(1, {3, {1, 2, 4}, {}, 0, {}});
  CAF_REQUIRE(world.group(1).entries.config().is_joint());
  for (voter_id id : {2, 3, 4})
    CAF_CHECK_EQUAL(needs_round(world, world.send_read(id, 1)), id != 2);
  auto five = chosen_majority(5);
  CAF_CHECK(needs_round(five, five.send_read(2, 1)));
}

CAF_TEST(a follower that has voted again is no witness for its old leader) {
  raft_world world{1, 3, 3, {}};
  world.run(5);
  CAF_REQUIRE(elect(world, 3, votes_among({2, 3})));
  CAF_REQUIRE(world.serving(1) != nullptr);
  CAF_CHECK(needs_round(world, world.send_read(2, 1)));
}

CAF_TEST(a round goes to a bare majority and then to all) {
  auto world = chosen_majority();
  world.start_read(1);
  CAF_CHECK(exchange(world) == std::set<voter_id>({1, 2}));
  CAF_CHECK_EQUAL(world.confirmed_reads, 2U);
  world.hurry(1);
  CAF_CHECK(world.network.empty());
  // The second read waits for the round of the first.
  world.start_read(1);
  world.start_read(1);
  exchange(world, 2);
  CAF_CHECK_EQUAL(world.confirmed_reads, 2U);
  world.hurry(1);
  exchange(world, 2);
  CAF_CHECK_EQUAL(world.confirmed_reads, 4U);
  auto five = chosen_majority(5);
  five.start_read(1);
  CAF_CHECK(exchange(five) == std::set<voter_id>({1, 2, 3}));
}

CAF_TEST(a follower outside the majority gets its entries in batches) {
  auto world = chosen_majority();
  for (int i = 0; i < 3; ++i) {
    auto index = world.write(1);
    CAF_CHECK(exchange(world) == std::set<voter_id>({1, 2}));
    CAF_CHECK_EQUAL(world.committed(), index);
  }
  world.hurry(1);
  CAF_CHECK_EQUAL(world.network.size(), 1U);
  exchange(world);
  CAF_CHECK_EQUAL(world.group(3).applied, world.committed());
  world.act(1, [](raft::node& x) {
    x.as_leader()->propose(std::string(x.group().settings.gathered_bytes, 'a'));
  });
  CAF_CHECK_EQUAL(world.network.size(), 2U);
}

CAF_TEST(a failed follower of the majority delays two writes by one wait each) {
  auto world = chosen_majority();
  auto waits = [&] {
    auto index = world.write(1);
    exchange(world, 2);
    auto result = world.committed() < index;
    world.hurry(1);
    exchange(world, 2);
    CAF_CHECK_EQUAL(world.committed(), index);
    return result;
  };
  CAF_CHECK(waits() && waits() && !waits());
  world.run(2, among({1, 3}));
  CAF_CHECK(!waits() && !waits());
  world.write(1);
  CAF_CHECK(exchange(world) == std::set<voter_id>({1, 3}));
}

CAF_TEST(no entry is deferred with stale reads or a distant member) {
  auto stale = chosen_majority();
  auto wanted = stale.replicas[1].wanted;
  wanted.announces_commits = true;
  stale.set_target(1, wanted);
  stale.write(1);
  CAF_CHECK_EQUAL(stale.network.size(), 2U);
  raft_world distant{1, 3, 3, {}};
  distant.run(5);
  distant.act(1, [](raft::node& x) {
    x.tick(raft::distant_round_trip_ms);
  });
  for (int i = 0; i < 3; ++i) {
    distant.write(1);
    CAF_CHECK_EQUAL(exchange(distant).size(), 3U);
  }
}

CAF_TEST(entries that have missed a sync are sent at once and stored later) {
  auto world = chosen_majority();
  world.postpones = true;
  const auto& stored = world.replicas[1].cached.entries;
  auto first = world.write(1);
  CAF_CHECK(world.replicas[1].raft->awaits_flush());
  world.write(1);
  CAF_CHECK_EQUAL(world.network.size(), 2U);
  CAF_CHECK_EQUAL(stored.rbegin()->first, first);
  world.flush(1);
  CAF_CHECK_EQUAL(stored.rbegin()->first, first + 1);
  // The followers commit without the leader's disk.
  auto last = world.write(1);
  world.hurry(1);
  for (int i = 0; i < 3; ++i) {
    for (const auto& x : std::exchange(world.network, {}))
      world.deliver(x);
    world.flush(2);
    world.flush(3);
  }
  CAF_CHECK_EQUAL(world.committed(), last);
  CAF_CHECK_EQUAL(stored.rbegin()->first, last);
  CAF_CHECK(!world.replicas[1].raft->awaits_flush());
}

} // namespace raft_test
