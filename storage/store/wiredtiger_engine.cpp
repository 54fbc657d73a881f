#include "covey/storage/store/wiredtiger_engine.hpp"

#include "covey/core/base/check.hpp"
#include "covey/storage/cached_files.hpp"
#include "covey/storage/failure_log.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/migration/old_layouts.hpp"
#include "covey/storage/runs/run_store.hpp"
#include "covey/storage/upkeep/store_upkeep.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/connection.hpp"
#include "covey/storage/wiredtiger/file_watch.hpp"
#include "covey/storage/wiredtiger/files.hpp"
#include "covey/storage/wiredtiger/statistics.hpp"
#include "covey/storage/wiredtiger/tree_shrinker.hpp"
#include "covey/storage/wiredtiger/trees.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <map>
#include <mutex>
#include <thread>

namespace covey::storage {

namespace {

using steady = std::chrono::steady_clock;

// When fsync is switched off: a flush after the period syncs all the same, and
// if none comes, the disk is never behind for longer than the limit.
constexpr std::chrono::milliseconds sync_period{750};
constexpr std::chrono::milliseconds sync_limit{1000};

/// Fewer bytes of changed pages are not worth a checkpoint of their own.
constexpr uint64_t worth_saving = 16 << 20;

/// The disk space that WiredTiger will take even if no more writes come.
uint64_t disk_bytes_for(const write_backlog& backlog,
                        const wiredtiger_options& options) {
  // Pages are padded to multiples of 4 KB: one with 4.1 KB takes 8 KB.
  constexpr uint64_t padding_factor = 2;
  return padding_factor * backlog.dirty_bytes
         + backlog.log_files_to_prepare * (options.log_file_mb << 20);
}

/// WiredTiger's log files, including those that it has prepared.
uint64_t log_file_bytes(const std::string& directory) {
  uint64_t result = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator i{directory, error}, end;
       !error && i != end; i.increment(error)) {
    auto name = i->path().filename().string();
    if (name.rfind("WiredTigerLog.", 0) != 0
        && name.rfind("WiredTigerPreplog.", 0) != 0)
      continue;
    // The log server may have removed the file meanwhile.
    std::error_code is_gone;
    auto size = i->file_size(is_gone);
    result += is_gone ? 0 : size;
  }
  return result;
}

class wiredtiger_engine final : public engine {
public:
  /// Takes over `connection`. `start` must be called before anything else.
  wiredtiger_engine(const wiredtiger_options& options,
                    std::unique_ptr<wiredtiger_connection> connection)
    : options_(options), connection_(std::move(connection)),
      flush_session_(connection_->open_session()),
      upkeep_session_(connection_->open_session()),
      checkpoint_session_(connection_->open_session()),
      partition_files_(options.directory, {"run.rows."},
                       options.cache_mb << 20),
      runs_(std::make_unique<run_store>(options_, *connection_, [this] {
        sync();
      })) {
    COVEY_CHECK(flush_session_ != nullptr && upkeep_session_ != nullptr
                && checkpoint_session_ != nullptr);
    std::chrono::seconds interval{options_.checkpoint_interval_s};
    for (auto table : {system_table, partition_log_table})
      shrinkers_.try_emplace(table, table_uri(table), interval);
  }

  ~wiredtiger_engine() override {
    upkeep_.reset();
    saver_.stop();
    runs_.reset();
    {
      std::lock_guard<std::mutex> lock{flush_mutex_};
      stopping_ = true;
    }
    wake_.notify_one();
    if (syncer_.joinable())
      syncer_.join();
    COVEY_CHECK(connection_->open_sessions == 0);
    // Closing makes a checkpoint too, but beside the engine's own threads.
    checkpoint();
  }

