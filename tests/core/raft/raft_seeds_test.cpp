// Raft under random faults. COVEY_SEED runs one seed; COVEY_SEEDS sets how
// many.

#define CAF_SUITE core.raft_seeds

#include "covey/tests/core/raft/raft_world.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdlib>

namespace raft_seeds_test {

using namespace covey::core;
using covey::core::test::raft_world;
using raft::planted_bug;
using raft::voter_id;

namespace {

/// The other planted bugs have known seeds, which these choices would change.
bool takes_shortcuts(planted_bug bug) {
  return bug == planted_bug::none || bug == planted_bug::reuse_stale_term;
}

/// Small limits make trimming, snapshots and elections frequent.
raft::options options_for(uint64_t seed, planted_bug bug) {
  raft::options result;
  result.heartbeat_ticks = 1;
  result.election_ticks = 4;
  result.rebalance_ticks = 10;
  result.message_bytes = seed % 2 == 0 ? 1 : 1000;
  result.window_bytes = seed % 3 == 0 ? 1 : 2000;
  result.retained_bytes = seed % 4 == 0 ? 100'000 : 600;
  result.gathered_bytes = takes_shortcuts(bug) ? seed % 13 * 200 : 0;
  result.planted = bug;
  return result;
}

class scenario {
public:
  scenario(uint64_t seed, planted_bug bug)
    : count_(3 + seed % 4), reconfigures_(seed % 5 != 0),
      fills_disks_(bug == planted_bug::none && seed % 11 < 5),
      takes_shortcuts_(takes_shortcuts(bug)),
      world_(seed, count_, seed % 7 == 0 ? 1 : 3, options_for(seed, bug)),
      targets_{world_.replicas[1].wanted}, side_(count_ + 1) {
    world_.postpones = seed % 17 < 12;
    world_.writes_pieces = bug == planted_bug::apply_abandoned_pieces
                           || (bug == planted_bug::none && seed % 19 < 8);
  }

  void run() {
    for (int step = 0; step < 4000; ++step) {
      if (chance(15))
        inject_fault();
      else
        work();
      if (takes_shortcuts_)
        take_shortcut();
    }
    heal();
    expect_progress();
    // The group is asleep now, and must notice the loss of its leader.
    if (targets_.back().voters.size() >= 3) {
      crash(world_.leader());
      expect_write();
    }
  }
  const raft_world& world() const {
    return world_;
  }

private:
  bool chance(uint64_t permille) {
    return world_.random() % 1000 < permille;
  }
  voter_id any() {
    return 1 + world_.random() % count_;
  }
  void tell_lost(voter_id id) {
    for (voter_id other = 1; other <= count_; ++other)
      world_.act(other, [&](raft::node& x) {
        x.peer_lost(id);
      });
  }
  void crash(voter_id id) {
    world_.crash(id);
    tell_lost(id);
  }

  void deliver_one() {
    auto& all = world_.network;
    auto reorders = chance(100);
    auto i = all.begin()
             + static_cast<long>(reorders ? world_.random() % all.size() : 0);
    auto x = std::move(*i);
    all.erase(i);
    if (chance(30))
      late_.push_back(x);
    if (side_[x.from] == side_[x.to] && !chance(40))
      world_.deliver(x);
  }

  void work() {
    auto draw = world_.random() % 100;
    if (draw < 50) {
      for (int i = 0; i < 2 && !world_.network.empty(); ++i)
        deliver_one();
    } else if (draw < 68) {
      world_.flush(any());
    } else if (draw < 84) {
      world_.tick(any());
    } else if (draw < 90) {
      world_.write(any());
    } else if (draw < 96) {
      world_.start_read(any());
    } else if (draw < 97 && !late_.empty()) {
      world_.deliver(late_[world_.random() % late_.size()]);
    } else if (auto id = any(); !world_.replicas[id].raft) {
      world_.start(id);
    } else if (world_.replicas[id].wanted.epoch < targets_.size()) {
      world_.set_target(id, targets_[world_.replicas[id].wanted.epoch]);
    }
  }

  /// Reads with a witness may arrive late, and more than once.
  void take_shortcut() {
    auto draw = world_.random() % 100;
    auto id = any();
    if (draw < 10) {
      world_.hurry(id);
    } else if (draw < 14) {
      reads_.push_back(world_.send_read(id, any()));
    } else if (draw < 20 && !reads_.empty()) {
      world_.deliver_read(
        chance(700) ? reads_.back() : reads_[world_.random() % reads_.size()]);
    }
  }

  void set_disk(voter_id id, raft::disk_state disk) {
    world_.act(id, [disk](raft::node& x) {
      x.set_disk(disk);
    });
  }

  void inject_fault() {
    if (fills_disks_ && chance(300)) {
      auto id = any();
      return set_disk(id, static_cast<raft::disk_state>(world_.random() % 3));
    }
    auto draw = world_.random() % 100;
    auto id = chance(500) && world_.leader() != 0 ? world_.leader() : any();
    if (draw < 35) {
      crash(id);
      if (chance(700))
        world_.start(id);
    } else if (draw < 45) {
      for (auto&& side : side_)
        side = chance(500);
    } else if (draw < 60) {
      side_.assign(side_.size(), false);
      side_[id] = true;
      tell_lost(id);
    } else if (draw < 80) {
      side_.assign(side_.size(), false);
    } else if (draw < 90) {
      tell_lost(id);
    } else if (reconfigures_) {
      add_target();
    }
  }

