#include "covey/tests/storage/crash/checker.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/runs/manifest.hpp"
#include "covey/storage/layout.hpp"
#include "covey/tests/storage/crash/writer.hpp"

#include <cstdio>
#include <filesystem>
#include <set>
#include <sys/wait.h>
#include <unistd.h>

namespace covey::storage::crash {

namespace {

/// Rows of a table from `from` to `to`, read in the chunks that scans ask for.
std::map<std::string, std::string> read_rows(session& from, table_id table,
                                             const std::string& begin,
                                             const std::string& end) {
  constexpr size_t chunk = 1000;
  std::map<std::string, std::string> result;
  auto position = begin;
  for (bool more = true; more;) {
    size_t seen = 0;
    auto code = from.scan(table, position, end,
                          [&](std::string_view key, std::string_view value) {
                            result.emplace(key, value);
                            position = key;
                            return ++seen < chunk;
                          });
    if (code != status::ok)
      std::fprintf(stderr, "a scan failed: %s\n", to_string(code));
    more = seen == chunk;
    // The first key after it.
    position.push_back('\0');
  }
  return result;
}

/// Lookups use filters and key ranges that scans do not.
uint64_t wrong_lookups(session& from, uint32_t shard,
                       const std::map<std::string, std::string>& rows) {
  uint64_t result = 0;
  for (uint64_t number = 0; number < keys_per_shard; ++number) {
    std::string_view value;
    auto code = from.get(shard, key_of(number), value);
    auto row = rows.find(key_of(number));
    if (row == rows.end() ? code != status::not_found
                          : code != status::ok || value != row->second)
      ++result;
  }
  return result;
}

void check_shard(session& from, uint32_t shard, findings& out) {
  row_map expected;
  for (uint64_t sequence = 1; sequence <= out.last[shard]; ++sequence)
    replay(expected, shard, sequence);
  auto rows = read_rows(from, shard, "", "");
  auto prefix = mirror_row(shard, "");
  // '0' follows '/'.
  auto mirrors = read_rows(from, system_table, prefix,
                           prefix.substr(0, prefix.size() - 1) + "0");
  for (const auto& [key, sequence] : expected) {
    auto row = rows.find(key);
    if (row == rows.end() || row->second != operation_of(shard, sequence).value)
      ++out.wrong_rows;
    auto mirror = mirrors.find(prefix + key);
    if (mirror == mirrors.end() || mirror->second != std::to_string(sequence))
      ++out.wrong_mirrors;
  }
  out.wrong_rows += wrong_lookups(from, shard, rows);
  // All expected rows were found, so more rows are rows too many.
  if (rows.size() > expected.size())
    out.wrong_rows += rows.size() - expected.size();
  if (mirrors.size() > expected.size())
    out.wrong_mirrors += mirrors.size() - expected.size();
}

/// The names of the files that a shard needs, and of its old table.
void add_needed_files(session& from, uint32_t shard,
                      std::set<std::string>& out) {
  std::string_view bytes;
  COVEY_CHECK(from.get(system_table, manifest_row(shard), bytes) == status::ok);
  auto manifest = core::runs::decode_manifest(bytes).value();
  auto name = [shard](const char* kind, uint64_t number) {
    return kind + std::to_string(shard) + "." + std::to_string(number) + ".wt";
  };
  // Each crash during a flush can add a log to those that are not flushed yet.
  for (uint64_t log = 0; log < 100; ++log)
    out.insert(name("log.", manifest.first_log + log));
  for (const auto& run : manifest.runs)
    for (const auto& segment : run.segments)
      out.insert(name("run.", segment.id));
}

findings check_here(directory_options options, bool close_cleanly) {
  // So that no new files appear.
  options.engine.compacts = false;
  findings result;
  failure error;
  auto store = data_directory::open(options, error);
  if (!store) {
    std::fprintf(stderr, "%s\n", error.text.c_str());
    return result;
  }
  result.opened = true;
  auto session = store->engine().open_session();
  for (uint32_t shard = 0; shard < options.engine.shards; ++shard) {
    result.last[shard] = last_commit(*session, shard);
    check_shard(*session, shard, result);
  }
  for (const auto& name : find_orphans(*session, options.engine.shards,
                                       options.engine.directory)) {
    std::fprintf(stderr, "%s is an orphan\n", name.c_str());
    ++result.orphans;
  }
  if (close_cleanly) {
    session.reset();
    store->close();
  } else {
    static_cast<void>(session.release());
    static_cast<void>(store.release());
  }
  return result;
}

} // namespace

findings check_store(const directory_options& options, bool close_cleanly) {
  int ends[2];
  findings result;
  if (::pipe(ends) != 0)
    return result;
  auto child = ::fork();
  if (child == 0) {
    result = check_here(options, close_cleanly);
    auto n = ::write(ends[1], &result, sizeof(result));
    ::_exit(n == sizeof(result) ? 0 : 1);
  }
  ::close(ends[1]);
  if (::read(ends[0], &result, sizeof(result)) != sizeof(result))
    result = findings{};
  ::close(ends[0]);
  ::waitpid(child, nullptr, 0);
  return result;
}

std::vector<std::string> find_orphans(session& from, uint32_t shard_count,
                                      const std::string& directory) {
  std::set<std::string> needed;
  for (uint32_t shard = 0; shard < shard_count; ++shard)
    add_needed_files(from, shard, needed);
  std::vector<std::string> result;
  for (const auto& entry : std::filesystem::directory_iterator{directory}) {
    auto name = entry.path().filename().string();
    auto is_of_runs = name.rfind("run.", 0) == 0 || name.rfind("log.", 0) == 0;
    // The workload leaves the partitions' rows empty, with their first two
    // logs.
    if (is_of_runs && name != "log.rows.1.wt" && name != "log.rows.2.wt"
        && needed.count(name) == 0)
      result.push_back(name);
  }
  return result;
}

} // namespace covey::storage::crash
