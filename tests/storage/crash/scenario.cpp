#include "covey/tests/storage/crash/scenario.hpp"

#include "covey/core/base/check.hpp"
#include "covey/storage/erasure_control.hpp"
#include "covey/tests/storage/crash/checker.hpp"
#include "covey/tests/storage/crash/writer.hpp"
#include "covey/tests/storage/file_ids.hpp"

#include <chrono>
#include <cstdio>
#include <thread>
#include <unistd.h>

namespace covey::storage::crash {

namespace {

constexpr uint64_t commits_per_batch = 10;
/// Bounds the data, however slowly a loaded machine runs the other threads.
constexpr uint64_t max_extra_commits = 1000;
constexpr unsigned hang_seconds = 100;

/// The calls that write a segment and commit its manifest, and `more`.
std::vector<std::string> segment_steps(const std::string& thread,
                                       std::vector<std::string> more) {
  for (const auto* step :
       {" create run", " write run", " sync run", " sync WiredTigerLog"})
    more.push_back(thread + step);
  return more;
}

std::vector<scenario> all_scenarios() {
  // Leaves a run of several segments, which a merge releases one by one.
  phase merged_once{32, 0, "merges", 1};
  return {{"flush",
           merged_once,
           "",
           {64, 0, "memtable_flushes", 1},
           segment_steps("covey.flush",
                         {"covey.flush create log", "covey.flush write log",
                          "covey.flush sync log", "covey.flush unlink log"})},
          {"merge",
           merged_once,
           "",
           {64, 0, "merges", 1},
           segment_steps("covey.merge", {"covey.merge unlink run"})},
          {"recovery",
           merged_once,
           "covey.merge unlink run 1",
           {64, 0, "memtable_flushes", 1},
           {"main unlink run", "main write log", "main sync log"}},
          {"healing",
           {32, 0, "merges", 1, false, true},
           "",
           {64, 0, "memtable_flushes", 1},
           {"main write WiredTigerLog", "main sync WiredTigerLog",
            "main write WiredTiger.", "main sync WiredTiger.",
            "main rename WiredTiger."}},
          {"erasure",
           {64, 3000, "merges", 1},
           "",
           {64, 500, "", 0, true},
           segment_steps("covey.merge", {"covey.upkeep write system",
                                         "covey.upkeep sync system",
                                         "covey.upkeep sync WiredTigerLog",
                                         "covey.upkeep rename WiredTiger."})}};
}

bool has_reached(engine& store, const phase& x) {
  if (x.erases)
    return !store.erasure()->progress().is_running;
  if (x.statistic.empty())
    return true;
  for (const auto& [name, value] : store.read_statistics())
    if (name == x.statistic)
      return value >= x.value;
  return false;
}

void pause_briefly() {
  std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

} // namespace

std::optional<scenario> find_scenario(const std::string& name) {
  for (const auto& x : all_scenarios())
    if (x.name == name)
      return x;
  return std::nullopt;
}

directory_options options_of(const phase& x, const std::string& directory) {
  auto result = common_options(directory);
  result.engine.shards = 1;
  result.engine.cache_mb = 64;
  result.engine.log_file_mb = 1;
  result.engine.memtable_kb = x.memtable_kb;
  return result;
}

int run_phase(const phase& x, const std::string& directory, int out) {
  ::alarm(hang_seconds);
  failure error;
  auto store = data_directory::open(options_of(x, directory), error);
  if (!store) {
    std::fprintf(stderr, "%s\n", error.text.c_str());
    return 1;
  }
  auto& engine = store->engine();
  auto session = engine.open_session();
  auto sequence = last_commit(*session, 0);
  auto enough = sequence + x.commits;
  if (x.erases) {
    // Otherwise the table might have nothing to merge.
    write_one(*session, 0, ++sequence);
    engine.erasure()->begin(true, 0);
  }
  while (sequence < enough || !has_reached(engine, x)) {
    if (sequence >= enough)
      pause_briefly();
    session->release_files();
    if (sequence >= enough + max_extra_commits)
      continue;
    for (uint64_t i = 0; i < commits_per_batch; ++i)
      write_one(*session, 0, ++sequence);
    engine.flush();
    store->note_flushed({sequence}, 0);
    COVEY_CHECK(::write(out, &sequence, sizeof(sequence)) == sizeof(sequence));
  }
  // Replaced files must go without a restart.
  session->release_files();
  while (!find_orphans(*session, 1, directory).empty())
    pause_briefly();
  session.reset();
  store->close();
  if (x.ages)
    test::age_file_ids(directory, 100'000);
  return 0;
}

} // namespace covey::storage::crash