  /// Creates the tables of a new store, or opens each of a used one. Empty, or
  /// what is wrong.
  failure start(store_state state) {
    auto error = open_system_table(*connection_, options_, state);
    if (error.empty() && options_.verify)
      error = options_.verify(*this);
    if (error.empty())
      error = adopt_current_format(*connection_, options_);
    if (error.empty())
      error = runs_->recover(state);
    if (!error.empty())
      return error;
    if (state == store_state::created)
      checkpoint();
    if (error = connection_->start_checkpoints(); !error.empty())
      return error;
    if (!options_.fsync)
      syncer_ = std::thread{[this] {
        sync_now_and_then();
      }};
    connection_->start_serving();
    auto list_trees = [this] {
      auto result = data_tables();
      result.push_back(system_table);
      return result;
    };
    if (options_.compacts) {
      runs_->start_threads();
      upkeep_ = std::make_unique<store_upkeep>(
        upkeep_context{options_, *connection_, *runs_, list_trees, [this] {
                         sync();
                       }});
    }
    saver_.start("covey.trees", [this] {
      save_and_shrink();
      return false;
    });
    return {};
  }

  std::unique_ptr<session> open_session() override {
    return runs_->open_session();
  }

  bool flush() override {
    std::lock_guard<std::mutex> lock{flush_mutex_};
    bool sync = options_.fsync || steady::now() - last_sync_ >= sync_period
                || connection_->needs_sync_for_new_files();
    flush_locked(sync);
    return sync;
  }

  void sync() override {
    std::lock_guard<std::mutex> lock{flush_mutex_};
    flush_locked(true);
  }

  status add_partition_tables() override {
    std::lock_guard<std::mutex> lock{upkeep_mutex_};
    if (int code = create_tree(upkeep_session_, options_, partition_log_table);
        code != 0)
      return connection_->translate(code);
    has_partition_tables_ = true;
    return status::ok;
  }

  std::unique_ptr<session> open_partition_session() override {
    return runs_->open_partition_session();
  }

  bool partition_tables_are_cached() const override {
    return partition_files_.are_cached();
  }

  uint32_t shards() const override {
    return options_.shards;
  }

  bool disk_is_full() override {
    // All shards ask on the same tick, and must not wait for each other.
    std::unique_lock<std::mutex> lock{space_mutex_, std::try_to_lock};
    if (!lock)
      return connection_->disk_full;
    auto free = free_bytes(options_.directory);
    auto full = free && !has_room(*free);
    if (connection_->disk_full.exchange(full) != full)
      connection_->log(
        full ? "the disk of " + options_.directory
                 + " is full: writes are rejected until space is freed"
             : "the disk of " + options_.directory
                 + " has free space again: writes are accepted",
        full);
    return full;
  }

  bool is_known_full() const override {
    return connection_->disk_full;
  }

  uint64_t disk_room() const override {
    return disk_room_;
  }

  bool reserve_is_low() const override {
    return reserve_is_low_;
  }

  std::vector<damaged_range> damaged_rows(table_id id) const override {
    if (segment_damage::latest_number() != 0)
      for (const auto* table : runs_->all_tables())
        if (table->id() == id)
          return table->view()->runs->unrepaired_damage();
    return {};
  }

  erasure_control* erasure() override {
    return upkeep_.get();
  }

  void checkpoint() override {
    std::lock_guard<std::mutex> lock{checkpoint_mutex_};
    int code = checkpoint_session_->checkpoint(checkpoint_session_, nullptr);
    if (connection_->translate(code) != status::ok)
      connection_->log("a checkpoint of the store in " + options_.directory
                         + " failed: " + connection_->reason(code),
                       true);
  }

