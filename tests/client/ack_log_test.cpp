#define CAF_SUITE client.ack_log

#include "covey/client/import/ack_log.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <sstream>
#include <unistd.h>

namespace ack_log_test {

using namespace covey::client;

namespace {

struct file_fixture {
  file_fixture() {
    CAF_REQUIRE(::close(::mkstemp(path)) == 0);
  }

  ~file_fixture() {
    ::unlink(path);
    ::unlink((std::string{path} + ".marks").c_str());
  }

  void write(const std::string& text) {
    std::ofstream{path} << text;
  }

  std::string read() {
    std::ostringstream out;
    out << std::ifstream{path}.rdbuf();
    return out.str();
  }

  void append(std::string_view key) {
    ack_log log;
    CAF_REQUIRE(log.open(path, why));
    CAF_CHECK(log.append(key));
    CAF_CHECK(log.flush());
  }

  char path[32] = "/tmp/covey_ack_log_XXXXXX";
  std::string why;
  acked_records loaded;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(ack_log_tests, file_fixture)

CAF_TEST(what is appended is loaded) {
  append("a\n\xff");
  append("b");
  CAF_REQUIRE(loaded.load(path, why));
  CAF_CHECK(loaded.take("a\n\xff", 0));
  CAF_CHECK(loaded.take("b", 0));
  CAF_CHECK(!loaded.take("a", 0));
}

CAF_TEST(a line without its end is no acknowledgement) {
  // "Zm9vYmFy" is foobar; cut short it would be foo.
  write("YQ==\nZm9v");
  CAF_REQUIRE(loaded.load(path, why));
  CAF_CHECK(loaded.take("a", 0));
  CAF_CHECK(!loaded.take("foo", 0));
  append("b");
  CAF_CHECK_EQUAL(read(), "YQ==\nYg==\n");
}

CAF_TEST(a long line without its end is cut off too) {
  write("YQ==\n" + std::string(10'000, 'A'));
  append("b");
  CAF_CHECK_EQUAL(read(), "YQ==\nYg==\n");
  write(std::string(10'000, 'A'));
  append("b");
  CAF_CHECK_EQUAL(read(), "Yg==\n");
}

CAF_TEST(records of a key are told apart and keep their order) {
  ack_log log;
  CAF_REQUIRE(log.open(path, why));
  for (uint64_t mark : {1, 2, 1})
    CAF_CHECK(log.append("a", mark));
  CAF_CHECK(log.append("b", 7));
  CAF_CHECK(log.flush());
  // Scripts read it as one key a line.
  CAF_CHECK_EQUAL(read(), "YQ==\nYQ==\nYQ==\nYg==\n");
  auto taken = [this](const std::vector<uint64_t>& marks) {
    acked_records acked;
    CAF_REQUIRE(acked.load(path, why));
    std::string result;
    for (auto mark : marks)
      result += acked.take("a", mark) ? '+' : '-';
    return result;
  };
  CAF_CHECK_EQUAL(taken({1, 2, 1, 1}), "+++-");
  // Of a file that has only what was mended later.
  CAF_CHECK_EQUAL(taken({2}), "+");
  // A mended line is written, and so is what comes after it.
  CAF_CHECK_EQUAL(taken({1, 9, 2, 1}), "+---");
  CAF_REQUIRE(loaded.load(path, why));
  CAF_CHECK(loaded.take("b", 7));
}

CAF_TEST(a log of an earlier version counts the records of a key) {
  write("YQ==\nYQ==\n");
  acked_records acked;
  CAF_REQUIRE(acked.load(path, why));
  CAF_CHECK(acked.take("a", 5));
  CAF_CHECK(acked.take("a", 6));
  CAF_CHECK(!acked.take("a", 7));
  CAF_CHECK(!acked.take("b", 7));
}

CAF_TEST(marks of lines that are gone are not those of later ones) {
  {
    ack_log log;
    CAF_REQUIRE(log.open(path, why));
    CAF_CHECK(log.append("a", 1) && log.append("a", 2) && log.flush());
  }
  // As after a death between the two files; and a log that somebody began anew.
  for (std::string left : {"YQ==\n", ""}) {
    write(left);
    {
      ack_log log;
      CAF_REQUIRE(log.open(path, why));
      CAF_CHECK(log.append("a", 3) && log.flush());
    }
    acked_records acked;
    CAF_REQUIRE(acked.load(path, why));
    if (!left.empty())
      CAF_CHECK(acked.take("a", 1));
    CAF_CHECK(acked.take("a", 3));
    CAF_CHECK(!acked.take("a", 2));
  }
}

CAF_TEST(a file that is no log is refused) {
  write("YQ==\nhello\n");
  CAF_CHECK(!loaded.load(path, why));
  CAF_CHECK(why.find("line 2") != std::string::npos);
  write("YQ== 12\n");
  CAF_CHECK(!loaded.load(path, why));
  CAF_CHECK(!loaded.load("/nonexistent/acks", why));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace ack_log_test
