// The log as an operator finds it in a file.

#define CAF_SUITE runtime.logging

#include "covey/runtime/audit_log.hpp"
#include "covey/runtime/logging.hpp"
#include "covey/tests/runtime/config_files.hpp"

#include <caf/test/unit_test.hpp>
#include <spdlog/spdlog.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

namespace logging_test {

using namespace covey::runtime;
using namespace covey::test;

namespace {

std::string read(const std::string& path) {
  std::ifstream in{path};
  std::stringstream result;
  result << in.rdbuf();
  return result.str();
}

} // namespace

CAF_TEST(lines have time and level) {
  temporary_folder folder;
  auto path = (folder.path() / "log").string();
  CAF_CHECK_EQUAL(start_logging(log_level::info, path), "");
  spdlog::debug("node n1 is not heard");
  spdlog::info("node n1 starts");
  drain_logs();
  std::regex line{
    "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}[+-]\\d\\d:"
    "\\d\\d info node n1 starts\n"};
  CAF_CHECK(std::regex_match(read(path), line));
  CAF_CHECK_EQUAL(start_logging(log_level::off, path), "");
  spdlog::error("nobody hears this");
  CAF_CHECK(std::regex_match(read(path), line));
  CAF_CHECK_EQUAL(start_logging(log_level::info, ""), "");
}

CAF_TEST(a log file that cannot be written is said by its knob) {
  temporary_folder folder;
  auto path = folder.path().string();
  CAF_CHECK_EQUAL(start_logging(log_level::info, path),
                  "log.file = \"" + path + "\" is a directory: specify a file");
  std::ofstream file{path + "/file"};
  auto problem = start_logging(log_level::info, path + "/file/log");
  auto start = "log.file = \"" + path + "/file/log\" cannot be written: ";
  CAF_CHECK_EQUAL(problem.substr(0, start.size()), start);
}

CAF_TEST(a log file that was moved away is opened anew) {
  namespace fs = std::filesystem;
  temporary_folder folder;
  auto path = (folder.path() / "log").string();
  CAF_REQUIRE_EQUAL(start_logging(log_level::info, path), "");
  fs::rename(path, path + ".1");
  reopen_log();
  spdlog::info("node n1 goes on");
  drain_logs();
  CAF_CHECK_NOT_EQUAL(read(path).find("node n1 goes on"), std::string::npos);
  CAF_CHECK_EQUAL(read(path + ".1").find("node n1 goes on"), std::string::npos);
  // Whoever has made it already has said who may read it.
  fs::rename(path, path + ".2");
  std::ofstream made{path};
  made.close();
  fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write);
  reopen_log();
  CAF_CHECK(fs::status(path).permissions()
            == (fs::perms::owner_read | fs::perms::owner_write));
  CAF_CHECK_EQUAL(start_logging(log_level::off, ""), "");
}

CAF_TEST(a flood of refusals is counted and hides no other audit entry) {
  using kind = covey::audit_entry::kind;
  audit_log log{"n1"};
  for (uint64_t i = 0; i < audit_log::max_failures_per_s + 7; ++i) {
    CAF_CHECK_EQUAL(log.line_for({kind::refusal, "Redis", "b"}, i).empty(),
                    i >= audit_log::max_failures_per_s);
    CAF_CHECK(!log.line_for({kind::admin}, i).empty());
  }
  CAF_CHECK(!log.line_for({kind::failed_login}, 999'999).empty());
  CAF_CHECK(!log.line_for({kind::refusal}, 999'999).empty());
  CAF_CHECK_EQUAL(
    log.line_for({kind::refusal, "Redis", "a\n", "::1", "why"}, 1'002'000),
    R"({"time":"1970-01-01T00:00:01.002Z","node":"n1","event":"refusal",)"
    R"("port":"redis","user":"a\n","address":"::1","text":"why",)"
    R"("suppressed":7})");
}

CAF_TEST(suppressed entries are reported also if no further entry follows) {
  audit_log log{"n1"};
  for (uint64_t i = 0; i < audit_log::max_failures_per_s + 3; ++i)
    log.line_for({covey::audit_entry::kind::failed_login}, 0);
  CAF_CHECK(log.summaries(999'999).empty());
  auto lines = log.summaries(1'000'000);
  CAF_REQUIRE_EQUAL(lines.size(), 1U);
  CAF_CHECK_EQUAL(lines[0],
                  R"({"time":"1970-01-01T00:00:01.000Z","node":"n1",)"
                  R"("event":"failed_login","port":"","user":"","address":"",)"
                  R"("text":"lines beyond the rate limit","suppressed":3})");
  CAF_CHECK(log.summaries(2'000'000, true).empty());
}

} // namespace logging_test
