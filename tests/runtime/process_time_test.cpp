// CPU quotas of control groups, and the event loop's processor time.

#define CAF_SUITE runtime.process_time

#include "covey/runtime/process_time.hpp"
#include "covey/tests/storage/temporary_directory.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <map>

namespace process_time_test {

using namespace covey;

namespace {

/// On a machine with 8 cores and these files under /sys/fs/cgroup.
double quota_of(const std::string& groups,
                const std::map<std::string, std::string>& files) {
  storage::test::temporary_directory root;
  auto write = [](const std::filesystem::path& path, const std::string& text) {
    std::filesystem::create_directories(path.parent_path());
    std::ofstream{path} << text << '\n';
  };
  write(root / "proc/self/cgroup", groups);
  for (const auto& [name, text] : files)
    write(root / ("sys/fs/cgroup/" + name), text);
  return runtime::cpu_quota(8, root.path());
}

} // namespace

CAF_TEST(the lowest quota of a v2 group and its ancestors counts) {
  CAF_CHECK_EQUAL(quota_of("0::/a/b/c", {{"a/cpu.max", "150000 100000"},
                                         {"a/b/cpu.max", "max 100000"},
                                         {"a/b/c/cpu.max", "400000 100000"}}),
                  1.5);
}

CAF_TEST(a v1 quota counts on the host and in a container) {
  const auto* groups = "5:cpuset:/other\n4:cpu,cpuacct:/docker/x\n0::/";
  auto with = [groups](const std::string& folder, const std::string& quota) {
    return quota_of(groups, {{folder + "/cpu.cfs_quota_us", quota},
                             {folder + "/cpu.cfs_period_us", "100000"}});
  };
  CAF_CHECK_EQUAL(with("cpu/docker/x", "50000"), 0.5);
  CAF_CHECK_EQUAL(with("cpu", "200000"), 2.0);
  CAF_CHECK_EQUAL(with("cpu/docker/x", "-1"), 8.0);
  CAF_CHECK_EQUAL(with("cpu/other", "50000"), 8.0);
}

CAF_TEST(the thread of the event loop is measured) {
  runtime::note_event_loop_thread(0);
  auto before = runtime::measure_process();
  runtime::note_idle_poll(0, std::chrono::microseconds{7});
  auto after = runtime::measure_process();
  CAF_CHECK_GREATER(after.loops.at(0).used_us, 0u);
  CAF_CHECK_EQUAL(after.loops.at(0).polled_us - before.loops.at(0).polled_us,
                  7u);
}

CAF_TEST(busy time never falls if polling is overestimated) {
  auto busy_us = [] {
    auto loop = runtime::measure_process().loops.at(0);
    CAF_REQUIRE(loop.polled_us <= loop.used_us);
    return loop.used_us - loop.polled_us;
  };
  runtime::note_event_loop_thread(0);
  auto before = busy_us();
  runtime::note_idle_poll(0, std::chrono::hours{1});
  CAF_CHECK_EQUAL(busy_us(), before);
}

} // namespace process_time_test
