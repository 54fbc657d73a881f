// covey_simulate: runs seeded simulations of a whole cluster.

#include "covey/tests/simulation/faults/campaign.hpp"

#include <CLI/CLI.hpp>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <thread>

using namespace covey;
using namespace covey::simulation;

namespace {

/// Of each, so that one bug in all seeds does not fill the screen.
constexpr size_t lines_per_seed = 10;
constexpr size_t seeds_shown = 20;

const std::map<std::string, planted_bug> bugs{
  {"none", planted_bug::none},
  {"ack-before-flush", planted_bug::ack_before_flush},
  {"send-before-commit", planted_bug::send_before_commit},
  {"lease-counters", planted_bug::lease_counters},
  {"reuse-incarnation", planted_bug::reuse_incarnation},
  {"forget-requests", planted_bug::forget_requests},
  {"ignore-deadline", planted_bug::ignore_deadline},
  {"error-is-absence", planted_bug::error_is_absence},
  {"read-unflushed", planted_bug::read_unflushed},
  {"join-sent-read", planted_bug::join_sent_read},
  {"older-sibling", planted_bug::older_sibling},
  {"drop-hint", planted_bug::drop_hint},
  {"purge-by-time", planted_bug::purge_by_time},
  {"purge-despite-hints", planted_bug::purge_despite_hints},
  {"purge-despite-fallback", planted_bug::purge_despite_fallback},
  {"purge-despite-former", planted_bug::purge_despite_former},
  {"read-ahead", planted_bug::read_ahead},
  {"write-one-set", planted_bug::write_one_set},
  {"copy-from-any", planted_bug::copy_from_any},
  {"forget-votes", planted_bug::forget_votes},
  {"copy-from-one", planted_bug::copy_from_one},
  {"keep-identity", planted_bug::keep_identity},
  {"trust-old-copy", planted_bug::trust_old_copy},
  {"forget-origin", planted_bug::forget_origin},
  {"believe-clock", planted_bug::believe_clock},
  {"reuse-at-once", planted_bug::reuse_at_once},
  {"local-elsewhere", planted_bug::local_elsewhere},
  {"trust-carrier", planted_bug::trust_carrier},
  {"two-copies-cross", planted_bug::two_copies_cross},
  {"lose-hand-on", planted_bug::lose_relay},
  {"accept-stale", planted_bug::accept_stale},
  {"rerun-adopted", planted_bug::rerun_adopted},
  {"rerun-retried", planted_bug::rerun_retried},
  {"refuse-unknown", planted_bug::refuse_unknown},
  {"trust-unsettled", planted_bug::trust_unsettled},
  {"ignore-contested-read", planted_bug::ignore_contested_read},
  {"ignore-contested-write", planted_bug::ignore_contested_write},
  {"join-context", planted_bug::join_context},
  {"collapse-entries", planted_bug::collapse_entries},
  {"skip-readd", planted_bug::skip_readd},
  {"retry-increment", planted_bug::retry_increment},
  {"keep-incarnation-in-doubt", planted_bug::keep_incarnation_in_doubt},
  {"build-on-doubt", planted_bug::build_on_doubt},
  {"inherit-expiry", planted_bug::inherit_expiry},
  {"empty-without-closing", planted_bug::empty_without_closing},
  {"keep-effects-at-limit", planted_bug::keep_effects_at_limit},
  {"share-boot-generation", planted_bug::share_boot_generation},
  {"trust-slow-clock", planted_bug::trust_slow_clock},
  {"limit-restores", planted_bug::limit_restores},
  {"reuse-stale-term", planted_bug::reuse_stale_term},
  {"ignore-fitness", planted_bug::ignore_fitness},
  {"abort-parts-after-damage", planted_bug::abort_parts_after_damage},
  {"repair-backwards", planted_bug::repair_backwards},
};

void print_violations(uint64_t seed, const std::vector<std::string>& lines) {
  for (size_t i = 0; i < lines.size() && i < lines_per_seed; ++i)
    std::printf("seed %" PRIu64 " VIOLATION: %s\n", seed, lines[i].c_str());
  if (lines.size() > lines_per_seed)
    std::printf("seed %" PRIu64 " and %zu more\n", seed,
                lines.size() - lines_per_seed);
}

/// Twice, so that what is found can be trusted to be found again.
int replay(scenario_options options) {
  auto first = run_scenario(options);
  std::printf("seed %" PRIu64 ": digest %016" PRIx64 ", %" PRIu64
              " steps, %.1f virtual s, %" PRIu64 " puts (%" PRIu64
              " acknowledged), %" PRIu64 " gets, %" PRIu64 " crashes, %" PRIu64
              " restarts of actors, %" PRIu64 " requests planned anew\n",
              options.seed, first.digest, first.steps,
              static_cast<double>(first.virtual_us) / 1e6, first.puts,
              first.acknowledged, first.gets, first.crashes, first.restarts,
              first.replanned);
  print_violations(options.seed, first.violations);
  options.trace = false;
  if (run_scenario(options).digest != first.digest) {
    std::printf("seed %" PRIu64 " does not replay\n", options.seed);
    return 1;
  }
  return first.violations.empty() ? 0 : 1;
}

void print(const campaign_result& r, double seconds) {
  for (size_t i = 0; i < r.failed.size() && i < seeds_shown; ++i)
    print_violations(r.failed[i].seed, r.failed[i].violations);
  if (!r.failed.empty()) {
    std::printf("failing seeds:");
    for (const auto& failed : r.failed)
      std::printf(" %" PRIu64, failed.seed);
    std::printf("\n");
  }
  auto virtual_s = static_cast<double>(r.sum.virtual_us) / 1e6;
  std::printf("%" PRIu64 " seeds, %zu with violations; %.0f virtual s, %" PRIu64
              " steps, %" PRIu64 " puts (%" PRIu64 " acknowledged), %" PRIu64
              " gets, %" PRIu64 " crashes, %" PRIu64
              " restarts of actors, %" PRIu64
              " requests planned anew in %.1f s (%.0f virtual s and %.0f "
              "operations a CPU second)\n",
              r.ran, r.failed.size(), virtual_s, r.sum.steps, r.sum.puts,
              r.sum.acknowledged, r.sum.gets, r.sum.crashes, r.sum.restarts,
              r.sum.replanned, seconds, virtual_s / r.cpu_seconds,
              static_cast<double>(r.sum.puts + r.sum.gets) / r.cpu_seconds);
}

/// Returns whether enough pairs have met.
bool report_coverage(const coverage& covered, const scenario_options& scenario,
                     uint32_t least_percent) {
  auto scope = scenario.mechanisms ? pair_scope::with_mechanisms
                                   : pair_scope::without_mechanisms;
  std::fputs(covered.report(scope).c_str(), stdout);
  if (scenario.mechanisms)
    std::printf("steps of 30 ms in which two mechanisms overlapped:\n%s",
                covered.mechanism_table().c_str());
  return covered.percent(scope) >= least_percent
         && (!scenario.mechanisms || covered.have_all_mechanisms_met());
}

int simulate(int argc, char** argv) {
  CLI::App app{
    "Simulates a cluster on virtual time: crashes, loss, reordering, frozen "
    "nodes, failing disks. A failing seed replays exactly."};
  campaign_options options;
  options.jobs = std::max(1u, std::thread::hardware_concurrency());
  auto& scenario = options.scenario;
  uint32_t virtual_seconds = 4;
  uint32_t at_least = 0;
  app.add_option("--seeds", options.seeds, "Run so many seeds");
  app.add_option("--from", options.from, "First of them")
    ->capture_default_str();
  app.add_option("--jobs", options.jobs, "Processes that share them")
    ->check(CLI::Range(1, 64))
    ->capture_default_str();
  app.add_option("--seconds", options.seconds,
                 "Stop after so many seconds; 0: when all have run");
  app
    .add_option("--virtual-seconds", virtual_seconds,
                "Load and faults of one seed last so long")
    ->check(CLI::Range(1, 3600))
    ->capture_default_str();
  app.add_option("--seed", scenario.seed,
                 "Replay this seed, twice, and compare");
  app.add_flag("--trace", scenario.trace, "With --seed: print every event");
  app.add_flag("--no-faults", scenario.clement,
               "Five nodes, and nothing happens to them");
  app.add_flag("--purge", scenario.purge,
               "Deleted records leave the disks in every seed, not in a few");
  app.add_flag("--absent-carrier", scenario.absent_carrier,
               "Run only the purge scenario with 22 members, one of them down");
  app.add_flag("--moves", scenario.moves,
               "Slots move in every seed, not in some");
  app.add_flag("--replications", scenario.replications,
               "Keyspaces get other replications in every seed, not in some");
  app.add_flag("--joins", scenario.joins,
               "Members come and go and disks are lost in every seed, not in "
               "some");
  app.add_flag("--replacements", scenario.replacements,
               "All members are replaced several times over in every seed, not "
               "in a few");
  app.add_flag("--updates", scenario.updates,
               "Clients ask for what their put replaces in every seed, not in "
               "some");
  app.add_flag(
    "--rounds", scenario.rounds,
    "Run only read-modify-write commands, and check linearizability");
  app.add_flag("--mergeable", scenario.mergeable,
               "Run only counters, sets and maps in a mergeable keyspace");
  app.add_flag("--linearizable", scenario.linearizable,
               "Also run transactions in a linearizable keyspace, and check "
               "strict serializability");
  app.add_flag("--sick", scenario.sick,
               "Make one node sick or break one line, and require progress "
               "while the fault lasts");
  app.add_flag("--mixed", scenario.mixed,
               "Draw policies, faults and administrative changes "
               "independently, and report which pairs have met");
  app.add_flag("--mechanisms", scenario.mechanisms,
               "As --mixed, and also draw damage, repair, splits, merges, "
               "transactions, relays, pieces, eviction, feeds and restores; "
               "fail unless each pair of these has overlapped");
  uint32_t least_coverage = 0;
  app
    .add_option("--coverage", least_coverage,
                "With --mixed or --mechanisms: fail unless this percentage of "
                "pairs has met")
    ->check(CLI::Range(0, 100));
  std::string names;
  for (const auto& bug : bugs)
    names += (names.empty() ? "" : ", ") + bug.first;
  app.add_option("--bug", scenario.planted, "Plant a defect: " + names)
    ->transform(CLI::CheckedTransformer(bugs).description(""));
  app.add_flag("--until-found", options.until_found,
               "Stop at the first violation");
  app.add_option("--expect", at_least,
                 "Succeed only if at least so many seeds find something");
  CLI11_PARSE(app, argc, argv);
  scenario.duration = std::chrono::seconds(virtual_seconds);
  if (options.seeds == 0 && options.seconds == 0)
    return replay(scenario);
  scenario.trace = false;
  if (options.seeds == 0)
    options.seeds = UINT64_MAX - options.from;
  auto began = std::chrono::steady_clock::now();
  auto result = run_campaign(options);
  print(result,
        std::chrono::duration<double>(std::chrono::steady_clock::now() - began)
          .count());
  if (!result.complete) {
    std::printf("not all seeds were run: a process ended between them\n");
    return 1;
  }
  if ((scenario.mixed || scenario.mechanisms)
      && !report_coverage(result.sum.covered, scenario, least_coverage)) {
    std::printf("too few pairs have met; run more seeds\n");
    return 1;
  }
  if (at_least > 0)
    return result.failed.size() >= at_least ? 0 : 1;
  return result.failed.empty() ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return simulate(argc, argv);
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "covey_simulate: %s\n", failure.what());
    return 1;
  }
}
