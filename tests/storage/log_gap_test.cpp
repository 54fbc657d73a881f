// A power cut that keeps a new log file and loses the end of the previous one.

#define CAF_SUITE storage.log_gap

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/connection.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

namespace log_gap_test {

using namespace covey::storage;
namespace fs = std::filesystem;

namespace {

/// Each runs once, when this thread next makes the call.
thread_local std::function<void()> before_log_sync;
thread_local std::function<void(WT_SESSION*)> before_new_turtle;

WT_FILE_SYSTEM real_system;
decltype(WT_FILE_HANDLE::fh_sync) real_sync;

int sync_log(WT_FILE_HANDLE* file, WT_SESSION* session) {
  if (auto action = std::exchange(before_log_sync, nullptr))
    action();
  return real_sync(file, session);
}

int open_file(WT_FILE_SYSTEM* system, WT_SESSION* session, const char* path,
              WT_FS_OPEN_FILE_TYPE type, uint32_t flags, WT_FILE_HANDLE** out) {
  int code = real_system.fs_open_file(system, session, path, type, flags, out);
  if (code == 0 && std::strstr(path, "WiredTigerLog.") != nullptr)
    real_sync = std::exchange((*out)->fh_sync, sync_log);
  return code;
}

int rename_file(WT_FILE_SYSTEM* system, WT_SESSION* session, const char* from,
                const char* to, uint32_t flags) {
  if (before_new_turtle && std::strstr(to, "WiredTiger.turtle") != nullptr)
    std::exchange(before_new_turtle, nullptr)(session);
  return real_system.fs_rename(system, session, from, to, flags);
}

struct fixture {
  fixture() {
    options.log_file_mb = 1;
    options.log = [](const std::string&, bool) {};
  }

  void open(const std::string& name) {
    store.reset();
    options.directory = place / name;
    fs::create_directory(options.directory);
    failure error;
    store = wiredtiger_connection::open(options, error);
    CAF_REQUIRE_EQUAL(error.text, "");
    session = store->open_session();
    CAF_REQUIRE_EQUAL(
      session->create(session, table.c_str(), "key_format=u,value_format=u"),
      0);
  }

  void commit(const std::map<std::string, std::string>& rows) {
    session->begin_transaction(session, nullptr);
    for (const auto& [key, value] : rows)
      CAF_CHECK(wiredtiger_cursor(session, table).insert(key, value));
    CAF_CHECK_EQUAL(session->commit_transaction(session, nullptr), 0);
  }

  std::string value_of(const std::string& key) const {
    wiredtiger_cursor cursor{session, table};
    return cursor.find(key) ? std::string{cursor.value()} : "none";
  }

  std::vector<std::string> log_files(const std::string& directory) const {
    std::vector<std::string> result;
    for (const auto& x : fs::directory_iterator{directory})
      if (x.path().filename().string().rfind("WiredTigerLog.", 0) == 0)
        result.push_back(x.path());
    std::sort(result.begin(), result.end());
    return result;
  }

  void fill_log_file() {
    auto present = log_files(options.directory).back();
    while (log_files(options.directory).back() == present)
      commit({{"filler", std::string(200 << 10, 'f')}});
  }

  /// What a crash now would leave, with all of the log.
  void copy_store(WT_SESSION* user, const std::string& name) const {
    user->log_flush(user, "sync=off");
    fs::create_directory(place / name);
    // WiredTiger's threads rename and remove files that no recovery needs.
    std::error_code ignored;
    for (const auto& x : fs::directory_iterator{options.directory})
      fs::copy(x.path(), place / name, ignored);
  }

  /// Zeroes a log file from the record that has `value` on.
  void lose_log_from(const std::string& name, const std::string& value) const {
    for (const auto& path : log_files(place / name)) {
      failure ignored;
      auto bytes = read_file(path, ignored).value();
      if (auto at = bytes.find(value); at != std::string::npos) {
        fs::resize_file(path, at / 128 * 128);
        return fs::resize_file(path, bytes.size());
      }
    }
    CAF_FAIL("no log file has " << value);
  }

  /// Two commits get into a checkpoint after it has noted its place in the log.
  /// The log then moves to a new file, which gets the checkpoint's record. The
  /// power fails before the checkpoint ends, and the second commit is lost.
  void cut_power_in_checkpoint(const std::string& name) {
    open("first");
    real_system = store->file_system;
    store->file_system.fs_open_file = open_file;
    store->file_system.fs_rename = rename_file;
    fill_log_file();
    auto* saver = store->open_session();
    CAF_REQUIRE_EQUAL(saver->checkpoint(saver, nullptr), 0);
    commit({{"a", "synced"}, {"b", "synced"}});
    before_log_sync = [this] {
      commit({{"a", "kept"}});
      commit({{"a", "unsynced"}, {"b", "unsynced"}});
      fill_log_file();
    };
    before_new_turtle = [this, name](WT_SESSION* user) {
      copy_store(user, name);
    };
    CAF_REQUIRE_EQUAL(saver->checkpoint(saver, nullptr), 0);
    CAF_REQUIRE(!before_log_sync && !before_new_turtle);
    lose_log_from(name, "unsynced");
  }

  test::temporary_directory place;
  const std::string table = "file:rows.wt";
  wiredtiger_options options;
  std::unique_ptr<wiredtiger_connection> store;
  WT_SESSION* session = nullptr;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(log_gap, fixture)

CAF_TEST(a checkpoint from beyond the gap applies no part of a commit) {
  cut_power_in_checkpoint("second");
  open("second");
  CAF_CHECK_EQUAL(value_of("a"), "kept");
  CAF_CHECK_EQUAL(value_of("b"), "synced");
}

CAF_TEST(the gap of an earlier power cut costs no later commit) {
  cut_power_in_checkpoint("second");
  open("second");
  commit({{"a", "later"}});
  copy_store(session, "third");
  open("third");
  CAF_CHECK_EQUAL(value_of("a"), "later");
  CAF_CHECK_EQUAL(value_of("b"), "synced");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace log_gap_test
