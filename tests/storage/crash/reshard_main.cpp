// Crashes the rewrite of a store, before the first and the last file system
// call of each kind and at each step of the swap. After kill -9 and after a
// power loss, the old or the new store must be complete. The store is either a
// sample that goes from two shards to three, or one of a release that is
// migrated.

#include "covey/storage/file_system.hpp"
#include "covey/storage/migration/store_reader.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/wiredtiger/files.hpp"
#include "covey/tests/storage/crash/crash_point.h"
#include "covey/tests/storage/crash/model_disk.hpp"
#include "covey/tests/storage/sample_store.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <csignal>
#include <fstream>
#include <iostream>
#include <set>
#include <sys/wait.h>
#include <unistd.h>

namespace covey::storage::crash {

namespace {

namespace fs = std::filesystem;

constexpr uint32_t old_shards = 2;
constexpr uint32_t new_shards = 3;

void require(bool holds, const std::string& what) {
  if (!holds)
    throw std::runtime_error(what);
}

/// For the member that owns the store.
directory_options options_of(const std::string& directory, uint32_t shards) {
  auto result = test::sample_options(directory, shards);
  failure error;
  auto marks = marker_file::open(directory, error).value().read().value();
  result.member = {marks.id_high, marks.id_low};
  return result;
}

void rewrite(const std::string& directory, uint32_t shards) {
  auto error = data_directory::rewrite(options_of(directory, shards), {});
  require(error.empty(), error.text);
}

/// Checks every row of the sample. Returns whether it has been rewritten.
bool check_sample(const std::string& directory) {
  auto shards = stored_shards(directory).value_or(0);
  failure error;
  auto store = data_directory::open(options_of(directory, shards), error);
  require(store != nullptr, error.text);
  require(test::holds_exactly(
            store->engine(),
            test::sample_rows(shards, shards == old_shards ? 42 : 0)),
          "wrong rows");
  require(store->flushed_commits()
            == old_shards * test::sample_commits_per_shard
                 + test::sample_raft_commits,
          "wrong number of commits");
  return shards == new_shards;
}

/// The records, the Raft logs and the partitions' rows.
test::store_rows data_of(engine& store) {
  auto result = test::all_rows(store);
  result.erase(result.lower_bound({system_table, ""}), result.end());
  return result;
}

test::store_rows read_old_store(const std::string& directory) {
  failure error;
  auto store = open_store_reader(options_of(directory, 1).engine, error);
  require(store != nullptr, error.text);
  return data_of(*store);
}

/// Checks every row of a release's store. Returns whether it has been migrated.
bool check_released(const std::string& directory,
                    const test::store_rows& expected) {
  failure error;
  auto store = data_directory::open(options_of(directory, 1), error);
  require(store || error.kind == failure_kind::old_layout, error.text);
  auto found = store ? data_of(store->engine()) : read_old_store(directory);
  require(found == expected, "wrong rows");
  return store != nullptr;
}

class reshard_driver {
public:
  explicit reshard_driver(model_programs programs)
    : disk_(std::move(programs)) {}

  /// `source` is "sample", or an archive in tests/released.
  void run(const std::string& source) {
    if (source == "sample")
      prepare_sample();
    else
      unpack(source);
    auto trace = place_ / "trace";
    require(run_child(CRASH_POINT_TRACE, trace) == 0,
            "the run without a crash");
    require(recover_and_check(store_), "nothing was rewritten");
    for (const auto& point : choose_points(trace))
      crash_at(point);
    for (const auto& [state, count] : states_)
      std::cout << count << " crashes in state: " << state << '\n';
    // The old store, both phases of the swap, and unsynced writes.
    require(states_.size() >= 3 && unsynced_ > 0, "a phase had no crash");
  }

private:
  /// Leaves a store that was not closed.
  void prepare_sample() {
    auto options = test::sample_options(prepared_, old_shards);
    auto child = ::fork();
    if (child == 0) {
      failure error;
      test::write_sample(*data_directory::open(options, error).release());
      ::_exit(0);
    }
    require(wait_for(child) == 0, "the preparation");
  }

