#include "covey/tests/simulation/faults/draws.hpp"

#include <array>

namespace covey::simulation {

namespace {

using std::chrono::milliseconds;

/// One in so many.
constexpr uint64_t purging_seeds = 25;
constexpr uint64_t joining_seeds = 20;
constexpr uint64_t wrong_clock_seeds = 7;
constexpr uint64_t replication_seeds = 40;
constexpr uint64_t updating_seeds = 8;
constexpr uint64_t sorted_run_seeds = 3;
/// Between data centres, one way.
constexpr std::array<int, 4> distances_ms{0, 20, 0, 75};
/// Of those.
constexpr uint64_t replacing_seeds = 5;

} // namespace

bool breaks_moves(planted_bug x) {
  return x >= planted_bug::read_ahead && x <= planted_bug::forget_votes;
}

bool breaks_refills(planted_bug x) {
  return x == planted_bug::copy_from_one || x == planted_bug::keep_identity;
}

bool breaks_identities(planted_bug x) {
  return x == planted_bug::trust_old_copy || x == planted_bug::forget_origin;
}

bool breaks_data_centres(planted_bug x) {
  return x >= planted_bug::local_elsewhere && x <= planted_bug::lose_relay;
}

bool has_roles(const layout& shape) {
  return shape.epoch->members.size() == 5 && shape.homes.size() == 3;
}

bool has_sorted_runs(const scenario_options& options) {
  return !options.clement && options.seed % sorted_run_seeds == 0;
}

cluster_options draw_cluster(sim_net& net, const scenario_options& options) {
  cluster_options result;
  result.planted = options.planted;
  result.shards = 1 + net.random()() % 2;
  if (options.linearizable && options.seed % 2 == 0)
    result.piece_bytes = tiny_piece_bytes;
  result.max_workers = options.seed / 2 % 3 == 0 ? 1 : 3;
  result.shape = options.clement ? make_layout(5, false, false)
                                 : draw_layout(net.random());
  auto must_move = options.moves || breaks_moves(options.planted);
  auto must_replace
    = options.replacements || options.planted == planted_bug::reuse_at_once;
  if ((must_move && result.shape.epoch->members.size() == 3)
      || ((must_replace || breaks_moves(options.planted)
           || breaks_refills(options.planted))
          && !has_roles(result.shape)))
    result.shape = make_layout(5, false, false);
  if ((options.replications && result.shape.epoch->members.size() == 3)
      || breaks_data_centres(options.planted))
    result.shape = make_layout(6, false, true);
  if (options.planted == planted_bug::trust_old_copy)
    result.shape = make_layout(3, false, false);
  // Now and then a slow disk, and clocks that nobody looks after.
  auto slow = options.planted == planted_bug::read_unflushed;
  result.flush_time = milliseconds(net.chance(20) || slow ? 100 : 12);
  result.skew_us = net.chance(20) ? 500'000 : 50'000;
  // Needs no random number that others draw.
  result.wrong_clocks = !options.clement
                        && (options.planted == planted_bug::believe_clock
                            || options.seed % wrong_clock_seeds == 2);
  result.sorted_runs = has_sorted_runs(options);
  result.exchanges = net.chance(30);
  // One way. Needs no random number that others draw.
  result.distance = milliseconds(distances_ms[options.seed % 4]);
  // Takes long: a few seeds do it for all.
  auto must_purge = options.purge
                    || options.planted == planted_bug::purge_by_time
                    || options.planted == planted_bug::purge_despite_hints;
  result.purges
    = !options.clement && (must_purge || options.seed % purging_seeds == 0);
  result.exchanges
    = result.exchanges || result.purges || breaks_identities(options.planted);
  // Three nodes hold everything whatever they weigh.
  auto spare = result.shape.epoch->members.size() > 3;
  result.moves = !options.clement && spare && (must_move || net.chance(40));
  // Takes as long, and needs no random number that others draw.
  auto must_lose = must_replace || breaks_refills(options.planted);
  result.joins = !options.clement && !result.purges && !must_lose
                 && !breaks_moves(options.planted)
                 && (options.joins || options.seed % joining_seeds == 1);
  // Disks are lost in every other one.
  auto even = (options.seed + options.seed / joining_seeds) % 2 == 0;
  result.losses = must_lose || (result.joins && even);
  result.moves = result.moves && !must_lose;
  auto joining = options.seed / joining_seeds;
  result.reuses = must_replace || (result.joins && joining / 2 % 2 == 0);
  result.replicates
    = !options.clement && spare && !result.joins && !result.losses
      && !breaks_moves(options.planted)
      && (options.replications || options.seed % replication_seeds == 5);
  result.replaces
    = must_replace
      || (result.losses && result.reuses && has_roles(result.shape)
          && joining % replacing_seeds == 0);
  return result;
}

bool puts_far(const scenario_options& options, const cluster_options& shape) {
  auto has_far
    = !shape.shape.epoch->keyspaces.front().replication.per_data_centre.empty();
  // Needs no random number that others draw.
  return has_far && !shape.joins && !shape.losses && !shape.replicates
         && !shape.purges
         && (breaks_data_centres(options.planted) || options.seed % 2 == 0);
}

workload draw_workload(sim_net& net, const scenario_options& options) {
  workload result;
  if (options.clement) {
    result.think = milliseconds(40);
    return result;
  }
  result.think = milliseconds(net.chance(60) ? 8 : 100);
  result.other_levels_percent = net.chance(50) ? 0 : 40;
  result.ttl_percent = net.chance(50) ? 0 : 10;
  // Needs no random number that others draw.
  if (options.updates || options.seed % updating_seeds == 6)
    result.update_percent = 30;
  if (options.planted == planted_bug::local_elsewhere)
    result.other_levels_percent = 100;
  return result;
}

} // namespace covey::simulation
