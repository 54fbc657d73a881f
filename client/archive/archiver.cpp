// covey backup --follow: runs the threads of a continuous backup, records the
// cluster's description, and reports to the cluster's monitoring.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/archive_progress.hpp"
#include "covey/client/archive/archiver_role.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/description_recorder.hpp"
#include "covey/client/archive/keyspace_archiver.hpp"
#include "covey/client/archive/point_merging.hpp"
#include "covey/client/archive/table_jobs.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/warnings.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr uint64_t max_full_period_ms = uint64_t{7} * 24 * 3600 * 1000;
constexpr uint64_t max_expiry_period_ms = uint64_t{3600} * 1000;
constexpr uint64_t archiver_tick_ms = 500;

class archiver {
public:
  archiver(const backup_arguments& opts, client& kv) : context_(opts, kv) {}

  /// Errors at the start throw. Later ones are reported and retried.
  void run();

private:
  struct followed_keyspace {
    std::shared_ptr<keyspace_archiver> points;
    bool has_tables = false;
  };
  using keyspace_map = std::map<std::string, followed_keyspace>;

  keyspace_map keyspaces() {
    std::lock_guard<std::mutex> guard{mutex_};
    return keyspaces_;
  }
  void follow_cluster();
  void follow_keyspaces(const wire::StatusReply& status);
  void save_progress(bool is_last);
  void announce();
  // Each of these has a thread.
  void merge_points();
  void apply_retention(uint64_t keep_ms);
  void run_table_jobs();
  /// Runs `work`, and starts a new chain if that finds damage.
  bool maintain(const std::string& task, keyspace_archiver& points,
                const std::function<void()>& work);

  archive_context context_;
  const backup_arguments& opts_ = context_.opts;
  description_recorder description_{context_};
  archiver_role role_;
  std::atomic<bool> runs_table_jobs_{false};
  archive_progress saved_;
  uint64_t saved_ms_ = 0;
  wire::BackupRecord::Points announced_;
  uint64_t announced_ms_ = 0;
  /// When no task was last failing.
  uint64_t healthy_ms_ = 0;
  std::mutex mutex_;
  keyspace_map keyspaces_;
  /// The first restorable time by keyspace. The empty name has that of all.
  std::map<std::string, uint64_t> oldest_ms_;
};

void archiver::follow_cluster() {
  description_.load();
  auto status = context_.describe();
  auto was_main = role_.is_main();
  role_.update(status, description_.newest().point);
  if (was_main && !role_.is_main() && !opts_.keyspace_given)
    print_warning("backup",
                  "the archiver of another location reports to monitoring and "
                  "runs DynamoDB's backups; to replace it, stop it and run "
                  "'covey backup LOCATION --unfollow'");
  description_.record(
    status, role_.is_secondary(), [all = keyspaces()](const std::string& name) {
      auto x = all.find(name);
      return x != all.end() && x->second.points->state().number != 0;
    });
  follow_keyspaces(status);
  // One keyspace must not pass for a backup of the cluster.
  runs_table_jobs_ = !opts_.keyspace_given && role_.is_confirmed()
                     && (description_.newest().point.location_id
                         == status.backup().points().location());
}

void archiver::follow_keyspaces(const wire::StatusReply& status) {
  auto old = keyspaces();
  keyspace_map next;
  for (const auto& ks : manifest_of_cluster(opts_, status).keyspaces) {
    const auto& name = ks.settings.name();
    auto known = old.find(name);
    next[name]
      = {known != old.end()
           ? known->second.points
           : std::make_shared<keyspace_archiver>(context_, name, !old.empty()),
         ks.settings.ordered()};
  }
  for (const auto& [name, x] : old)
    if (next.count(name) == 0)
      for (const auto* task : {"merging ", "full point of ", "tables in "})
        context_.problems.forget(task + name);
  std::lock_guard<std::mutex> guard{mutex_};
  keyspaces_.swap(next);
}

