#include "covey/storage/migration/reshard.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/migration/system_table_copy.hpp"
#include "covey/storage/runs/run_loader.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <algorithm>
#include <numeric>
#include <set>

namespace covey::storage {

namespace {

/// The new store is only appended to, so it needs little cache.
constexpr uint64_t staging_cache_mb = 64;

/// Reads the records of the old shards in the order of the new ones.
class record_splitter {
public:
  record_splitter(row_source& from, shard_counts shards)
    : from_(from), shards_(shards) {}

  /// Must be called first.
  failure find_groups() {
    failure error;
    for (table_id table = 0; table < shards_.before; ++table)
      for (uint64_t group = 0; group <= UINT32_MAX && error.empty(); ++group) {
        auto key = from_.first_key(
          table, slot_begin(static_cast<uint32_t>(group), 0), error);
        if (key.size() < sizeof(uint32_t))
          break;
        group = *groups_.insert(core::byte_reader{key}.u32()).first;
      }
    return error;
  }

  /// Passes the records of a new shard to `sink`, in key order.
  failure read(uint32_t shard, const row_sink& sink) {
    failure error;
    for (auto group : groups_)
      for (table_id old = 0; old < shards_.before && error.empty(); ++old) {
        auto first = std::max(core::first_slot_of(shard, shards_.after),
                              core::first_slot_of(old, shards_.before));
        auto end = std::min(core::first_slot_of(shard + 1, shards_.after),
                            core::first_slot_of(old + 1, shards_.before));
        if (first < end)
          error = from_.read(old, slot_begin(group, first),
                             slot_begin(group, end), sink);
      }
    return error;
  }

private:
  row_source& from_;
  shard_counts shards_;
  std::set<uint32_t> groups_;
};

/// Builds the new store in the staging directory.
class store_builder {
public:
  store_builder(engine& old, const wiredtiger_options& wanted,
                const progress_callback& progress)
    : old_(old), directory_(wanted.directory),
      options_(wanted), shards_{old.shards(), wanted.shards},
      from_(old, progress), records_(from_, shards_),
      keeps_rows_in_runs_(wanted.allows_rows_in_runs
                          && has_rows_in_runs(directory_)) {
    options_.directory = staging_directory(directory_);
    options_.memtable_kb = memtable_limit(wanted) >> 10;
    options_.cache_mb = std::min(options_.cache_mb, staging_cache_mb);
    options_.compacts = false;
    if (options_.type == table_type::automatic)
      options_.type = stored_table_type(directory_);
  }

  failure run() {
    auto error = records_.find_groups();
    if (error.empty())
      error = fill_trees();
    if (error.empty() && options_.type == table_type::runs)
      error = fill_runs();
    return error.empty() ? write_markers() : error;
  }

private:
  /// Creates the store, and fills every table that is not a sorted run.
  failure fill_trees() {
    failure error;
    auto store = open_wiredtiger(options_, error);
    if (!store)
      return error;
    row_writer to{store->open_session()};
    auto into = [&to](table_id table) {
      return [&to, table](std::string_view key, std::string_view value) {
        return to.put(table, key, value);
      };
    };
    for (auto table : {partition_log_table, partition_rows_table}) {
      if (!error.empty()
          || !file_exists(directory_ + "/" + table_name(table) + ".wt"))
        continue;
      // A crash may have interrupted the creation of the old tables.
      if (old_.add_partition_tables() != status::ok
          || store->add_partition_tables() != status::ok)
        return unwritable_store();
      if (table != partition_rows_table || !keeps_rows_in_runs_)
        error = from_.read(table, {}, {}, into(table));
    }
    if (error.empty())
      error = copy_system_table(from_, to, shards_, commits_);
    if (!store->has_sorted_runs())
      for (table_id shard = 0; shard < shards_.after && error.empty(); ++shard)
        error = records_.read(shard, into(shard));
    if (error.empty())
      error = to.commit();
    store->sync();
    return error;
  }

