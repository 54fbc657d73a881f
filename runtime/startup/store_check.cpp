#include "covey/runtime/startup/store_check.hpp"

#include "covey/actors/linearizable/partition_store.hpp"
#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/merkle_tree.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/migration/store_reader.hpp"
#include "covey/storage/migration/store_rewrite.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <spdlog/spdlog.h>

#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace covey::runtime {

namespace {

/// The row caches leave this much of a small cache to the engine.
constexpr uint64_t engine_needs_mb = 34;

constexpr char saved_tree = 1;

/// Of the process that looks; that of a damaged page is the engine's.
constexpr int exit_damaged = 70;

struct findings {
  uint64_t records = 0;
  uint64_t damaged = 0;
  uint64_t misplaced = 0;
  uint64_t trees = 0;
  uint64_t wrong_trees = 0;
  bool unreadable = false;

  bool sound() const {
    return !unreadable && damaged + misplaced + wrong_trees == 0;
  }
};

/// Compares the records of a shard with the trees that were saved of them.
class shard_check {
public:
  shard_check(storage::session& session, uint32_t shard, uint32_t shards)
    : session_(session), shard_(shard), shards_(shards) {}

  findings run() {
    found_.unreadable
      = !visit_prefix(session_, storage::tree_prefix(shard_),
                      [this](std::string_view key, std::string_view value) {
                        take_tree(key, value);
                      })
        || !visit_rows(session_, shard_, {}, {},
                       [this](std::string_view key, std::string_view value) {
                         take_record(key, value);
                       });
    end_slot();
    // Slots without records have empty trees.
    for (const auto& [at, tree] : saved_)
      found_.wrong_trees += tree.keys() != 0 ? 1 : 0;
    return found_;
  }

private:
  void take_tree(std::string_view key, std::string_view value) {
    core::group_slot at;
    if (!storage::parse_tree_row(key, shard_, at.group, at.slot)
        || value.empty() || value.front() != saved_tree)
      return;
    ++found_.trees;
    if (auto tree = core::merkle_tree::decode(value.substr(1)))
      saved_.emplace(at, std::move(*tree));
    else
      ++found_.wrong_trees;
  }

  void take_record(std::string_view key, std::string_view value) {
    ++found_.records;
    storage::record_position position;
    auto known = storage::parse_record_key(key, position);
    core::group_slot at{position.group, position.slot};
    if (!known || position.slot >= core::slot_count
        || core::shard_of(position.slot, shards_) != shard_) {
      ++found_.misplaced;
      return;
    }
    if (!slot_ || !(*slot_ == at)) {
      end_slot();
      slot_ = at;
      auto saved = saved_.find(at);
      if (saved != saved_.end())
        fresh_.emplace(saved->second.depth());
    }
    auto r = core::decode_record(value);
    if (!r)
      ++found_.damaged;
    else if (fresh_)
      fresh_->add(core::tree_key_hash(storage::named_part(key)),
                  core::version_hash(*r));
  }

  void end_slot() {
    if (!slot_ || !fresh_)
      return;
    auto saved = saved_.find(*slot_);
    found_.wrong_trees += saved->second == *fresh_ ? 0 : 1;
    saved_.erase(saved);
    fresh_.reset();
  }

