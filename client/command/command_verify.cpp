// covey verify: whether backups can be restored.

#include "covey/client/archive/backup_choice.hpp"
#include "covey/client/archive/point_chain.hpp"
#include "covey/client/archive/point_times.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/record_parts.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/in_parallel.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <set>

namespace covey::client {

namespace {

constexpr size_t points_verified_at_once = 32;

/// Runs `check`, and returns the damage that it throws, if any.
std::string damage_in(const std::function<void()>& check) {
  try {
    check();
    return {};
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return error.what();
  }
}

[[noreturn]] void report_damage(const std::string& text) {
  throw tool_error{text, tool_error::kind::damaged};
}

class backup_check {
public:
  explicit backup_check(const verify_arguments& opts)
    : opts_(opts), location_(opts.location) {}

  int run();

private:
  void check_files(const backup_manifest& backup, const std::string& keyspace);
  /// Counts what a restore of the chain would bring back.
  void check_keys(const backup_chain& chain);
  void check_points(const point_series& series, uint64_t first, uint64_t last);
  /// Returns their JSON.
  nlohmann::ordered_json add_gaps(const point_series& series,
                                  const backup_manifest& newest);
  void add_backup(const std::string& id, const backup_chain& chain,
                  std::string problem, bool counts_keys);
  void add_series(const point_series& series);
  void add_all();