  failure fill_runs() {
    failure error;
    auto loader = run_loader::open(options_, error);
    std::vector<table_id> tables(shards_.after);
    std::iota(tables.begin(), tables.end(), 0);
    if (keeps_rows_in_runs_)
      tables.push_back(partition_rows_table);
    for (auto table : tables) {
      auto add = [&loader, table](auto key, auto value) {
        return loader->add(table, key, value);
      };
      if (error.empty())
        error = holds_records(table) ? records_.read(table, add)
                                     : from_.read(table, {}, {}, add);
      if (error.empty())
        error = loader->finish(table);
    }
    if (error.empty() && keeps_rows_in_runs_)
      error = record_rows_in_runs(options_);
    return error.empty() ? loader->sync() : error;
  }

  failure write_markers() {
    failure error;
    auto old = marker_file::open(directory_, error);
    auto file
      = old ? marker_file::open(options_.directory, error) : std::nullopt;
    if (!file)
      return error;
    auto marks = old->read().value_or(markers{});
    marks.flushed.assign(shards_.after, 0);
    marks.flushed.front() = commits_;
    return file->write(marks, true) ? failure{} : unwritable_store();
  }

  engine& old_;
  std::string directory_;
  /// Of the new store.
  wiredtiger_options options_;
  shard_counts shards_;
  row_source from_;
  record_splitter records_;
  bool keeps_rows_in_runs_;
  uint64_t commits_ = 0;
};

failure check_room_to_reshard(const wiredtiger_options& options) {
  constexpr uint64_t log_files = 3;
  auto bytes = table_file_bytes(options.directory);
  auto restores_tree
    = !options.allows_rows_in_runs && has_rows_in_runs(options.directory);
  // The pages of a B-tree are not full.
  auto needed
    = bytes + (restores_tree ? bytes / 4 : 0)
      + ((options.min_free_mb + log_files * options.log_file_mb) << 20);
  auto free = free_bytes(options.directory).value_or(needed);
  if (free >= needed)
    return {};
  return "it needs " + std::to_string((needed >> 20) + 1)
         + " MB of free disk space, but " + std::to_string(free >> 20)
         + " MB are free: free some space, or set "
         + (restores_tree ? "storage.linearizable-runs to true"
                          : "storage.shards to 0");
}

/// Returns a failure that is never damage, which would set the old store aside.
failure stage_store(engine& old, const wiredtiger_options& wanted,
                    const progress_callback& progress) {
  auto error = check_room_to_reshard(wanted);
  if (error.empty())
    error = store_builder{old, wanted, progress}.run();
  if (error.empty())
    return error;
  return {error.kind == failure_kind::damage ? failure_kind::passing
                                             : error.kind,
          "the store in " + wanted.directory + " was not rewritten with "
            + std::to_string(wanted.shards)
            + " shards, and is unchanged: " + error.text};
}

std::unique_ptr<directory_lock> lock_and_recover(const std::string& directory,
                                                 failure& error) {
  auto lock = directory_lock::acquire(directory, error);
  if (lock)
    error = finish_swap(directory);
  else
    error.text = "data directory " + directory + ": " + error.text;
  return lock;
}

} // namespace

failure recover_from_reshard(const std::string& directory) {
  failure error;
  if (has_unfinished_swap(directory))
    lock_and_recover(directory, error);
  return error;
}

failure reshard(const directory_options& options,
                const progress_callback& progress) {
  const auto& directory = options.engine.directory;
  auto current = options;
  current.engine.shards = stored_shards(directory).value_or(1);
  current.engine.compacts = false;
  failure error;
  // A rewrite must not hide that the store has lost writes, or is another's.
  if (!data_directory::open(current, error))
    return error;
  auto lock = lock_and_recover(directory, error);
  auto old = error.empty() ? open_wiredtiger(current.engine, error) : nullptr;
  if (!old)
    return error;
  error = stage_store(*old, options.engine, progress);
  if (!error.empty())
    // Before the old store is closed, which needs disk space.
    finish_swap(directory);
  old.reset();
  return error.empty() ? swap_stores(directory) : error;
}

} // namespace covey::storage