void archiver::save_progress(bool is_last) {
  const auto& description = description_.newest();
  if (!description.is_checked)
    return;
  if (saved_.description == 0)
    saved_ = read_progress(context_.location);
  archive_progress next{
    description.point.cluster_id, description.point.number, {}};
  auto is_news = next.description != saved_.description;
  for (const auto& [name, x] : keyspaces()) {
    // The stored entry is the only trace of points that are lost.
    auto entry = saved_.keyspaces[name];
    if (auto state = x.points->state();
        state.number != 0 && !state.has_lost_points) {
      is_news = is_news || state.number != entry.number;
      entry = {state.number, state.current_ms};
    }
    if (entry.number != 0)
      next.keyspaces[name] = entry;
  }
  auto now_ms = context_.now_ms();
  auto pause_ms = (is_news ? 500 : 1000) * opts_.interval_s;
  if (now_ms - saved_ms_ < pause_ms && !is_last)
    return;
  context_.check_location();
  write_progress(context_.location, next);
  saved_ = std::move(next);
  saved_ms_ = now_ms;
}

void archiver::announce() {
  auto now_ms = context_.now_ms();
  auto interval_ms = 1000 * opts_.interval_s;
  auto all = keyspaces();
  wire::BackupRecord::Points next;
  next.set_problem(context_.problems.first());
  next.set_location(description_.newest().point.location_id);
  if (next.problem().empty() || healthy_ms_ == 0)
    healthy_ms_ = now_ms;
  auto set_times = [&](auto& out, const std::string& name, uint64_t newest_ms) {
    std::lock_guard<std::mutex> guard{mutex_};
    out.set_oldest_ms(newest_ms != 0 ? oldest_ms_[name] : 0);
    out.set_newest_ms(newest_ms);
  };
  auto newest_ms = now_ms;
  auto deadline_ms = UINT64_MAX;
  for (const auto& [name, x] : all) {
    auto state = x.points->state();
    auto& times = *next.add_keyspaces();
    times.set_name(name);
    set_times(times, name, state.complete_ms);
    // The first point may take hours.
    times.set_deadline_ms(
      (state.complete_ms != 0 ? state.complete_ms : healthy_ms_) + interval_ms
      + 2 * std::max(interval_ms, state.scan_period_ms) + point_grace_ms);
    newest_ms = std::min(newest_ms, state.complete_ms);
    deadline_ms = std::min(deadline_ms, times.deadline_ms());
    for (auto gap : state.gaps) {
      auto& out = *times.add_gaps();
      out.set_from_ms(gap.from_ms);
      out.set_to_ms(gap.to_ms);
    }
  }
  set_times(next, {}, newest_ms);
  // However rare the scans are, monitoring must notice that the archiver ends.
  next.set_deadline_ms(
    std::min(deadline_ms, now_ms + 3 * interval_ms + point_grace_ms));
  // Each announcement costs every node a write.
  if (now_ms - announced_ms_ < interval_ms && role_.is_confirmed()
      && next.oldest_ms() == announced_.oldest_ms()
      && newest_ms < announced_.newest_ms() + interval_ms / 2)
    return;
  announce_points(opts_, context_.kv, next);
  announced_ = next;
  announced_ms_ = now_ms;
}

bool archiver::maintain(const std::string& task, keyspace_archiver& points,
                        const std::function<void()>& work) {
  return context_.problems.attempt(task, [&, number = points.state().number] {
    context_.check_location();
    try {
      work();
    } catch (const tool_error& error) {
      if (!error.is_data_loss())
        throw;
      context_.problems.note(task, error.what()
                                     + std::string{"; taking a full point"});
      points.report_damage(number);
    }
  });
}

void archiver::merge_points() {
  std::map<std::string, uint64_t> next;
  for (auto is_ok = true;
       sleep_unless_interrupted(is_ok ? archiver_tick_ms : point_grace_ms);) {
    is_ok = true;
    for (const auto& [name, x] : keyspaces()) {
      auto newest = x.points->state().number;
      auto& number = next[name];
      if (number == 0 || number > newest + points_per_merge)
        number = newest - newest % points_per_merge;
      if (number != 0 && number <= newest)
        is_ok &= maintain("merging " + name, *x.points,
                          [&, series = point_series{context_.location, name}] {
                            // A skipped merge only leaves a longer chain.
                            merge_point(
                              series,
                              std::exchange(number, number + points_per_merge));
                          });
    }
  }
}

