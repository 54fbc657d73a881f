// Who a data directory belongs to, and how it is given up.

#define CAF_SUITE storage.member_file

#include "covey/storage/file_system.hpp"
#include "covey/storage/member_file.hpp"
#include "covey/storage/set_aside.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

namespace member_file_test {

using namespace covey;
using namespace covey::storage;

namespace {

struct fixture {
  test::temporary_directory home;
  std::string directory = home / "n1";
  failure error;

  static core::epoch sample_epoch() {
    core::epoch result;
    result.id = {1, 4};
    result.cluster = "c";
    core::member m;
    m.id = {1, 2};
    m.name = "n1";
    m.host = "h";
    m.port = 7101;
    m.rack = "r1";
    m.data_centre = "dc1";
    result.members.push_back(m);
    core::keyspace k;
    k.name = "default";
    k.replication.total = 1;
    result.keyspaces.push_back(k);
    return result;
  }

  void write(const std::string& name, const std::string& text) {
    CAF_REQUIRE(create_directory(directory, error));
    CAF_REQUIRE(replace_file(directory + "/" + name, text, error));
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(member_file_tests, fixture)

CAF_TEST(a mark has exactly the documented bytes) {
  auto bytes = encode_member({{1, 2}, 3, {}});
  const char expected[] = "coveymb1"
                          "\0\0\0\0\0\0\0\1"
                          "\0\0\0\0\0\0\0\2"
                          "\0\0\0\0\0\0\0\3"
                          "\0";
  CAF_CHECK_EQUAL(bytes.size(), sizeof(expected) - 1 + 8);
  CAF_CHECK(bytes.substr(0, sizeof(expected) - 1)
            == std::string(expected, sizeof(expected) - 1));
}

CAF_TEST(a mark is read as it was written or not at all) {
  member_mark mark{{1, 2}, 3, sample_epoch()};
  CAF_CHECK(mark.admitted());
  CAF_CHECK(!read_member(directory, error));
  CAF_CHECK_EQUAL(error.text, "");
  CAF_REQUIRE(write_member(directory, mark, error));
  auto found = read_member(directory, error);
  CAF_REQUIRE(found);
  CAF_CHECK((found->id == mark.id));
  CAF_CHECK_EQUAL(found->seed_hash, 3u);
  CAF_CHECK_EQUAL(core::epoch_hash(*found->epoch),
                  core::epoch_hash(*mark.epoch));
  auto bytes = encode_member(mark);
  for (size_t i = 0; i < bytes.size(); ++i) {
    auto damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    CAF_CHECK(!decode_member(damaged));
    CAF_CHECK(!decode_member(std::string_view{bytes}.substr(0, i)));
  }
  CAF_CHECK(!decode_member(bytes + "x"));
  write(member_file, "x");
  CAF_CHECK(!read_member(directory, error));
  CAF_CHECK(error.kind == failure_kind::damage);
  write(member_file, "coveymb3" + bytes.substr(8));
  CAF_CHECK(!read_member(directory, error));
  CAF_CHECK(error.kind == failure_kind::mend);
  forget_member(directory);
  error = {};
  CAF_CHECK(!read_member(directory, error));
  CAF_CHECK_EQUAL(error.text, "");
}

CAF_TEST(an update keeps the other fields and a later version is refused) {
  CAF_REQUIRE(write_member(directory, {{1, 2}, 7, sample_epoch()}, error));
  auto raise_to = [this](uint32_t version) {
    auto edit = [version](member_mark& x) {
      x.cluster_version = version;
    };
    return update_member(directory, {}, edit, error);
  };
  CAF_REQUIRE(raise_to(core::newest_epoch_format));
  auto stored = read_member(directory, error).value();
  CAF_CHECK_EQUAL(stored.cluster_version, core::newest_epoch_format);
  CAF_CHECK(stored.admitted() && stored.seed_hash == 7);
  CAF_REQUIRE(raise_to(core::newest_epoch_format + 1));
  CAF_CHECK(!read_member(directory, error));
  CAF_CHECK(error.kind == failure_kind::mend);
  CAF_CHECK(!raise_to(core::newest_epoch_format));
}

CAF_TEST(a directory that was used is told from one that was not ) {
  CAF_CHECK(is_unused(directory));
  write("LOCK", "1");
  CAF_CHECK(is_unused(directory));
  for (const char* name : {"LAYOUT", "MARKERS", "MEMBER", "WiredTiger"}) {
    write(name, "x");
    CAF_CHECK(!is_unused(directory));
    std::filesystem::remove(directory + "/" + name);
  }
}

CAF_TEST(what is set aside is whole and never overwrites) {
  for (std::string text : {"first", "second"}) {
    write("MARKERS", text);
    auto kept = set_aside(directory, 7, error);
    CAF_CHECK_EQUAL(kept, directory + ".lost-" + (text == "first" ? "7" : "8"));
    CAF_CHECK_EQUAL(read_file(kept + "/MARKERS", error).value_or(""), text);
    CAF_CHECK(is_unused(directory));
  }
}

CAF_TEST(a linked directory stays where it is and is emptied) {
  write("LOCK", "1");
  std::filesystem::create_directory(directory + "/lost+found");
  auto link = home / "link";
  std::filesystem::create_symlink(directory, link);
  for (std::string text : {"first", "second"}) {
    write("MARKERS", text);
    auto kept = set_aside(link + "/", 7, error);
    CAF_CHECK_EQUAL(kept, link + (text == "first" ? "/lost-7" : "/lost-8"));
    CAF_CHECK_EQUAL(read_file(kept + "/MARKERS", error).value_or(""), text);
    CAF_CHECK(is_unused(directory));
    CAF_CHECK(file_exists(directory + "/LOCK"));
    CAF_CHECK(file_exists(directory + "/lost+found"));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace member_file_test
