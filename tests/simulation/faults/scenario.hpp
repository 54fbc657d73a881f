// One seeded run: a cluster, its clients, and what goes wrong.

#pragma once

#include "covey/actors/node/planted_bug.hpp"
#include "covey/tests/simulation/checks/coverage.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace covey::simulation {

struct scenario_options {
  uint64_t seed = 1;
  /// What is deleted leaves the disks; otherwise only in a few seeds.
  bool purge = false;
  /// Slots move in every seed.
  bool moves = false;
  /// Keyspaces get other replications in every seed.
  bool replications = false;
  /// Members come and go, and disks are lost, in every seed.
  bool joins = false;
  /// All members are replaced several times over in every seed.
  bool replacements = false;
  /// Clients have values replaced that they are told, in every seed.
  bool updates = false;
  /// Runs the read-modify-write scenario instead of the general one.
  bool rounds = false;
  /// Runs the scenario of merge_scenario.hpp instead of the general one.
  bool mergeable = false;
  /// Runs the scenario of mixed_scenario.hpp instead of the general one.
  bool mixed = false;
  /// The same, with mechanisms instead of the episodes.
  bool mechanisms = false;
  /// Runs the scenario of sick_scenario.hpp instead of the general one.
  bool sick = false;
  /// Runs the scenario of absent_carrier.hpp instead of the general one.
  bool absent_carrier = false;
  /// Transactions run in a linearizable keyspace, beside the other clients.
  bool linearizable = false;
  planted_bug planted = planted_bug::none;
  bool trace = false;
  uint32_t clients = 4;
  /// Virtual time under load and faults.
  std::chrono::milliseconds duration{4'000};
  /// No faults, five nodes: to measure the simulation itself.
  bool clement = false;
};

struct scenario_result {
  /// What must not be; empty if all is well.
  std::vector<std::string> violations;
  uint64_t digest = 0;
  uint64_t steps = 0;
  uint64_t virtual_us = 0;
  uint64_t puts = 0;
  uint64_t acknowledged = 0;
  uint64_t gets = 0;
  uint64_t crashes = 0;
  uint64_t restarts = 0;
  /// Requests planned anew since an epoch came.
  uint64_t replanned = 0;
  /// Only the mixed scenario fills this in.
  coverage covered;
};

/// Equal options give equal results, digest included.
scenario_result run_scenario(const scenario_options& options);

} // namespace covey::simulation
