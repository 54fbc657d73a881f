#include "covey/storage/migration/store_rewrite.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/migration/system_table_copy.hpp"
#include "covey/storage/runs/run_loader.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <algorithm>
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
      from_(old, progress), records_(from_, shards_) {
    options_.directory = staging_directory(directory_);
    options_.memtable_kb = memtable_limit(wanted) >> 10;
    options_.cache_mb = std::min(options_.cache_mb, staging_cache_mb);
  }

  failure run() {
    auto error = records_.find_groups();
    auto loader = error.empty() ? run_loader::create(options_, error) : nullptr;
    if (error.empty())
      error = fill_trees(*loader);
    for (table_id shard = 0; shard < shards_.after && error.empty(); ++shard)
      error = fill_runs(*loader, shard);
    if (error.empty())
      error = fill_runs(*loader, partition_rows_table);
    if (error.empty())
      error = loader->sync();
    return error.empty() ? write_markers() : error;
  }

private:
  failure fill_trees(run_loader& loader) {
    row_writer to{loader.open_trees()};
    failure error;
    if (file_exists(directory_ + "/" + table_name(partition_log_table)
                    + ".wt")) {
      // A crash may have interrupted the creation of the old table.
      error = old_.add_partition_tables() == status::ok
                ? loader.add_partition_log()
                : unwritable_store();
      if (error.empty())
        error = from_.read(partition_log_table, {}, {},
                           [&to](auto key, auto value) {
                             return to.put(partition_log_table, key, value);
                           });
    }
    if (error.empty())
      error = copy_system_table(from_, to, shards_, commits_);
    return error.empty() ? to.commit() : error;
  }

  failure fill_runs(run_loader& loader, table_id table) {
    auto add = [&loader, table](auto key, auto value) {
      return loader.add(table, key, value);
    };
    auto error = holds_records(table) ? records_.read(table, add)
                                      : from_.read(table, {}, {}, add);
    return error.empty() ? loader.finish(table) : error;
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
  uint64_t commits_ = 0;
};

bool changes_shards(const wiredtiger_options& wanted) {
  return stored_shards(wanted.directory) != wanted.shards;
}

/// The result is never damage, which would set the old store aside although
/// nearly all of it is intact.
failure not_rewritten(const wiredtiger_options& wanted, failure why) {
  if (why.kind == failure_kind::damage)
    why = why.text
          + (changes_shards(wanted)
               ? "; set storage.shards to 0 until the node has repaired that"
               : "; run coveyd 0.6.0 on this directory until the node has "
                 "repaired that from the other replicas")
          + "; alternatively, " + refill_advice;
  return {why.kind, "the store in " + wanted.directory + " was not rewritten "
                      + (changes_shards(wanted)
                           ? "with " + std::to_string(wanted.shards) + " shards"
                           : "in the current format")
                      + ", and is unchanged: " + why.text};
}

} // namespace

failure recover_from_rewrite(const std::string& directory) {
  if (!has_unfinished_swap(directory))
    return {};
  failure error;
  if (auto lock = directory_lock::acquire(directory, error))
    return finish_swap(directory);
  error.text = "data directory " + directory + ": " + error.text;
  return error;
}

failure check_room_to_rewrite(const wiredtiger_options& wanted) {
  constexpr uint64_t log_files = 3;
  auto needed = table_file_bytes(wanted.directory)
                + ((wanted.min_free_mb + log_files * wanted.log_file_mb) << 20);
  auto free = free_bytes(wanted.directory).value_or(needed);
  if (free >= needed)
    return {};
  return not_rewritten(
    wanted, "it needs " + std::to_string((needed >> 20) + 1)
              + " MB of free disk space, but " + std::to_string(free >> 20)
              + " MB are free: free some space"
              + (changes_shards(wanted) ? ", or set storage.shards to 0" : ""));
}

failure rewrite_store(std::unique_ptr<engine> old,
                      const wiredtiger_options& wanted,
                      const progress_callback& progress) {
  if (auto error = check_room_to_rewrite(wanted); !error.empty())
    return error;
  if (auto error = store_builder{*old, wanted, progress}.run();
      !error.empty()) {
    // Before the old store is closed, which needs disk space.
    finish_swap(wanted.directory);
    return not_rewritten(wanted, error);
  }
  old.reset();
  return swap_stores(wanted.directory);
}

} // namespace covey::storage
