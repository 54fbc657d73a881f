// The planner with random disks, racks and sizes of partitions.

#define CAF_SUITE core.room_seeds

#include "covey/tests/core/cluster/changes/disk_cluster.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <random>

namespace room_seeds_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

using replica_sets = std::set<std::set<member_index>>;

replica_sets sets_of(const ring& homes) {
  replica_sets result;
  for (uint16_t slot = 0; slot < slot_count; ++slot) {
    auto list = homes.at(slot);
    result.emplace(list.first, list.first + list.homes);
  }
  return result;
}

/// The lowest peak of all placements, by an exhaustive search.
class best_placement {
public:
  explicit best_placement(const disk_cluster& x)
    : sizes_(x.partition_bytes), capacities_(x.capacities),
      held_(x.capacities.size()), sets_(sets_of(x.ks().homes())) {
    std::sort(sizes_.rbegin(), sizes_.rend());
    place(0, 0);
  }

  double peak = HUGE_VAL;

private:
  // NOLINTNEXTLINE(misc-no-recursion): once for each partition
  void place(size_t index, double so_far) {
    if (index == sizes_.size()) {
      peak = so_far;
      return;
    }
    std::multimap<double, const std::set<member_index>*> choices;
    for (const auto& members : sets_) {
      auto highest = so_far;
      for (auto m : members)
        highest
          = std::max(highest, static_cast<double>(held_[m] + sizes_[index])
                                / static_cast<double>(capacities_[m]));
      choices.emplace(highest, &members);
    }
    for (const auto& [highest, members] : choices) {
      // One per cent is close enough, and keeps the search short.
      if (highest > 0.99 * peak)
        return;
      for (auto m : *members)
        held_[m] += sizes_[index];
      place(index + 1, highest);
      for (auto m : *members)
        held_[m] -= sizes_[index];
    }
  }

  std::vector<uint64_t> sizes_;
  std::vector<uint64_t> capacities_;
  std::vector<uint64_t> held_;
  replica_sets sets_;
};

class random_clusters {
public:
  explicit random_clusters(uint64_t seed)
    : random_(seed), racks_(1 + random_() % 4) {}

  /// Disks differ by up to eight times.
  machine next_machine() {
    auto size
      = 10'000 * std::exp2(std::uniform_real_distribution{0., 3.}(random_));
    return {static_cast<uint64_t>(size),
            "r" + std::to_string(machines_++ % racks_)};
  }

  /// Without data.
  disk_cluster next_cluster(size_t members, uint32_t partitions) {
    std::vector<machine> all;
    all.reserve(members);
    for (size_t i = 0; i < members; ++i)
      all.push_back(next_machine());
    return {all, partitions, random_() % 4 == 0 ? "2" : "3"};
  }

  /// Sizes with which the best placement has a peak between 0.44 and 0.7.
  /// Below a fill of one half, the planner makes only single moves.
  std::vector<uint64_t> next_sizes(disk_cluster x) {
    std::lognormal_distribution<double> size{0, 1};
    for (auto& bytes : x.partition_bytes)
      bytes = static_cast<uint64_t>(1000 * mb * size(random_));
    auto scale = std::uniform_real_distribution{0.44, 0.7}(random_)
                 / best_placement{x}.peak;
    for (auto& bytes : x.partition_bytes)
      bytes = static_cast<uint64_t>(scale * static_cast<double>(bytes));
    return x.partition_bytes;
  }

  uint64_t below(uint64_t limit) {
    return random_() % limit;
  }

private:
  std::mt19937_64 random_;
  uint64_t racks_;
  uint64_t machines_ = 0;
};

/// Whether the others have room for the replicas of `who`, if no other replica
/// moves. `sets` are the valid sets of replicas without it.
// NOLINTNEXTLINE(misc-no-recursion): once for each partition
bool has_simple_placement(const disk_cluster& x, member_index who,
                          const replica_sets& sets,
                          const std::vector<double>& copies, uint32_t id = 0) {
  if (id == x.partition_bytes.size())
    return true;
  std::set<member_index> others{x.voters(id).begin(), x.voters(id).end()};
  if (others.erase(who) == 0)
    return has_simple_placement(x, who, sets, copies, id + 1);
  for (member_index m = 0; m < copies.size(); ++m) {
    auto members = others;
    members.insert(m);
    auto more = copies;
    more[m] += static_cast<double>(x.partition_bytes[id]);
    if (room_for_copy(more[m]) <= static_cast<double>(x.space().disks[m].room)
        && sets.count(members) != 0
        && has_simple_placement(x, who, sets, more, id + 1))
      return true;
  }
  return false;
}

