// covey backup: the keys of the cluster with their records, as files.

#include "covey/client/backup/part_writer.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/interrupt.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/command/table.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/client/import/json_lines.hpp"
#include "covey/core/base/utc_text.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <list>
#include <sys/file.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace covey::client {

namespace {

namespace fs = std::filesystem;

/// Backups from a whole one on; then comes another whole one.
constexpr size_t max_chain = 50;

/// Parts that are copied at once.
constexpr size_t workers = 4;
constexpr auto unfinished = ".unfinished";

std::string id_of_now() {
  return core::utc_text(std::time(nullptr), "%Y-%m-%dT%H-%M-%SZ");
}

std::string failure_of(const std::string& what, const std::string& path) {
  return "cannot " + what + " '" + path + "': " + std::strerror(errno);
}

bool sync_folder(const std::string& path) {
  auto fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  auto done = fd >= 0 && ::fsync(fd) == 0;
  if (fd >= 0)
    ::close(fd);
  return done;
}

/// An incremental backup must be able to delete the parts in its base, and must
/// have its rows in the same order. An older release that can read a backup
/// must be able to read its whole chain.
bool can_extend(const std::vector<backup_manifest>& chain,
                const backup_manifest& next) {
  for (const auto& base : chain) {
    if (base.format() > next.format())
      return false;
    for (const auto& ks : next.keyspaces)
      if (const auto* old = base.find(ks.settings.name());
          old != nullptr
          && (is_linearizable(old->settings) != is_linearizable(ks.settings)
              || old->settings.ordered() != ks.settings.ordered()))
        return false;
  }
  return true;
}

class backup_run {
public:
  backup_run(const options& opts, client& kv)
    : opts_(opts), kv_(kv), progress_(uint64_t{opts.rate_mb_per_s} << 20) {}
  ~backup_run() {
    if (lock_ >= 0)
      ::close(lock_);
  }
  backup_run(const backup_run&) = delete;
  backup_run& operator=(const backup_run&) = delete;

  int run();

private:
  using clock = std::chrono::steady_clock;

  struct task {
    backup_keyspace* keyspace;
    uint32_t part;
    /// Null unless the keyspace is linearizable.
    partition_snapshots* snapshots;
  };

  /// Each is false, and `problem_` tells, if it could not be done.
  bool ask_keyspaces();
  bool open_directory();
  bool check_owner();
  bool find_base();
  bool copy_all();
  bool publish();

  void work();
  void copy(const task& x);
  void show_progress();
  wire::BackupRecord totals() const;
  /// A failure only prints a warning, because the backup is complete.
  void tell_cluster() const;
  void summarize() const;
  bool fail(std::string why, errc code = errc::none);
  std::string folder() const {
    return opts_.directory + "/" + manifest_.id;
  }