  const verify_arguments& opts_;
  bool reads_files_ = !opts_.only_lists;
  backup_location location_;
  std::optional<progress_line> progress_{std::in_place};
  std::mutex progress_mutex_;
  /// By backup and keyspace, so that a base is read only once.
  std::map<std::pair<std::string, std::string>, std::string> problems_;
  bool has_damage_ = false;
  bool needs_full_backup_ = false;
  nlohmann::ordered_json backups_ = nlohmann::ordered_json::array();
  nlohmann::ordered_json points_ = backups_;
  table backup_table_{{"BACKUP", "BASED ON", "KEYS", "SIZE", "STATE"}, {2, 3}};
  table point_table_{
    {"KEYSPACE", "POINTS", "OLDEST", "NEWEST", "KEYS", "STATE"}, {1, 4}};
  table gap_table_{{"KEYSPACE", "GAP FROM", "TO", "LENGTH"}, {3}};
  bool has_gaps_ = false;
};

void backup_check::check_files(const backup_manifest& backup,
                               const std::string& keyspace) {
  if (!reads_files_)
    return;
  if (std::lock_guard<std::mutex> guard{progress_mutex_};
      progress_ && progress_->is_due())
    progress_->show("reading " + backup.id);
  chain_reader rows{location_.store(), {backup}, {keyspace, {}, true}};
  for (backup_row row; rows.next_or_throw(row);)
    if (!row.record.empty() && !core::decode_record(row.record))
      report_damage("a record of keyspace " + keyspace + " is damaged");
}

void backup_check::check_keys(const backup_chain& chain) {
  for (const auto& ks : chain.back().keyspaces) {
    const auto& name = ks.settings.name();
    chain_reader rows{location_.store(), chain, {name}};
    uint64_t keys = 0;
    // 0 between two keys.
    uint32_t next_part = 0;
    auto is_complete = true;
    for (backup_row row; is_complete && rows.next_or_throw(row);) {
      is_complete = next_part != 0 ? row.part == next_part : row.begins_key();
      keys += row.begins_key() ? 1 : 0;
      next_part = row.part == 0 || is_last_part(row.record) ? 0 : row.part + 1;
    }
    if (!is_complete || next_part != 0)
      report_damage("a collection in keyspace " + name + " is incomplete");
    if (keys != ks.keys)
      report_damage("keyspace " + name + " has " + std::to_string(keys)
                    + " keys instead of " + std::to_string(ks.keys));
  }
}

void backup_check::add_backup(const std::string& id, const backup_chain& chain,
                              std::string problem, bool counts_keys) {
  auto newest = problem.empty() ? chain.back() : backup_manifest{};
  uint64_t keys = 0;
  uint64_t bytes = 0;
  for (const auto& ks : newest.keyspaces) {
    keys += ks.keys;
    bytes += ks.bytes();
    for (const auto& backup : chain) {
      auto [known, is_new]
        = problems_.try_emplace({backup.id, ks.settings.name()});
      // A restore replaces the damaged files of such a point.
      if (is_new && !backup.substitute)
        known->second = damage_in([&] {
          check_files(backup, ks.settings.name());
        });
      if (!known->second.empty())
        problem = (backup.id == id ? "" : "depends on " + backup.id + ": ")
                  + known->second;
    }
  }
  if (problem.empty() && counts_keys && reads_files_)
    problem = damage_in([&] {
      check_keys(chain);
    });
  has_damage_ = has_damage_ || !problem.empty();
  needs_full_backup_ = needs_full_backup_ || !problem.empty();
  backups_.push_back({{"id", id},
                      {"base", newest.base},
                      {"keys", keys},
                      {"bytes", bytes},
                      {"problem", problem}});
  backup_table_.add({id, newest.base, std::to_string(keys), show_bytes(bytes),
                     !problem.empty() ? problem
                     : reads_files_   ? "sound"
                                      : "not read"});
}

void backup_check::check_points(const point_series& series, uint64_t first,
                                uint64_t last) {
  std::vector<std::string> problems(last + 1 - first);
  in_parallel(problems.size(), points_verified_at_once, [&](size_t i) {
    problems[i] = damage_in([&, number = first + i] {
      check_files(series.read(number), series.keyspace());
      if (number % points_per_merge == 0)
        if (auto merged = series.find(number, point_form::merged))
          check_files(*merged, series.keyspace());
    });
  });
  for (const auto& problem : problems)
    if (!problem.empty())
      report_damage(problem);
}

nlohmann::ordered_json backup_check::add_gaps(const point_series& series,
                                              const backup_manifest& newest) {
  auto result = nlohmann::ordered_json::array();
  auto gaps = gaps_up_to(series, newest);
  has_gaps_ = has_gaps_ || !gaps.empty();
  if (gaps.size() == max_listed_gaps)
    gap_table_.add({series.keyspace(), "(earlier gaps are not listed)"});
  for (auto gap = gaps.rbegin(); gap != gaps.rend(); ++gap) {
    auto from = time_text(gap->from_ms);
    auto to = time_text(gap->to_ms);
    result.push_back({{"from", from}, {"to", to}});
    gap_table_.add({series.keyspace(), from, to,
                    show_seconds((gap->to_ms - gap->from_ms + 999) / 1000)});
  }
  return result;
}

void backup_check::add_series(const point_series& series) {
  auto progress = read_progress(location_);
  auto first = series.oldest();
  auto last = series.newest();
  backup_manifest oldest;
  backup_manifest newest;
  auto check = [&] {
    if (last == 0)
      report_damage("no point is stored; see the archiver's log");
    newest = series.read(last);
    if (auto loss = lost_points(series, progress, last); !loss.empty())
      report_damage(loss);
    oldest = chain_of(series, first).back();
    if (reads_files_)
      check_points(series, first, last);
    if (series.keyspace().empty() || !reads_files_)
      return;
    for (auto full = series.full_up_to(last); full >= first;
         full = series.full_up_to(full - 1))
      check_files(series.read(full, point_form::full), series.keyspace());
    check_keys(chain_of(series, last));
  };
  auto problem = damage_in(check);
  if (auto doubted = std::max(newest.point.doubted_after + 1, first);
      problem.empty() && doubted < newest.point.doubted_before)
    problem = doubt_about(series, doubted);
  // Points have expired meanwhile.
  if (!problem.empty() && series.oldest() > first)
    return add_series(series);
  // The archiver may have begun a new chain since the damage.
  auto origin = newest.point.origin;
  auto is_healed = !problem.empty() && origin > first
                   && damage_in([&] {
                        if (reads_files_)
                          check_points(series, origin, last);
                        oldest = chain_of(series, origin).back();
                        series.check_files(chain_of(series, last));
                      }).empty()
                   && lost_points(series, progress, last).empty();
  if (is_healed)
    problem += "; the points from " + time_text(oldest.time_ms)
               + " on are not affected";
  needs_full_backup_ = needs_full_backup_ || (!problem.empty() && !is_healed);
  if (series.keyspace().empty() && problem.empty())
    return;
  has_damage_ = has_damage_ || !problem.empty();
  auto keys = newest.keyspaces.empty() ? 0 : newest.keyspaces.front().keys;
  auto count = last == 0 ? 0 : last - first + 1;
  auto from = oldest.time_ms != 0 ? time_text(oldest.time_ms) : "";
  auto to = newest.time_ms != 0 ? time_text(newest.time_ms) : "";
  points_.push_back({{"keyspace", series.keyspace()},
                     {"points", count},
                     {"oldest", from},
                     {"newest", to},
                     {"keys", keys},
                     {"gaps", add_gaps(series, newest)},
                     {"problem", problem}});
  point_table_.add(
    {series.keyspace().empty() ? "(description)" : series.keyspace(),
     std::to_string(count), from, to, std::to_string(keys),
     !problem.empty() ? problem
     : reads_files_   ? "sound"
                      : "not read"});
}

void backup_check::add_all() {
  auto ids = location_.backups();
  if (const auto& at = opts_.choice.at;
      !at.empty() && !is_backup_id(at)
      && at.rfind(table_backups_folder, 0) != 0) {
    auto chosen = choose_backup(location_, opts_, opts_.choice);
    return add_backup(chosen.chain.back().id, chosen.chain, {}, true);
  }
  auto newest = ids.empty() ? "" : ids.back();
  for (const auto& name : location_.store().list(table_backups_folder)) {
    auto id = table_backups_folder + ('/' + name);
    if (auto files = location_.store().list(id);
        std::count(files.begin(), files.end(), "manifest.json") != 0)
      ids.push_back(id);
  }
  for (const auto& id : ids)
    if (std::string problem; opts_.choice.at.empty() || id == opts_.choice.at) {
      auto chain = location_.chain(id, problem);
      add_backup(id, chain, problem, id == newest || id == opts_.choice.at);
    }
  if (!opts_.choice.at.empty())
    return;
  std::set<std::string> names;
  for (const auto& name : point_series::keyspaces_in(location_))
    if (point_series{location_, name}.newest() != 0)
      names.insert({"", name});
  point_series descriptions{location_, {}};
  damage_in([&] {
    auto last = descriptions.read(descriptions.newest());
    const auto& added = last.point.new_keyspaces;
    for (const auto& ks : last.keyspaces)
      if (std::count(added.begin(), added.end(), ks.settings.name()) == 0)
        names.insert(ks.settings.name());
  });
  for (const auto& name : names)
    add_series({location_, name});
}

int backup_check::run() {
  auto why_none = damage_in([this] {
    location_.backups();
  });
  if (why_none.empty())
    add_all();
  progress_.reset();
  if (backups_.empty() && points_.empty()) {
    if (why_none.empty())
      why_none = "there is no backup " + opts_.choice.at
                 + (opts_.choice.at.empty() ? "in '" : " in '")
                 + opts_.location.directory + "'";
    std::fprintf(stderr,
                 "covey: verify: %s. Run 'covey backup' to create one.\n",
                 why_none.c_str());
    return exits::not_found;
  }
  if (opts_.json)
    print(json_text({{"backups", backups_}, {"points", points_}}, 2) + '\n');
  else
    print((backups_.empty()
             ? ""
             : backup_table_.str() + (points_.empty() ? "" : "\n"))
          + (points_.empty() ? "" : point_table_.str())
          + (has_gaps_ ? '\n' + gap_table_.str() : ""));
  if (!has_damage_)
    return exits::done;
  if (!needs_full_backup_)
    std::fputs("covey: verify: some older points are damaged, and are reported "
               "until they expire.\n",
               stderr);
  else
    std::fprintf(stderr,
                 "covey: verify: a backup is damaged. Run 'covey backup%s "
                 "--full' to create a valid one.\n",
                 points_.empty() ? "" : " --follow");
  return exits::unavailable;
}

} // namespace

int run_verify(const options& all) {
  const auto& opts = all.verify;
  try {
    return backup_check{opts}.run();
  } catch (const tool_error& error) {
    return report_failure(opts.command, error);
  }
}

} // namespace covey::client