void archiver::apply_retention(uint64_t keep_ms) {
  auto expire = [&] {
    context_.check_location();
    auto followed = keyspaces();
    auto now_ms = context_.earliest_now_ms();
    auto cutoff_ms = now_ms - std::min(now_ms, keep_ms);
    point_series descriptions{context_.location, {}};
    expire_points(descriptions, cutoff_ms, context_.now_ms());
    auto first = descriptions.readable_up_to(descriptions.oldest());
    std::map<std::string, uint64_t> oldest_ms;
    auto& of_all = oldest_ms[{}] = std::max(first.time_ms, cutoff_ms);
    for (const auto& name : point_series::keyspaces_in(context_.location)) {
      point_series series{context_.location, name};
      expire_points(series, cutoff_ms, context_.now_ms());
      auto oldest = series.readable_up_to(series.oldest());
      oldest_ms[name] = std::max(oldest.time_ms, cutoff_ms);
      if (oldest.point.number != 0 && first.find(name) != nullptr)
        of_all = std::max(of_all, oldest.time_ms);
      else if (auto last = series.newest();
               last != 0 && followed.count(name) == 0
               && series.read(last).time_ms < cutoff_ms) {
        context_.location.store().remove(leftover_snapshots::note_of(name));
        series.remove_before(last + 1);
      }
    }
    std::lock_guard<std::mutex> guard{mutex_};
    oldest_ms_ = std::move(oldest_ms);
  };
  auto all_have_points = [this] {
    auto all = keyspaces();
    return std::all_of(all.begin(), all.end(), [](const auto& x) {
      return x.second.points->state().number != 0;
    });
  };
  auto period_ms = std::min(keep_ms / 10, max_expiry_period_ms);
  sleep_unless_interrupted(period_ms, all_have_points);
  for (uint64_t pause_ms = 0; sleep_unless_interrupted(pause_ms);) {
    auto is_ok = context_.problems.attempt("expiry", expire);
    for (const auto& [name, x] : keyspaces())
      maintain("full point of " + name, *x.points,
               [&, series = point_series{context_.location, name}] {
                 renew_full_point(series,
                                  std::min(keep_ms / 2, max_full_period_ms));
               });
    pause_ms = is_ok ? period_ms : std::min(period_ms, point_grace_ms);
  }
}

void archiver::run_table_jobs() {
  std::map<std::string, table_jobs> all;
  while (sleep_unless_interrupted(archiver_tick_ms))
    for (const auto& x : keyspaces())
      if (x.second.has_tables && runs_table_jobs_)
        context_.problems.attempt("tables in " + x.first, [&] {
          all.try_emplace(x.first, context_, x.first)
            .first->second.poll(*x.second.points);
        });
}

void archiver::run() {
  context_.location.store().lock("points");
  follow_cluster();
  std::vector<std::thread> threads;
  threads.emplace_back(&archiver::merge_points, this);
  threads.emplace_back(&archiver::apply_retention, this,
                       1000 * description_.newest().point.keep_s);
  threads.emplace_back(&archiver::run_table_jobs, this);
  auto& problems = context_.problems;
  auto reports = [this] {
    return !opts_.keyspace_given && role_.is_main();
  };
  auto is_own_location = true;
  while (sleep_unless_interrupted(archiver_tick_ms)) {
    is_own_location = problems.attempt("the cluster", [this] {
      follow_cluster();
    });
    if (is_own_location)
      problems.attempt("the note of progress", [this] {
        save_progress(false);
      });
    if (reports())
      problems.attempt("the report to monitoring", [this] {
        announce();
      });
  }
  for (auto& thread : threads)
    thread.join();
  problems.attempt("the note of progress", [&] {
    if (is_own_location)
      save_progress(true);
  });
  // The archiver of a new location may take over at once.
  announced_.set_stopped(true);
  problems.attempt("the report to monitoring", [&] {
    if (is_own_location && reports() && announced_.location() != 0
        && context_.describe().backup().points().location()
             == announced_.location())
      announce_points(opts_, context_.kv, announced_);
  });
}

} // namespace

void run_archiver(const backup_arguments& opts, client& kv) {
  archiver{opts, kv}.run();
}

} // namespace covey::client