  statistics read_statistics() override {
    std::lock_guard<std::mutex> lock{upkeep_mutex_};
    auto result = read_wiredtiger_statistics(upkeep_session_);
    uint64_t bytes = runs_->disk_bytes();
    for (auto table : data_tables())
      bytes += read_table_bytes(upkeep_session_, table_uri(table));
    result.emplace_back("table_bytes", bytes);
    result.emplace_back("reusable_bytes", reusable_bytes_locked());
    result.emplace_back("partitions_cached", partition_tables_are_cached());
    auto free = free_bytes(options_.directory).value_or(0);
    result.emplace_back("disk_free_bytes", free);
    auto usable = bytes + log_file_bytes(options_.directory) + free;
    result.emplace_back("disk_capacity_bytes",
                        usable - std::min(usable, options_.min_free_mb << 20));
    runs_->add_statistics(result);
    uint64_t damaged = 0;
    uint64_t lost = 0;
    for (const auto* table : runs_->all_tables())
      for (const auto& range : damaged_rows(table->id())) {
        ++damaged;
        lost += range.state == damage_state::lost ? 1 : 0;
      }
    result.emplace_back("damaged_ranges", damaged);
    result.emplace_back("lost_ranges", lost);
    if (upkeep_)
      upkeep_->add_statistics(result);
    return result;
  }

private:
  /// Whether writes may be accepted with so many bytes free. Beside the floor
  /// there must be room for the next log files, and for the pages that are
  /// changed in memory alone, which the next checkpoint writes to new places.
  /// An engine that finds no room for either panics.
  bool has_room(uint64_t free) {
    auto floor = options_.min_free_mb << 20;
    auto last_resort = floor / 6 + runs_->rewrite_space();
    connection_->disk_exhausted = floor != 0 && free < last_resort;
    reserve_is_low_ = free < last_resort + floor / 12;
    if (floor == 0) {
      disk_room_ = free;
      return true;
    }
    write_backlog backlog;
    {
      std::lock_guard<std::mutex> lock{upkeep_mutex_};
      backlog = read_write_backlog(upkeep_session_);
    }
    // Not back and forth with every megabyte.
    auto margin = connection_->disk_full ? floor / 16 : 0;
    // Compaction may use half of the floor.
    auto working = runs_->working_space();
    auto needed = std::max(floor, floor / 2 + working) + margin
                  + disk_bytes_for(backlog, options_);
    disk_room_ = free - std::min<uint64_t>(free, needed);
    // A checkpoint shows what the changed pages take, and frees the log.
    auto worthwhile = backlog.dirty_bytes > worth_saving
                      || backlog.logged_bytes > logged_at_save_ + worth_saving;
    if (worthwhile && free < needed + backlog.dirty_bytes) {
      logged_at_save_ = backlog.logged_bytes;
      save_wanted_ = true;
      saver_.wake();
    }
    return free >= needed
           || (free >= floor / 2 && free + reusable_bytes() >= needed);
  }

  /// What was deleted leaves room in the tables' files. The engine does not
  /// always find a place there that is large enough: half of it counts.
  uint64_t reusable_bytes() {
    std::lock_guard<std::mutex> lock{upkeep_mutex_};
    return reusable_bytes_locked() / 2;
  }

  uint64_t reusable_bytes_locked() {
    uint64_t result = 0;
    for (auto table : data_tables())
      result += read_reusable_bytes(upkeep_session_, table_uri(table));
    return result;
  }

  /// The B-trees that hold users' data.
  std::vector<table_id> data_tables() const {
    if (!has_partition_tables_)
      return {};
    return {partition_log_table};
  }

  void save_and_shrink() {
    if (save_wanted_) {
      checkpoint();
      save_wanted_ = false;
    }
    std::lock_guard<std::mutex> lock{checkpoint_mutex_};
    missing_files_.step(checkpoint_session_, options_, steady::now());
    for (auto& [table, shrinker] : shrinkers_)
      if (options_.compacts && !saver_.stopping()
          && (table == system_table || has_partition_tables_))
        shrinker.step(checkpoint_session_, steady::now());
  }

  void flush_locked(bool sync) {
    connection_->flush_log(flush_session_, sync);
    behind_ = !sync;
    if (sync)
      last_sync_ = steady::now();
  }

