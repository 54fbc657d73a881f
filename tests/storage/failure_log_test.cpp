#define CAF_SUITE storage.failure_log

#include "covey/storage/failure_log.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/set_aside.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <cerrno>
#include <optional>

namespace failure_log_test {

using namespace covey::storage;
using covey::core::failure_streak;

namespace {

/// WiredTiger's code for a file that is too short.
constexpr int engine_error = -31802;

struct fixture : test::temporary_directory {
  fixture() {
    restart();
  }

  void restart() {
    log.emplace(path(), [this] {
      return now_ms;
    });
  }
  void fail_write_after(uint64_t pause_ms) {
    now_ms += pause_ms;
    log->note(EIO, "rows.wt: handle-write: pwrite: failed to write");
  }
  void fail_read(int code) {
    log->note(code, "file:rows.wt, WT_CURSOR.search: " + *this / "rows.wt"
                      + ": handle-read: pread: failed to read 4096 bytes at "
                        "offset 8192: Input/output error");
  }
  void write_table(size_t size) {
    failure error;
    CAF_REQUIRE(replace_file(*this / "rows.wt", std::string(size, 'x'), error));
  }
  bool is_failing() const {
    return log->streak().is_failing(now_ms);
  }
  bool is_persistent() const {
    return log->streak().is_persistent(now_ms);
  }

  uint64_t now_ms = 1'000'000;
  std::optional<failure_log> log;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(failure_log_tests, fixture)

CAF_TEST(a burst of errors is transient) {
  CAF_CHECK(!is_failing());
  for (int i = 0; i < 90; ++i)
    fail_write_after(100);
  CAF_CHECK(is_failing());
  CAF_CHECK(!is_persistent());
  now_ms += failure_streak::failing_ms;
  CAF_CHECK(!is_failing());
}

CAF_TEST(errors that each end the process add up) {
  for (int i = 0; i < 3; ++i) {
    CAF_CHECK(!is_persistent());
    fail_write_after(30'000);
    CAF_CHECK(log->take_saved_error());
    restart();
    CAF_CHECK(!log->take_saved_error());
    CAF_CHECK_EQUAL(log->streak().wait_ms(now_ms), failure_streak::spacing_ms);
  }
  CAF_CHECK(is_persistent());
  CAF_CHECK_EQUAL(log->last_error().rfind("rows.wt: handle-write", 0), 0U);
  // As after a restart of the machine.
  now_ms = 1000;
  CAF_CHECK(!is_persistent());
}

CAF_TEST(rare errors do not add up) {
  for (int i = 0; i < 5; ++i)
    fail_write_after(failure_streak::max_pause_ms);
  CAF_CHECK(!is_persistent());
}

CAF_TEST(a failure that has ceased needs another error) {
  for (int i = 0; i < 4; ++i)
    fail_write_after(failure_streak::spacing_ms);
  log->relent();
  CAF_CHECK(is_persistent());
  now_ms += failure_streak::failing_ms;
  log->relent();
  restart();
  CAF_CHECK(!is_persistent());
  fail_write_after(0);
  CAF_CHECK(is_persistent());
}

CAF_TEST(a rebuild waits for hints as long as they become fewer) {
  constexpr auto stall_ms = covey::core::handover_wait::max_stall_ms;
  covey::core::handover_wait wait;
  for (uint64_t pending = 9; pending > 4; --pending) {
    now_ms += stall_ms;
    CAF_CHECK(!wait.is_over(pending, now_ms));
  }
  CAF_CHECK(!wait.is_over(5, now_ms + stall_ms - 1));
  CAF_CHECK(wait.is_over(7, now_ms + stall_ms));
  CAF_CHECK(wait.is_over(0, now_ms));
}

CAF_TEST(a single failed read is repeated until it succeeds) {
  write_table(10'000);
  fail_read(engine_error);
  for (int i = 0; i < 10; ++i) {
    CAF_CHECK(!is_persistent());
    now_ms += 1000;
    log->retry_read();
  }
  CAF_CHECK(is_persistent());
  write_table(8192 + 4096);
  log->retry_read();
  CAF_CHECK(!is_failing());
  CAF_CHECK(!file_exists(*this / failing_file));
}

CAF_TEST(unreadable bytes that the engine has dropped fail no more) {
  fail_read(EIO);
  log->retry_read();
  CAF_CHECK(!is_failing());
  write_table(4096);
  fail_read(EIO);
  log->retry_read();
  CAF_CHECK(!is_failing());
}

CAF_TEST(limits and permissions are no errors of the disk) {
  for (int code :
       {ENOSPC, EDQUOT, EMFILE, ENFILE, ENOMEM, EACCES, EPERM, EROFS})
    CAF_CHECK(!is_io_error(refused("open", code).code));
  CAF_CHECK(is_io_error(refused("open", EIO).code));
}

CAF_TEST(directories that were set aside are counted) {
  failure error;
  for (size_t i = 0; i < 3; ++i) {
    CAF_CHECK_EQUAL(count_set_aside(*this / "n1/"), i);
    CAF_CHECK_EQUAL(count_set_aside(*this / "n"), 0U);
    CAF_REQUIRE(create_directory(*this / "n1", error));
    CAF_REQUIRE(!set_aside(*this / "n1", 7, error).empty());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace failure_log_test
