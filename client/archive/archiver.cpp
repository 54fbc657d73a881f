// covey backup --follow: runs the threads of a continuous backup, records the
// cluster's description, and reports to the cluster's monitoring.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/keyspace_archiver.hpp"
#include "covey/client/archive/point_merging.hpp"
#include "covey/client/archive/table_jobs.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/warnings.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr uint64_t max_full_period_ms = uint64_t{7} * 24 * 3600 * 1000;
constexpr uint64_t max_expiry_period_ms = uint64_t{3600} * 1000;
constexpr uint64_t default_keep_s = uint64_t{35} * 24 * 3600;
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
  void load_description();
  void record_description(const wire::StatusReply& status);
  void follow_keyspaces(const wire::StatusReply& status);
  void announce();
  // Each of these has a thread.
  void merge_points();
  void apply_retention();
  void run_table_jobs();
  /// Runs `work`, and starts a new chain if that finds damage.
  bool maintain(const std::string& task, keyspace_archiver& points,
                const std::function<void()>& work);

  archive_context context_;
  const backup_arguments& opts_ = context_.opts;
  point_series descriptions_{context_.location, {}};
  backup_manifest description_;
  /// Of the cluster when `description_` was current; 0 after a failure.
  uint64_t described_epoch_ = 0;
  wire::BackupRecord::Points announced_;
  uint64_t announced_ms_ = 0;
  /// When no task was last failing.
  uint64_t healthy_ms_ = 0;
  /// Without --keep, that of the previous run.
  std::atomic<uint64_t> keep_s_{opts_.keep_s};
  std::atomic<uint64_t> oldest_ms_{0};
  std::mutex mutex_;
  keyspace_map keyspaces_;
};

void archiver::load_description() {
  auto number = descriptions_.newest();
  description_ = number != 0 ? descriptions_.read(number) : backup_manifest{};
  context_.expect_cluster(description_.point.cluster_id);
  if (keep_s_ == 0)
    keep_s_ = number != 0 ? description_.point.keep_s : default_keep_s;
  while (context_.describe().cluster_id() == 0) {
    wire::StatusRequest request;
    request.set_basic(true);
    request.mutable_completed_backup()->set_cluster_id(1);
    checked_reply(context_.kv.status(opts_.request, std::move(request)));
  }
}

void archiver::record_description(const wire::StatusReply& status) {
  auto next = manifest_of_cluster(opts_, status);
  auto followed = keyspaces();
  const auto& was_new = description_.point.new_keyspaces;
  for (const auto& ks : next.keyspaces)
    if (const auto& name = ks.settings.name();
        description_.point.number != 0
        && (description_.find(name) == nullptr
            || std::count(was_new.begin(), was_new.end(), name) != 0)
        && (!followed[name].points
            || followed[name].points->state().number == 0))
      next.point.new_keyspaces.push_back(name);
  if (status.epoch_number() + 1 <= described_epoch_
      && next.point.new_keyspaces == was_new)
    return;
  described_epoch_ = 0;
  if (description_.point.number != 0)
    check_same_source(context_.location, description_, next);
  add_description(opts_, context_.kv, status, next);
  next.point.cluster_id = status.cluster_id();
  next.point.interval_s = opts_.interval_s;
  next.point.keep_s = keep_s_;
  next.point.number = description_.point.number + 1;
  next.time_ms = std::max(context_.now_ms(), description_.time_ms + 1);
  // Most epochs only move or split partitions.
  if (next.description.text != description_.description.text
      || opts_.keyspace_given || next.point.keep_s != description_.point.keep_s
      || next.point.interval_s != description_.point.interval_s
      || next.description.secrets != description_.description.secrets
      || next.point.cluster_id != description_.point.cluster_id
      || next.point.new_keyspaces != was_new) {
    descriptions_.write(next, point_form::original);
    description_ = next;
    context_.expect_cluster(next.point.cluster_id);
  }
  described_epoch_ = status.epoch_number() + 1;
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

void archiver::announce() {
  auto now_ms = context_.now_ms();
  auto newest_ms = now_ms;
  uint64_t latest_ms = 0;
  for (const auto& [name, x] : keyspaces()) {
    newest_ms = std::min(newest_ms, x.points->state().complete_ms);
    latest_ms = std::max(latest_ms, x.points->state().point_ms);
  }
  context_.problems.attempt("the clock", [&] {
    if (latest_ms > now_ms + point_grace_ms)
      throw backup_error{"a wrong clock has dated the newest points in the "
                         "future, so --at cannot select "
                         "them; correct the clocks, and use a new location"};
  });
  wire::BackupRecord::Points next;
  next.set_problem(context_.problems.first());
  if (next.problem().empty() || healthy_ms_ == 0)
    healthy_ms_ = now_ms;
  auto interval_ms = 1000 * opts_.interval_s;
  next.set_oldest_ms(newest_ms != 0 ? oldest_ms_.load() : 0);
  next.set_newest_ms(newest_ms);
  // The first point may take hours.
  next.set_deadline_ms((newest_ms != 0 ? newest_ms : healthy_ms_)
                       + 3 * interval_ms + point_grace_ms);
  // Each announcement costs every node a write.
  if (now_ms - announced_ms_ < interval_ms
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
    try {
      work();
    } catch (const backup_error& error) {
      if (!error.is_data_loss())
        throw;
      print_warning("backup",
                    error.what() + std::string{"; taking a full point"});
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

void archiver::apply_retention() {
  auto keep_ms = 1000 * keep_s_;
  auto expire = [&] {
    auto followed = keyspaces();
    auto now_ms = context_.earliest_now_ms();
    auto cutoff_ms = now_ms - std::min(now_ms, keep_ms);
    expire_points(descriptions_, cutoff_ms);
    auto first = descriptions_.read(descriptions_.oldest());
    auto oldest_ms = std::max(first.time_ms, cutoff_ms);
    for (const auto& name : point_series::keyspaces_in(context_.location)) {
      point_series series{context_.location, name};
      expire_points(series, cutoff_ms);
      auto oldest = series.oldest();
      if (oldest != 0 && first.find(name) != nullptr)
        oldest_ms = std::max(oldest_ms, series.read(oldest).time_ms);
      else if (auto last = series.newest();
               last != 0 && followed.count(name) == 0
               && series.read(last).time_ms < cutoff_ms)
        series.remove_before(last + 1);
    }
    oldest_ms_ = oldest_ms;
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
      if (x.second.has_tables)
        context_.problems.attempt("tables in " + x.first, [&] {
          all.try_emplace(x.first, context_, x.first)
            .first->second.poll(*x.second.points);
        });
}

void archiver::run() {
  auto follow_cluster = [this] {
    if (described_epoch_ == 0)
      load_description();
    auto status = context_.describe();
    record_description(status);
    follow_keyspaces(status);
  };
  context_.location.store().lock("points");
  follow_cluster();
  std::vector<std::thread> threads;
  threads.emplace_back(&archiver::merge_points, this);
  threads.emplace_back(&archiver::apply_retention, this);
  // One keyspace must not pass for a backup of the cluster.
  if (!opts_.keyspace_given)
    threads.emplace_back(&archiver::run_table_jobs, this);
  while (sleep_unless_interrupted(archiver_tick_ms)) {
    context_.problems.attempt("the cluster", follow_cluster);
    if (!opts_.keyspace_given)
      context_.problems.attempt("the report to monitoring", [this] {
        announce();
      });
  }
  for (auto& thread : threads)
    thread.join();
}

} // namespace

void run_archiver(const backup_arguments& opts, client& kv) {
  archiver{opts, kv}.run();
}

} // namespace covey::client