  void add_target() {
    raft::target next;
    next.epoch = targets_.size() + 1;
    for (auto n = 1 + world_.random() % 5; n > 0; --n)
      if (auto id = any(); !next.includes(id))
        next.voters.push_back(id);
    if (auto id = any(); chance(300) && !next.includes(id))
      next.learners.push_back(id);
    targets_.push_back(std::move(next));
  }

  void heal() {
    for (voter_id id = 1; id <= count_; ++id) {
      if (!world_.replicas[id].raft)
        world_.start(id);
      world_.set_target(id, targets_.back());
      set_disk(id, raft::disk_state::has_room);
    }
    for (voter_id id = 1; id <= count_; ++id)
      tell_lost(id);
  }

  bool has_lagging_replica() {
    for (voter_id id = 1; id <= count_; ++id)
      if (targets_.back().includes(id)
          && world_.replicas[id].cached.state.applied < world_.committed())
        return true;
    return false;
  }

  void expect_write() {
    world_.run(fills_disks_ ? 240 : 120);
    // A replica that was exhausted rests before its next snapshot, for twice as
    // long each time.
    for (int i = 0; fills_disks_ && i < 100 && has_lagging_replica(); ++i)
      world_.run(120);
    auto leader = world_.leader();
    raft_world::require(leader != 0, "no leader after the faults ended");
    auto index = world_.write(leader);
    world_.run(20);
    raft_world::require(world_.committed() >= index, "a write does not commit");
  }

  void expect_progress() {
    expect_write();
    const auto& wanted = targets_.back();
    raft_world::require(world_.leader() == wanted.voters.front(),
                        "the preferred replica does not lead");
    for (voter_id id = 1; id <= count_; ++id) {
      const auto& x = world_.replicas[id];
      const auto& config = world_.group(id).entries.config();
      raft_world::require(x.raft->is_asleep(), "an idle replica stays awake");
      if (wanted.includes(id))
        raft_world::require(config.epoch == wanted.epoch && !config.is_joint()
                              && x.cached.state.applied == world_.committed(),
                            "a replica does not catch up");
      else
        raft_world::require(x.cached.data.empty(), "a former replica has rows");
    }
  }

  size_t count_;
  bool reconfigures_;
  bool fills_disks_;
  bool takes_shortcuts_;
  raft_world world_;
  std::vector<raft::target> targets_;
  /// The side of the network partition that each replica is on.
  std::vector<bool> side_;
  std::vector<raft::message> late_;
  std::vector<raft_world::sent_read> reads_;
};

uint64_t from_environment(const char* name, uint64_t otherwise) {
  const auto* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

bool is_found(planted_bug bug, uint64_t first_seed = 1) {
  for (auto seed = first_seed; seed < first_seed + 50'000; ++seed) {
    try {
      scenario{seed, bug}.run();
    } catch (const test::violation& x) {
      CAF_MESSAGE("seed " << seed << ": " << x.what());
      return true;
    }
  }
  return false;
}

} // namespace

CAF_TEST(committed entries survive and the group converges) {
  auto first = from_environment("COVEY_SEED", 0);
  auto count = from_environment("COVEY_SEEDS", covey::test::long_cases(1500));
  size_t committed = 0;
  size_t reads = 0;
  size_t witnessed = 0;
  size_t snapshots = 0;
  for (auto seed = std::max<uint64_t>(first, 1);
       seed <= (first != 0 ? first : count); ++seed) {
    scenario x{seed, planted_bug::none};
    try {
      x.run();
    } catch (const test::violation& problem) {
      CAF_ERROR("seed " << seed << ": " << problem.what());
    }
    committed += x.world().committed();
    reads += x.world().confirmed_reads;
    witnessed += x.world().reads_without_round;
    snapshots += x.world().snapshots;
  }
  CAF_MESSAGE(committed << " entries, " << reads << " reads, " << snapshots
                        << " snapshots");
  CAF_CHECK(first != 0
            || (committed > 20 * count && reads > 5 * count && witnessed > count
                && snapshots > count));
}

COVEY_FULL_RUN_TEST(the seeds find planted bugs) {
  CAF_CHECK(is_found(planted_bug::forget_vote));
  CAF_CHECK(is_found(planted_bug::ack_before_flush));
  CAF_CHECK(is_found(planted_bug::skip_joint));
  CAF_CHECK(is_found(planted_bug::stale_target));
  CAF_CHECK(is_found(planted_bug::read_without_quorum));
  CAF_CHECK(is_found(planted_bug::reuse_read_round));
  CAF_CHECK(is_found(planted_bug::reuse_stale_term));
  CAF_CHECK(is_found(planted_bug::serve_before_noop));
  CAF_CHECK(is_found(planted_bug::pages_without_entries));
  CAF_CHECK(is_found(planted_bug::learner_never_votes));
  CAF_CHECK(is_found(planted_bug::never_wake));
  CAF_CHECK(is_found(planted_bug::apply_without_index));
  CAF_CHECK(is_found(planted_bug::only_voters_campaign));
  // Few seeds find it, so the search starts at such a seed.
  CAF_CHECK(is_found(planted_bug::late_snapshot, 7364));
}

CAF_TEST(the seeds find abandoned pieces that are applied) {
  CAF_CHECK(is_found(planted_bug::apply_abandoned_pieces));
}

} // namespace raft_seeds_test