  storage::session& session_;
  uint32_t shard_;
  uint32_t shards_;
  findings found_;
  std::map<core::group_slot, core::merkle_tree> saved_;
  std::optional<core::group_slot> slot_;
  /// Made of the records of `slot_`, if it has a saved one to compare with.
  std::optional<core::merkle_tree> fresh_;
};

void print(uint32_t shard, const findings& x) {
  std::printf("shard %u: %llu records, %llu damaged, %llu misplaced; %llu "
              "trees, %llu wrong%s\n",
              shard, static_cast<unsigned long long>(x.records),
              static_cast<unsigned long long>(x.damaged),
              static_cast<unsigned long long>(x.misplaced),
              static_cast<unsigned long long>(x.trees),
              static_cast<unsigned long long>(x.wrong_trees),
              x.unreadable ? "; some data could not be read from disk" : "");
  std::fflush(stdout);
}

/// Reads the Raft logs and the rows of linearizable keyspaces, and prints a
/// line if there are any. Returns false if they are damaged.
bool check_partitions(storage::engine& engine) {
  // Opening the tables would create them, so look for their first commit.
  std::string_view sequence;
  if (engine.open_session()->get(storage::system_table,
                                 storage::partition_sequence_row(), sequence)
      == storage::status::not_found)
    return true;
  partition_store store{engine};
  auto replicas = store.load().size();
  size_t rows = 0;
  size_t damaged = 0;
  auto take_row = [&](std::string_view key, std::string_view value) {
    ++rows;
    key.remove_prefix(std::min(key.size(), sizeof(uint32_t)));
    damaged += core::is_valid_row(key, value) ? 0 : 1;
  };
  auto session = engine.open_partition_session();
  auto is_readable
    = !store.failed()
      && visit_rows(*session, storage::partition_log_table, {}, {},
                    [](std::string_view, std::string_view) {})
      && visit_rows(*session, storage::partition_rows_table, {}, {}, take_row);
  std::printf("partitions: %zu replicas, %zu rows, %zu damaged%s\n", replicas,
              rows, damaged,
              is_readable
                ? ""
                : "; a Raft log is damaged, or could not be read from disk");
  return is_readable && damaged == 0;
}

/// In a process of its own, which the engine ends at a damaged page.
int check_here(const node_config& config) {
  const auto& directory = config.node.data_directory;
  auto error = storage::recover_from_rewrite(directory);
  // The engine would make one.
  if (error.empty() && !std::filesystem::exists(directory + "/WiredTiger"))
    error = {"there is no store in " + directory
             + ": check node.data-directory, and that its disk is mounted"};
  auto lock = error.empty() ? storage::directory_lock::acquire(directory, error)
                            : nullptr;
  auto options = engine_options_of(config);
  options.remembers_damage = false;
  options.shards = storage::stored_shards(directory).value_or(1);
  auto store = lock ? storage::open_store_reader(options, error) : nullptr;
  if (!store) {
    std::fprintf(stderr, "coveyd: %s\n", storage::advise(error).c_str());
    return 1;
  }
  auto sound = true;
  for (uint32_t shard = 0; shard < store->shards(); ++shard) {
    auto session = store->open_session();
    auto found = shard_check{*session, shard, store->shards()}.run();
    print(shard, found);
    sound = sound && found.sound();
  }
  return check_partitions(*store) && sound ? 0 : exit_damaged;
}

/// The log starts after the fork, which its thread would not survive.
int check_with_log(const node_config& config) {
  auto error
    = start_logging(config.log.level, config.log.file, config.log.format);
  if (!error.empty()) {
    std::fprintf(stderr, "coveyd: %s\n", error.c_str());
    return 1;
  }
  // What the engine stores is for its owner alone.
  ::umask(0077);
  auto code = check_here(config);
  drain_logs();
  return code;
}

} // namespace

uint64_t row_cache_mb(const node_config& config) {
  auto all = config.storage.cache_mb;
  return std::min(all / 4, all - std::min(all, engine_needs_mb));
}

storage::wiredtiger_options engine_options_of(const node_config& config) {
  storage::wiredtiger_options engine;
  engine.directory = config.node.data_directory;
  engine.shards = config.storage.shards;
  engine.workers = config.runtime.workers;
  engine.cache_mb = config.storage.cache_mb - row_cache_mb(config);
  engine.compressor = config.storage.compression;
  engine.leaf_page_kb = config.storage.leaf_page_kb;
  engine.checkpoint_log_mb = config.storage.checkpoint_log_mb;
  engine.checkpoint_interval_s = config.storage.checkpoint_interval_s;
  engine.min_free_mb = config.storage.min_free_mb;
  engine.scrub_interval_s = config.storage.count_rows_per_s != 0
                              ? config.storage.scrub_interval_s
                              : 0;
  engine.erase_interval_s = config.storage.erase_interval_s;
  engine.fsync = config.storage.durability == durability_mode::fsync;
  engine.log = [](const std::string& line, bool alarm) {
    if (alarm)
      spdlog::error("engine: {}", line);
    else
      spdlog::info("engine: {}", line);
  };
  return engine;
}

int check_store(const node_config& config) {
  std::fflush(nullptr);
  auto child = ::fork();
  if (child == 0) {
    auto code = check_with_log(config);
    std::fflush(nullptr);
    ::_exit(code);
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child) {
    std::perror("coveyd: cannot start a process to verify the store");
    return 1;
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) != exit_damaged)
    return WEXITSTATUS(status);
  std::fprintf(stderr, "coveyd: the store is damaged: %s\n",
               storage::refill_advice);
  return 1;
}

} // namespace covey::runtime
