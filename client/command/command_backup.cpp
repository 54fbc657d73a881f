// covey backup: the keys of the cluster with their records, as files.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/archive_context.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/base/utc_text.hpp"
#include "covey/messages/backup_update.hpp"

#include <thread>

namespace covey::client {

namespace {

/// Backups from a whole one on; then comes another whole one.
constexpr size_t max_chain = 50;
/// Without a lock, a younger unfinished backup may still be running.
constexpr std::time_t max_backup_duration_s = std::time_t{7} * 24 * 3600;

std::string id_of_time(std::time_t unix_s
                       = static_cast<std::time_t>(wall_clock_ms() / 1000)) {
  return core::utc_text(unix_s, "%Y-%m-%dT%H-%M-%SZ");
}

/// An incremental backup must be able to delete the parts in its base, and must
/// have its rows in the same order.
bool can_extend(const backup_chain& chain, const backup_manifest& next) {
  for (const auto& base : chain)
    for (const auto& ks : next.keyspaces)
      if (const auto* old = base.find(ks.settings.name());
          old != nullptr
          && (is_linearizable(old->settings) != is_linearizable(ks.settings)
              || old->settings.ordered() != ks.settings.ordered()))
        return false;
  return true;
}

class backup_run {
public:
  backup_run(const backup_arguments& opts, client& kv)
    : opts_(opts), kv_(kv), location_(opts.location) {}

  void run();

private:
  using clock = std::chrono::steady_clock;

  void remove_leftovers();
  void find_base(const std::vector<std::string>& earlier);
  void copy_all(const std::string& folder);
  /// Writes a backup that is not a point.
  void write_folder(const wire::StatusReply& status);
  completed_backup totals() const;
  /// A failure only prints a warning, because the backup is complete.
  void tell_cluster() const;
  void summarize() const;

