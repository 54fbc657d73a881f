#define CAF_SUITE storage.origin_file

#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/origin_file.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <filesystem>

namespace origin_file_test {

using namespace covey::storage;
namespace fs = std::filesystem;

namespace {

struct fixture {
  test::temporary_directory home;
  std::string data = home / "data";
  std::string copy = home / "copy";
  failure error;

  fixture() {
    CAF_REQUIRE(create_directory(data, error));
  }

  /// A start of a release that ignores ORIGIN.
  void start_old_release(uint64_t run) {
    CAF_REQUIRE(marker_file::open(data, error)->write({1, 2, run, {0}}, true));
  }

  void run_process(uint64_t run, bool stops = true) {
    start_old_release(run);
    CAF_REQUIRE(
      write_origin(data, {directory_kind::original, run, stops, {}}, error));
    wait_for_file_clock();
  }

  /// File times advance in steps of some milliseconds.
  void wait_for_file_clock() {
    auto now = [this] {
      CAF_REQUIRE(replace_file(home / "clock", "", error));
      return fs::last_write_time(home / "clock");
    };
    for (auto before = now(); now() == before;) {
    }
  }

  /// As `cp -a copy/. data`, which keeps the inodes of the files in `data`.
  void write_copy_back() const {
    fs::copy(copy, data,
             fs::copy_options::overwrite_existing
               | fs::copy_options::recursive);
  }

  static bool is(const std::string& directory, directory_kind kind) {
    return examine_origin(directory).kind == kind;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(origin_file_tests, fixture)

CAF_TEST(restarts and renames and new permissions make no copy) {
  CAF_CHECK(is(data, directory_kind::original));
  run_process(10, false);
  CAF_CHECK(is(data, directory_kind::original));
  run_process(11);
  fs::rename(data, copy);
  fs::permissions(copy + "/ORIGIN", fs::perms::group_read,
                  fs::perm_options::add);
  CAF_CHECK(is(copy, directory_kind::original));
  CAF_CHECK_EQUAL(examine_origin(copy).run, 11u);
}

CAF_TEST(a copy tells whether its node had stopped) {
  run_process(10);
  fs::copy(data, copy);
  CAF_CHECK(is(copy, directory_kind::copy_of_stopped));
  run_process(11, false);
  fs::copy(data, home / "second");
  CAF_CHECK(is(home / "second", directory_kind::copy_of_running));
}

CAF_TEST(a copy that is written over its original is recognized) {
  run_process(10);
  fs::copy(data, copy);
  run_process(11);
  write_copy_back();
  CAF_CHECK(is(data, directory_kind::copy_of_stopped));
}

CAF_TEST(a copy is recognized if only the changed files are put back) {
  run_process(10, false);
  fs::copy(data, copy);
  fs::rename(copy + "/MARKERS", data + "/MARKERS");
  CAF_CHECK(is(data, directory_kind::copy_of_running));
}

CAF_TEST(a copy from an older release is recognized by the file that it lacks) {
  start_old_release(10);
  fs::copy(data, copy);
  CAF_CHECK(is(copy, directory_kind::original));
  run_process(11);
  write_copy_back();
  CAF_CHECK(is(data, directory_kind::copy_of_running));
}

CAF_TEST(a rollback that rewrites the store makes no copy) {
  run_process(10);
  fs::remove(data + "/MARKERS");
  start_old_release(11);
  CAF_CHECK(is(data, directory_kind::original));
}

CAF_TEST(an unconfirmed copy keeps its count until an older release runs) {
  start_old_release(10);
  CAF_REQUIRE(
    write_origin(data, {directory_kind::copy_of_running, 10, true, 77}, error));
  CAF_CHECK(is(data, directory_kind::copy_of_running));
  CAF_CHECK(examine_origin(data).commits == uint64_t{77});
  start_old_release(11);
  CAF_CHECK(is(data, directory_kind::copy_of_running));
  CAF_CHECK(!examine_origin(data).commits);
}

CAF_TEST(a damaged file makes the directory count as a copy) {
  run_process(10);
  auto bytes = *read_file(data + "/ORIGIN", error);
  CAF_CHECK_EQUAL(encode_origin(decode_origin(bytes).value()), bytes);
  for (size_t i = 0; i < bytes.size(); ++i) {
    auto damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    CAF_CHECK(!decode_origin(damaged));
    CAF_CHECK(!decode_origin(bytes.substr(0, i)));
  }
  fs::resize_file(data + "/ORIGIN", 20);
  CAF_CHECK(is(data, directory_kind::copy_of_stopped));
}

CAF_TEST(identities are compared by what the file system knows) {
  constexpr uint64_t second = 1'000'000'000;
  // An inode number that is used again.
  CAF_CHECK(!is_same_file({7, 0, second + 1}, {7, 0, second + 2}));
  CAF_CHECK(!is_same_file({7, 1, 0}, {7, 2, 0}));
  // Inodes that a mount has numbered again.
  CAF_CHECK(is_same_file({7, 0, second + 1}, {8, 0, second + 1}));
  // Coarse birth times, and none.
  CAF_CHECK(!is_same_file({7, 0, second}, {8, 0, second}));
  CAF_CHECK(!is_same_file({7, 0, 0}, {8, 0, 0}));
  CAF_CHECK(is_same_file({7, 0, 0}, {7, 3, second}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace origin_file_test