  const options& opts_;
  client& kv_;
  backup_progress progress_;
  int lock_ = -1;
  std::vector<backup_manifest> before_;
  backup_manifest manifest_;
  std::vector<task> tasks_;
  std::atomic<size_t> next_task_{0};
  std::mutex mutex_;
  std::string problem_;
  errc code_ = errc::none;
  clock::time_point start_ = clock::now();
};

bool backup_run::fail(std::string why, errc code) {
  std::lock_guard<std::mutex> guard{mutex_};
  if (problem_.empty()) {
    problem_ = std::move(why);
    code_ = code;
  }
  return false;
}

bool backup_run::ask_keyspaces() {
  auto status = kv_.describe(opts_.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return fail(status.text(), code);
  manifest_.cluster = status.cluster();
  if (opts_.keyspace_given)
    manifest_.only = opts_.request.keyspace;
  auto has_cache = false;
  for (const auto& ks : status.keyspaces()) {
    if (opts_.keyspace_given && ks.name() != opts_.request.keyspace)
      continue;
    has_cache = has_cache || is_cache(ks);
    if (is_cache(ks))
      std::fprintf(stderr,
                   "covey: backup: skipped keyspace %s, which is a cache\n",
                   ks.name().c_str());
    else
      manifest_.keyspaces.emplace_back().settings = ks;
  }
  if (manifest_.keyspaces.empty() && has_cache)
    return fail(
      "a cache cannot be backed up; choose a keyspace with another policy");
  if (manifest_.keyspaces.empty())
    return fail("there is no keyspace " + opts_.request.keyspace,
                errc::unknown_keyspace);
  if (opts_.keyspace_given)
    return true;
  auto error = save_description(opts_, kv_, status, manifest_.description);
  return error.code == errc::none
         || fail("cannot save the users: " + error.text, error.code);
}

bool backup_run::open_directory() {
  const auto& path = opts_.directory;
  if (::mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return fail(failure_of("create", path));
  lock_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock_ < 0)
    return fail(failure_of("open", path));
  if (::flock(lock_, LOCK_EX | LOCK_NB) != 0)
    return fail("another 'covey backup' is writing to '" + path + "'");
  // What others were killed in the middle of.
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{path, ignored})
    if (entry.path().extension() == unfinished
        && is_backup_id(entry.path().stem().string())
        && fs::is_directory(entry.symlink_status(ignored)))
      fs::remove_all(entry.path(), ignored);
  return true;
}

/// Restores and retention go by the newest backup, so all backups in a
/// directory must cover the same data.
bool backup_run::check_owner() {
  std::string ignored;
  auto ids = backups_in(opts_.directory, ignored);
  std::optional<backup_manifest> newest;
  for (auto id = ids.rbegin(); id != ids.rend() && !newest; ++id)
    newest = read_manifest(opts_.directory + "/" + *id, ignored);
  if (newest && newest->cluster != manifest_.cluster)
    return fail("'" + opts_.directory + "' contains backups of cluster "
                + newest->cluster + ", not " + manifest_.cluster
                + "; use a separate directory for each cluster");
  if (newest && newest->only != manifest_.only)
    return fail(
      "'" + opts_.directory + "' contains backups of "
      + (newest->only.empty() ? "all keyspaces" : "keyspace " + newest->only)
      + "; use another directory");
  return true;
}

bool backup_run::find_base() {
  std::string why;
  auto earlier = backups_in(opts_.directory, why);
  manifest_.id = id_of_now();
  if (!earlier.empty() && manifest_.id <= earlier.back()) {
    // A second has to pass between two, unless the clock was set.
    std::this_thread::sleep_for(std::chrono::seconds{1});
    manifest_.id = id_of_now();
    if (manifest_.id <= earlier.back())
      return fail("the latest backup is dated " + earlier.back()
                  + ", which is in the future; check the clock");
  }
  if (earlier.empty() || opts_.full)
    return true;
  before_ = backup_chain(opts_.directory, {}, why);
  if (before_.empty())
    return fail(why + "; use --full to take a full backup");
  // Each takes longer to read, and one that is damaged spoils those after it.
  if (before_.size() >= max_chain || !can_extend(before_, manifest_)) {
    before_.clear();
    return true;
  }
  manifest_.base = before_.back().id;
  return true;
}

void backup_run::copy(const task& x) {
  auto how = opts_.request;
  how.keyspace = x.keyspace->settings.name();
  // What was acknowledged before the backup began is in it.
  if (opts_.consistency.empty())
    how.level = {core::consistency_level::quorum, 0};
  constexpr uint32_t slots_each = core::slot_count / parts_of_keyspace;
  auto& part = x.keyspace->parts[x.part];
  auto done
    = copy_part(kv_,
                {how, slot_rule_of(x.keyspace->settings), x.part * slots_each,
                 (x.part + 1) * slots_each, x.snapshots},
                chain_reader{opts_.directory, before_, how.keyspace, x.part},
                folder() + unfinished + "/" + part.file, progress_);
  if (!done.why.empty() || done.code != errc::none) {
    // A leader's refusal of a snapshot says itself what to do.
    if (x.snapshots != nullptr && done.code == errc::bad_message) {
      fail("keyspace " + how.keyspace + ": " + done.why);
      return;
    }
    auto is_base = done.code == errc::none && !manifest_.base.empty();
    fail(done.why + (is_base ? "; use --full to take a full backup" : ""),
         done.code);
    return;
  }
  part.rows = done.file.rows;
  part.bytes = done.file.bytes;
  std::lock_guard<std::mutex> guard{mutex_};
  x.keyspace->keys += done.keys;
}

void backup_run::work() {
  for (auto i = next_task_++; i < tasks_.size() && !progress_.stopped;
       i = next_task_++)
    copy(tasks_[i]);
}

void backup_run::show_progress() {
  auto slots = tasks_.size() * core::slot_count / parts_of_keyspace;
  std::fprintf(stderr, "\r\033[K%llu keys, %.0f%%",
               static_cast<unsigned long long>(progress_.keys),
               100.0 * static_cast<double>(progress_.slots)
                 / static_cast<double>(slots));
  std::fflush(stderr);
}

bool backup_run::copy_all() {
  if (::mkdir((folder() + unfinished).c_str(), S_IRWXU) != 0)
    return fail(failure_of("create", folder() + unfinished));
  std::list<partition_snapshots> all_snapshots;
  for (auto& ks : manifest_.keyspaces) {
    auto how = opts_.request;
    how.keyspace = ks.settings.name();
    auto* snapshots = is_linearizable(ks.settings)
                        ? &all_snapshots.emplace_back(kv_, how, ks.settings)
                        : nullptr;
    ks.parts.resize(parts_of_keyspace);
    for (uint32_t i = 0; i < parts_of_keyspace; ++i) {
      ks.parts[i].file = ks.settings.name() + "-" + std::to_string(i) + ".rows";
      tasks_.push_back({&ks, i, snapshots});
    }
  }
  std::atomic<size_t> at_work{workers};
  std::vector<std::thread> threads;
  for (size_t i = 0; i < workers; ++i)
    threads.emplace_back([this, &at_work] {
      work();
      --at_work;
    });
  auto terminal = ::isatty(STDERR_FILENO) == 1;
  constexpr auto look = std::chrono::milliseconds{100};
  for (int n = 1; at_work > 0; ++n) {
    std::this_thread::sleep_for(look);
    if (was_interrupted())
      progress_.stopped = true;
    if (terminal && n % 10 == 0)
      show_progress();
  }
  for (auto& thread : threads)
    thread.join();
  if (terminal)
    std::fputs("\r\033[K", stderr);
  if (was_interrupted())
    return fail("interrupted");
  return problem_.empty();
}

bool backup_run::publish() {
  auto unpublished = folder() + unfinished;
  auto path = unpublished + "/manifest.json";
  auto text = to_json(manifest_);
  file_ptr file{std::fopen(path.c_str(), "wxe")};
  if (file == nullptr
      || std::fwrite(text.data(), 1, text.size(), file.get()) != text.size()
      || std::fflush(file.get()) != 0 || ::fsync(::fileno(file.get())) != 0
      || !sync_folder(unpublished))
    return fail(failure_of("write", path));
  if (::rename(unpublished.c_str(), folder().c_str()) != 0
      || !sync_folder(opts_.directory))
    return fail(failure_of("write", folder()));
  return true;
}

wire::BackupRecord backup_run::totals() const {
  wire::BackupRecord result;
  result.set_id(manifest_.id);
  result.set_incremental(!manifest_.base.empty());
  for (const auto& ks : manifest_.keyspaces) {
    result.set_keys(result.keys() + ks.keys);
    for (const auto& part : ks.parts)
      result.set_bytes(result.bytes() + part.bytes);
  }
  return result;
}

void backup_run::tell_cluster() const {
  // One keyspace must not pass for a backup of the cluster.
  if (opts_.keyspace_given)
    return;
  wire::StatusRequest request;
  request.set_basic(true);
  *request.mutable_completed_backup() = totals();
  auto reply = kv_.status(opts_.request, std::move(request));
  if (reply.backup_recorded())
    return;
  std::fprintf(stderr,
               "covey: backup: the backup is complete, but the cluster has not "
               "recorded it for monitoring: %s\n",
               reply.code() != 0 ? reply.text().c_str()
                                 : "the node runs an older release");
}

void backup_run::summarize() const {
  auto total = totals();
  auto keys = total.keys();
  auto bytes = total.bytes();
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

int backup_run::run() {
  catch_interrupt();
  if (ask_keyspaces() && open_directory() && check_owner() && find_base()
      && copy_all() && publish()) {
    summarize();
    tell_cluster();
    return exits::done;
  }
  std::error_code ignored;
  if (!manifest_.id.empty())
    fs::remove_all(folder() + unfinished, ignored);
  if (code_ != errc::none)
    return report("backup", {code_, problem_, false, false});
  std::fprintf(stderr, "covey: backup: %s. Nothing was backed up.\n",
               problem_.c_str());
  return exits::unavailable;
}

} // namespace

int run_backup(const options& opts, client& kv) {
  return backup_run{opts, kv}.run();
}

} // namespace covey::client