  /// Syncs what the last flush of a busy time only wrote.
  void sync_now_and_then() {
    std::unique_lock<std::mutex> lock{flush_mutex_};
    while (!stopping_) {
      auto due = last_sync_ + sync_limit;
      wake_.wait_until(lock, std::max(due, steady::now() + sync_limit / 4));
      if (behind_ && steady::now() - last_sync_ >= sync_limit)
        flush_locked(true);
    }
  }

  wiredtiger_options options_;
  std::unique_ptr<wiredtiger_connection> connection_;
  std::mutex flush_mutex_;
  WT_SESSION* flush_session_;
  steady::time_point last_sync_{};
  /// Whether something was written and not synced.
  bool behind_ = false;
  bool stopping_ = false;
  std::condition_variable wake_;
  std::thread syncer_;
  /// Held while free space is checked.
  std::mutex space_mutex_;
  std::atomic<bool> reserve_is_low_{false};
  std::atomic<uint64_t> disk_room_{UINT64_MAX};
  std::mutex upkeep_mutex_;
  /// For what never takes long.
  WT_SESSION* upkeep_session_;
  std::atomic<bool> has_partition_tables_{false};
  std::mutex checkpoint_mutex_;
  WT_SESSION* checkpoint_session_;
  cached_files partition_files_;
  std::atomic<bool> save_wanted_{false};
  std::atomic<uint64_t> logged_at_save_{0};
  std::map<table_id, tree_shrinker> shrinkers_;
  wiredtiger_file_watch missing_files_;
  /// Writes checkpoints that make room, and runs the shrinkers and the watch.
  background_worker saver_;
  /// Null only while the engine is destroyed.
  std::unique_ptr<run_store> runs_;
  /// Null unless `options_.compacts`.
  std::unique_ptr<store_upkeep> upkeep_;
};

/// Opens the connection a second time if its files have got new IDs.
std::unique_ptr<wiredtiger_connection>
open_with_file_ids(const wiredtiger_options& options, failure& error) {
  for (int attempt = 1;; ++attempt) {
    auto result = wiredtiger_connection::open(options, error);
    if (!result || !options.compacts)
      return result;
    auto* session = result->open_session();
    COVEY_CHECK(session != nullptr);
    auto must_reopen = result->files.prepare(session);
    if (!result->panicked())
      session->close(session, nullptr);
    if (!result->panicked() && !must_reopen)
      return result;
    if (result->panicked() || attempt == 2) {
      error = result->explain("the files of the store in " + options.directory
                                + " cannot be given their IDs",
                              EIO);
      // Closing it might hang, and its threads still run: leave it in memory.
      if (result->panicked())
        static_cast<void>(result.release());
      return nullptr;
    }
    result->log("the files of the store in " + options.directory
                  + " have got lower IDs, so later starts need less memory",
                false);
  }
}

} // namespace

std::unique_ptr<engine> open_wiredtiger(const wiredtiger_options& options,
                                        failure& error) {
  if (options.shards == 0 || options.shards > max_marked_shards) {
    error = "storage.shards is " + std::to_string(options.shards)
            + ": it must be between 1 and " + std::to_string(max_marked_shards);
    return nullptr;
  }
  error = {};
  auto state = prepare_store(options, stored_format(options.directory), error);
  if (state)
    error = reject_old_tables(options.directory);
  if (!state || !error.empty())
    return nullptr;
  auto connection = open_with_file_ids(options, error);
  if (!connection)
    return nullptr;
  const auto& events = *connection;
  auto result
    = std::make_unique<wiredtiger_engine>(options, std::move(connection));
  error = result->start(*state);
  if (error.empty())
    return result;
  // A full disk can stop one of WiredTiger's own threads. Whichever step comes
  // next then fails, without knowing the cause.
  if (events.found_no_space())
    error = events.explain(
      "the store in " + options.directory + " cannot be opened", ENOSPC);
  if (events.panicked()) {
    // Closing it might hang, and its threads still run: leave it in memory.
    static_cast<void>(result.release());
  }
  return nullptr;
}

} // namespace covey::storage