/// The data grows in steps, and the balancer runs after each.
void grow(disk_cluster& x, const std::vector<uint64_t>& sizes,
          uint64_t slot_bytes = 0) {
  constexpr uint64_t steps = 12;
  for (uint64_t step = 1; step <= steps; ++step) {
    for (size_t i = 0; i < sizes.size(); ++i)
      x.partition_bytes[i] = sizes[i] * step / steps;
    x.slot_bytes = slot_bytes * step / steps;
    CAF_REQUIRE_LESS(x.peak(), 1.0);
    x.balance();
  }
}

} // namespace

CAF_TEST(growing partitions never fill a disk and end near the best placement) {
  double worst = 0;
  for (uint64_t seed = 0; seed < covey::test::random_cases(40); ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_clusters random{seed};
    auto x = random.next_cluster(4 + random.below(3), 1U << random.below(4));
    grow(x, random.next_sizes(x));
    auto ratio = x.peak() / best_placement{x}.peak;
    worst = std::max(worst, ratio);
    CAF_CHECK_LESS_OR_EQUAL(ratio, 1.15);
    CAF_CHECK_EQUAL(x.balance(), 0U);
  }
  CAF_MESSAGE("the fullest disk against the best placement: at most " << worst);
}

// A single join can be followed by a swap of large partitions, so only the sum
// of many is limited.
COVEY_FULL_RUN_TEST(joins copy little more than the new nodes end with) {
  uint64_t copied = 0;
  uint64_t kept = 0;
  for (uint64_t seed = 0; seed < covey::test::random_cases(20); ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_clusters random{seed};
    auto x = random.next_cluster(4 + random.below(3), 1U << random.below(4));
    grow(x, random.next_sizes(x));
    auto before = x.peak();
    std::fill(x.copied.begin(), x.copied.end(), 0);
    CAF_REQUIRE_EQUAL(x.try_join(random.next_machine()), "");
    x.balance();
    CAF_CHECK_LESS_OR_EQUAL(x.peak(), before * 1.001);
    copied += std::accumulate(x.copied.begin(), x.copied.end(), uint64_t{0});
    kept += x.held(static_cast<member_index>(x.view().members() - 1));
  }
  auto ratio = static_cast<double>(copied) / static_cast<double>(kept);
  CAF_MESSAGE("copied bytes against those of the new nodes: " << ratio);
  CAF_CHECK_LESS_OR_EQUAL(ratio, 1.2);
}

CAF_TEST(a member can leave if the others have room for its partitions) {
  size_t refused = 0;
  size_t accepted = 0;
  for (uint64_t seed = 0; seed < covey::test::random_cases(20); ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_clusters random{seed};
    auto x = random.next_cluster(5 + random.below(2), 2U << random.below(3));
    grow(x, random.next_sizes(x));
    auto who = static_cast<member_index>(random.below(x.view().members()));
    auto members = x.now().members;
    members[who].state = member_state::removed;
    auto sets = sets_of(ring{members, x.ks().replication});
    auto fits
      = has_simple_placement(x, who, sets, std::vector<double>(members.size()));
    auto error = x.try_change(leave_member{members[who].id});
    ++(error.empty() ? accepted : refused);
    CAF_CHECK(error.empty() || !fits);
    CAF_CHECK(error.empty() || error.find(" MB above") != std::string::npos);
    x.balance();
  }
  CAF_MESSAGE(accepted << " members left, and " << refused << " could not");
  CAF_CHECK(accepted > 0 && refused > 0);
}

CAF_TEST(slots and partitions share unequal disks without filling one) {
  for (uint64_t seed = 0; seed < covey::test::random_cases(6); ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_clusters random{seed};
    auto x = random.next_cluster(6 + random.below(4), 8);
    // Many small partitions can be placed about as well as slots.
    auto even = x;
    even.partition_bytes.assign(6, 1000 * mb);
    auto total
      = static_cast<uint64_t>(0.6 * 6000 * mb / best_placement{even}.peak);
    auto in_slots = total * (1 + random.below(4)) / 4;
    grow(x, std::vector<uint64_t>(8, (total - in_slots) / 8), in_slots);
    CAF_CHECK_LESS(x.peak(), critical_fill);
    CAF_CHECK_EQUAL(x.balance(), 0U);
  }
}

} // namespace room_seeds_test