  const backup_arguments& opts_;
  client& kv_;
  backup_location location_;
  object_store& store_ = location_.store();
  backup_chain before_;
  backup_manifest manifest_;
  clock::time_point start_ = clock::now();
  /// On the cluster's clock.
  uint64_t began_ms_ = 0;
};

void backup_run::remove_leftovers() {
  auto is_locked = store_.lock({});
  auto abandoned = id_of_time(std::time(nullptr) - max_backup_duration_s);
  for (const auto& name : store_.list({})) {
    auto id = name.substr(0, abandoned.size());
    if (!is_backup_id(id) || name != id + unfinished_suffix
        || (!is_locked && id > abandoned))
      continue;
    if (!is_locked)
      store_.remove_all(id);
    store_.remove_all(name);
  }
}

void backup_run::find_base(const std::vector<std::string>& earlier) {
  manifest_.id = id_of_time();
  if (!earlier.empty() && manifest_.id <= earlier.back()) {
    // A second has to pass between two, unless the clock was set.
    std::this_thread::sleep_for(std::chrono::seconds{1});
    manifest_.id = id_of_time();
    if (manifest_.id <= earlier.back())
      throw tool_error{"the latest backup is dated " + earlier.back()
                       + ", which is in the future; check the clock"};
  }
  if (earlier.empty() || opts_.full)
    return;
  std::string why;
  auto chain = location_.chain(earlier.back(), why);
  if (!why.empty())
    throw tool_error{why, tool_error::kind::damaged};
  // Each takes longer to read, and one that is damaged spoils those after it.
  if (chain.size() >= max_chain || !can_extend(chain, manifest_))
    return;
  manifest_.base = chain.back().id;
  before_ = std::move(chain);
}

void backup_run::copy_all(const std::string& folder) {
  shared_rate rate{opts_.rate_mb_per_s};
  for (auto& ks : manifest_.keyspaces) {
    auto how = backup_requests(opts_, ks.settings.name());
    auto snapshots
      = is_linearizable(ks.settings)
          ? std::make_unique<partition_snapshots>(kv_, how, ks.settings)
          : nullptr;
    ks = keyspace_copy{{kv_, how, ks.settings, snapshots.get(), rate},
                       location_.target(manifest_, folder, how.keyspace),
                       false}
           .scan(before_);
  }
  manifest_.time_ms = wall_clock_ms();
  location_.write(folder + "/manifest.json", manifest_);
}

completed_backup backup_run::totals() const {
  completed_backup result;
  result.id = manifest_.id;
  result.began_ms = began_ms_;
  result.is_incremental = !manifest_.base.empty();
  for (const auto& ks : manifest_.keyspaces) {
    result.keys += ks.keys;
    result.bytes += ks.bytes();
  }
  return result;
}

void backup_run::tell_cluster() const {
  // One keyspace must not pass for a backup of the cluster.
  if (opts_.keyspace_given)
    return;
  auto reply = kv_.status(opts_.request, encode_backup_update({totals()}));
  if (reply.backup_recorded())
    return;
  std::fprintf(stderr,
               "covey: backup: the backup is complete, but the cluster has not "
               "recorded it for monitoring: %s\n",
               reply.text().c_str());
}

void backup_run::summarize() const {
  auto total = totals();
  auto keys = total.keys;
  auto bytes = total.bytes;
  uint64_t rows = 0;
  for (const auto& ks : manifest_.keyspaces)
    for (const auto& part : ks.parts)
      rows += part.rows;
  auto seconds = std::chrono::duration<double>(clock::now() - start_).count();
  if (opts_.json) {
    nlohmann::ordered_json object{{"id", manifest_.id}};
    if (!manifest_.base.empty())
      object["base"] = manifest_.base;
    object["keys"] = keys;
    object["rows_written"] = rows;
    object["bytes"] = bytes;
    object["seconds"] = seconds;
    print(json_text(object) + '\n');
    return;
  }
  std::printf("%s: %llu keys, ", manifest_.id.c_str(),
              static_cast<unsigned long long>(keys));
  if (!manifest_.base.empty())
    std::printf("%llu changed since %s, ",
                static_cast<unsigned long long>(rows), manifest_.base.c_str());
  std::printf("%s, %.1f s\n", show_bytes(bytes).c_str(), seconds);
}

void backup_run::write_folder(const wire::StatusReply& status) {
  if (status.has_backup())
    manifest_.point.cluster_id = status.cluster_id();
  add_description(opts_, kv_, status, manifest_);
  remove_leftovers();
  check_owner(location_, owner_of_backups(location_), status, manifest_.only);
  find_base(location_.backups());
  auto folder = store_.stage(manifest_.id);
  try {
    copy_all(folder);
  } catch (const tool_error&) {
    try {
      store_.remove_all(folder);
      store_.remove(manifest_.id + unfinished_suffix);
    } catch (const tool_error&) {
      // A later backup removes the rest.
    }
    throw;
  }
  store_.publish(manifest_.id);
}

void backup_run::run() {
  auto status = checked_reply(kv_.describe(opts_.request));
  // A new cluster has no `backup`, and needs no ID, until it has a version.
  if (status.has_backup() && status.cluster_id() == 0)
    status = describe_with_id(opts_, kv_);
  for (const auto& ks : status.keyspaces())
    if (is_cache(ks)
        && (!opts_.keyspace_given || ks.name() == opts_.request.keyspace))
      std::fprintf(stderr,
                   "covey: backup: skipped keyspace %s, which is a cache\n",
                   ks.name().c_str());
  manifest_ = manifest_of_cluster(opts_, status);
  auto points = owner_of_points(location_);
  check_owner(location_, points, status, manifest_.only);
  began_ms_ = status.clock_us() / 1000;
  if (points.point.number == 0) {
    write_folder(status);
  } else if (!opts_.full) {
    manifest_ = take_points_now(opts_, kv_, manifest_);
  } else {
    // An ID has whole seconds, and must not date the backup before older
    // points.
    std::this_thread::sleep_for(
      std::chrono::milliseconds{1000 - wall_clock_ms() % 1000});
    write_folder(status);
    try {
      take_points_now(opts_, kv_, manifest_);
    } catch (const tool_error& error) {
      throw tool_error{
        "backup " + manifest_.id
          + " is complete, but a standby needs points, which have failed: "
          + error.what(),
        errc::unavailable};
    }
  }
  summarize();
  tell_cluster();
}

} // namespace

int run_backup(const options& all, client& kv) {
  const auto& opts = all.backup;
  catch_interrupt();
  try {
    if (opts.unfollows)
      announce_points(opts, kv, {});
    else if (opts.follows)
      run_archiver(opts, kv);
    else
      backup_run{opts, kv}.run();
    return exits::done;
  } catch (const tool_error& error) {
    if (error.code != errc::none || opts.follows)
      return report_failure(opts.command, error);
    return report_failure(
      opts.command,
      tool_error{error.what()
                 + std::string{error.is_data_loss()
                                 ? "; use --full to take a full backup"
                                 : ""}
                 + ". Nothing was backed up"});
  }
}

} // namespace covey::client
