#include "covey/tests/simulation/faults/block_damage.hpp"

namespace covey::simulation {

namespace {

constexpr size_t max_rows_in_block = 40;

} // namespace

block_damage::block_damage(sim_net& net, sim_cluster& cluster,
                           const feature_set& drawn)
  : net_(net), cluster_(cluster), scrubs_(drawn.count(feature::repair) > 0) {}

void block_damage::begin_period() {
  percent_per_step_ = static_cast<uint32_t>(2 + net_.random()() % 8);
  victim_ = static_cast<host>(net_.random()() % cluster_.size());
  second_victim_ = cluster_.options().losses
                     ? victim_
                     : static_cast<host>(net_.random()() % cluster_.size());
}

void block_damage::act() {
  const auto& options = cluster_.options();
  auto n = net_.chance(50) ? victim_ : second_victim_;
  if (!options.has_bad_blocks || !cluster_.is_up(n))
    return;
  if (scrubs_ && net_.chance(30))
    cluster_.engine(n).scrub();
  if (!net_.chance(percent_per_step_))
    return;
  auto table
    = n == victim_ && !options.losses && net_.chance(30)
        ? static_cast<storage::table_id>(net_.random()() % options.shards)
        : storage::partition_rows_table;
  net_.note("node " + std::to_string(n) + " gets a bad block in table "
            + std::to_string(table));
  auto first = net_.random()();
  cluster_.engine(n).damage_rows(table, first,
                                 1 + net_.random()() % max_rows_in_block);
}

bool block_damage::is_in_effect() {
  return !cluster_.disk(victim_).damage.empty()
         || !cluster_.disk(second_victim_).damage.empty();
}

} // namespace covey::simulation