  /// The archive has the directory n1, with one shard.
  void unpack(const std::string& archive) {
    auto child = ::fork();
    if (child == 0)
      ::_exit(::execlp("tar", "tar", "-xf", archive.c_str(), "-C",
                       place_.path().c_str(), nullptr));
    require(wait_for(child) == 0, "cannot unpack " + archive);
    fs::rename(place_ / "n1", prepared_);
    copy_tree(prepared_, killed_);
    released_rows_ = read_old_store(killed_);
    require(!released_rows_.empty(), "the store is empty");
    shards_ = 1;
  }

  /// Starts as a node does. Returns whether the store has been rewritten.
  bool recover_and_check(const std::string& directory) const {
    auto error = recover_from_rewrite(directory);
    require(error.empty(), error.text);
    require(!has_unfinished_swap(directory), "the staging directory is left");
    return released_rows_.empty() ? check_sample(directory)
                                  : check_released(directory, released_rows_);
  }

  static int wait_for(pid_t child) {
    int code = 0;
    ::waitpid(child, &code, 0);
    return code;
  }

  static void copy_tree(const std::string& from, const std::string& to) {
    fs::remove_all(to);
    fs::copy(from, to, fs::copy_options::recursive);
  }

  /// Rewrites a fresh copy of the store, and returns the wait status.
  int run_child(const char* variable, const std::string& value) {
    copy_tree(prepared_, store_);
    disk_.reset();
    auto child = ::fork();
    if (child == 0) {
      disk_.preload();
      ::setenv(variable, value.c_str(), 1);
      ::_exit(::execl("/proc/self/exe", "crash_reshard", "rewrite",
                      store_.c_str(), std::to_string(shards_).c_str(),
                      nullptr));
    }
    return wait_for(child);
  }

  static std::set<std::string> choose_points(const std::string& trace) {
    auto wants_all = std::getenv("COVEY_EVERY_CRASH_POINT") != nullptr;
    std::set<std::string> result;
    std::map<std::string, std::string> last_of_kind;
    std::ifstream in{trace};
    for (std::string point; std::getline(in, point);) {
      auto has = [&point](const char* word) {
        return point.find(word) != std::string::npos;
      };
      if (!has("main "))
        continue;
      if (wants_all || has("LAYOUT"))
        result.insert(point);
      auto kind = point.substr(0, point.rfind(' '));
      if (has("rename") || has("unlink"))
        result.insert(kind + " 1");
      if (!has("create") && !has("truncate"))
        last_of_kind[kind] = point;
    }
    for (const auto& [kind, point] : last_of_kind)
      result.insert(point);
    return result;
  }

  void crash_at(const std::string& point) {
    auto code = run_child(CRASH_POINT, point);
    // The number of calls varies a little from run to run.
    std::cout << point << (code == 0 ? ": not reached" : "") << std::endl;
    if (code == 0)
      return;
    require(WIFSIGNALED(code) && WTERMSIG(code) == SIGKILL, "the rewrite");
    failure error;
    auto layout = read_file(store_ + "/LAYOUT", error).value_or("");
    auto is_first_in_state
      = states_[layout.substr(0, layout.find('\n'))]++ == 0;
    copy_tree(store_, killed_);
    auto unsynced = disk_.cut_power();
    unsynced_ += unsynced;
    if (unsynced > 0)
      recover_and_check(killed_);
    if (!recover_and_check(store_) && is_first_in_state) {
      rewrite(store_, shards_);
      require(recover_and_check(store_), "the second rewrite");
    }
  }

  model_disk disk_;
  test::temporary_directory place_;
  std::string prepared_ = place_ / "prepared";
  std::string store_ = disk_ / "store";
  std::string killed_ = place_ / "killed";
  uint32_t shards_ = new_shards;
  /// Empty for the sample.
  test::store_rows released_rows_;
  /// Crashes by the first line of LAYOUT.
  std::map<std::string, uint64_t> states_;
  uint64_t unsynced_ = 0;
};

} // namespace

} // namespace covey::storage::crash

int main(int argc, char** argv) {
  using namespace covey::storage;
  if (argc != 4) {
    std::cerr << "usage: crash_reshard sample|ARCHIVE DISK_MODEL_LIBRARY "
                 "DISK_MODEL_SCRIPT\n";
    return 2;
  }
  std::string first = argv[1];
  try {
    if (first == "rewrite")
      crash::rewrite(argv[2], static_cast<uint32_t>(std::stoul(argv[3])));
    else
      crash::reshard_driver{{argv[2], argv[3]}}.run(first);
  } catch (const std::exception& error) {
    std::cout << "FAILED: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
