// Crashes a store of sorted runs in each step of its background work. A first
// run lists the steps. After each crash, the store is checked as kill -9 leaves
// it and as a power loss leaves it; then it must finish the work.

#include "covey/storage/file_system.hpp"
#include "covey/tests/storage/crash/checker.hpp"
#include "covey/tests/storage/crash/crash_point.h"
#include "covey/tests/storage/crash/model_disk.hpp"
#include "covey/tests/storage/crash/scenario.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <csignal>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <iostream>
#include <set>
#include <sys/wait.h>
#include <unistd.h>

namespace covey::storage::crash {

namespace {

constexpr const char* usage
  = "usage: crash_steps SCENARIO POINTS DISK_MODEL_LIBRARY DISK_MODEL_SCRIPT\n"
    "  SCENARIO  flush, merge, recovery, healing or erasure\n"
    "  POINTS    crashes per kind of call, from its first call to its last;\n"
    "            with COVEY_EVERY_CRASH_POINT set, at every call\n";

enum class ending : uint8_t { finished, killed, failed };

void copy_store(const std::string& from, const std::string& to) {
  std::filesystem::remove_all(to);
  std::filesystem::copy(from, to);
}

/// At most `limit` numbers from 1 to `count`, evenly spaced.
std::set<uint64_t> spread(uint64_t count, uint64_t limit) {
  std::set<uint64_t> result;
  limit = std::min(limit, count);
  for (uint64_t i = 0; i < limit; ++i)
    result.insert(limit == 1 ? 1 : 1 + i * (count - 1) / (limit - 1));
  return result;
}

class step_driver {
public:
  step_driver(scenario x, model_programs programs)
    : scenario_(std::move(x)), disk_(std::move(programs)) {}

  bool run(uint64_t points_per_step) {
    if (!initialize_wiredtiger() || !prepare() || !trace())
      return false;
    for (const auto& step : scenario_.steps) {
      auto before = crashes_;
      for (auto number : spread(calls_of(step), points_per_step))
        if (!crash_at(step + " " + std::to_string(number)))
          return false;
      if (crashes_ == before)
        return fail("no crash at " + step);
    }
    std::cout << scenario_.name << ": " << crashes_ << " crashes, " << unsynced_
              << " sectors and names unsynced\n";
    return unsynced_ > 0 || fail("no power cut met an unsynced write");
  }

private:
  static bool fail(const std::string& why) {
    std::cout << "FAILED: " << why << '\n';
    return false;
  }

  /// WiredTiger spends 0.2 s calibrating a clock at its first use in a process.
  /// Forked children inherit the result.
  bool initialize_wiredtiger() const {
    failure error;
    auto options = options_of(scenario_.work, place_ / "first");
    return data_directory::open(options, error) != nullptr || fail(error.text);
  }

  /// Runs a phase on `store_`, with one more variable for the disk model.
  ending write(const char* phase_name, const char* variable,
               const std::string& value) {
    disk_.reset();
    return follow([&](int out) {
      disk_.preload();
      ::setenv(variable, value.c_str(), 1);
      ::dup2(out, STDOUT_FILENO);
      return ::execl("/proc/self/exe", "crash_steps", phase_name,
                     scenario_.name.c_str(), store_.c_str(), nullptr);
    });
  }

  /// Runs `writer` in a child process, and reads its acknowledgements.
  ending follow(const std::function<int(int out)>& writer) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
      return ending::failed;
    auto child = ::fork();
    if (child == 0)
      ::_exit(writer(ends[1]));
    ::close(ends[1]);
    for (uint64_t x = 0; ::read(ends[0], &x, sizeof(x)) == sizeof(x);)
      acknowledged_ = x;
    ::close(ends[0]);
    int code = 0;
    ::waitpid(child, &code, 0);
    if (WIFSIGNALED(code) && WTERMSIG(code) == SIGKILL)
      return ending::killed;
    return code == 0 ? ending::finished : ending::failed;
  }

  bool prepare() {
    const auto& point = scenario_.preparation_crash;
    if (write("prepare", CRASH_POINT, point)
        != (point.empty() ? ending::finished : ending::killed))
      return fail("the preparation");
    prepared_commits_ = acknowledged_;
    copy_store(store_, prepared_);
    return true;
  }

  bool trace() {
    auto path = place_ / "trace";
    if (write("work", CRASH_POINT_TRACE, path) != ending::finished)
      return fail("the run without a crash");
    failure error;
    trace_ = "\n" + read_file(path, error).value_or("");
    return check(store_, "the run without a crash");
  }

  uint64_t calls_of(const std::string& step) const {
    uint64_t count = 0;
    while (trace_.find("\n" + step + " " + std::to_string(count + 1) + "\n")
           != std::string::npos)
      ++count;
    return count;
  }

  bool crash_at(const std::string& point) {
    copy_store(prepared_, store_);
    acknowledged_ = prepared_commits_;
    auto end = write("work", CRASH_POINT, point);
    // The number of calls varies a little, because another thread may have
    // synced the log, or a merge may have more rows.
    std::cout << point << (end == ending::finished ? ": not reached" : "")
              << std::endl;
    if (end != ending::killed)
      return end == ending::finished || fail("the run before the crash");
    ++crashes_;
    copy_store(store_, killed_);
    unsynced_ += disk_.cut_power();
    if (!check(killed_, "kill -9") || !check(store_, "the power loss"))
      return false;
    auto resume = [this](int out) {
      return run_phase(scenario_.work, store_, out);
    };
    if (follow(resume) != ending::finished)
      return fail("the run after the crash");
    return check(store_, "the run after the crash");
  }

  bool check(const std::string& directory, const std::string& event) const {
    auto found = check_store(options_of(scenario_.work, directory), false);
    if (found.opened && found.last[0] >= acknowledged_
        && found.wrong_rows + found.wrong_mirrors + found.orphans == 0)
      return true;
    return fail("after " + event + ": " + std::to_string(found.last[0]) + " of "
                + std::to_string(acknowledged_) + " acknowledged commits, "
                + std::to_string(found.wrong_rows) + " wrong rows, "
                + std::to_string(found.wrong_mirrors) + " wrong mirrors, "
                + std::to_string(found.orphans) + " orphans");
  }

  scenario scenario_;
  model_disk disk_;
  test::temporary_directory place_;
  std::string store_ = disk_ / "store";
  std::string prepared_ = place_ / "prepared";
  std::string killed_ = place_ / "killed";
  std::string trace_;
  uint64_t prepared_commits_ = 0;
  uint64_t acknowledged_ = 0;
  uint64_t crashes_ = 0;
  uint64_t unsynced_ = 0;
};

} // namespace

} // namespace covey::storage::crash

int main(int argc, char** argv) try {
  using namespace covey::storage::crash;
  std::string first = argc >= 4 ? argv[1] : "";
  auto is_writer = first == "prepare" || first == "work";
  auto found = find_scenario(is_writer ? argv[2] : first);
  if (!found || argc != (is_writer ? 4 : 5)) {
    std::fputs(usage, stderr);
    return 2;
  }
  if (is_writer)
    return run_phase(first == "work" ? found->work : found->preparation,
                     argv[3], STDOUT_FILENO);
  uint64_t points = std::getenv("COVEY_EVERY_CRASH_POINT") != nullptr
                      ? UINT64_MAX
                      : std::strtoull(argv[2], nullptr, 10);
  return step_driver{*found, {argv[3], argv[4]}}.run(points) ? 0 : 1;
} catch (const std::exception& error) {
  std::cout << "FAILED: " << error.what() << '\n';
  return 1;
}
