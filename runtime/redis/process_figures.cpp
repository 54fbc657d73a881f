
#include "covey/runtime/redis/process_figures.hpp"

#include "covey/core/redis/port_statistics.hpp"
#include "covey/runtime/process_time.hpp"

#include <algorithm>
#include <climits>
#include <sys/resource.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

using core::info_bytes;
using core::info_line;

std::string memory_lines(const rusage& usage,
                         std::optional<uint64_t> used_bytes) {
  auto bytes = resident_bytes();
  if (bytes == 0)
    return {};
  auto peak = std::max(bytes, static_cast<uint64_t>(usage.ru_maxrss) << 10);
  return info_bytes("used_memory", used_bytes.value_or(bytes))
         + info_bytes("used_memory_rss", bytes)
         + info_bytes("used_memory_peak", peak);
}

std::string format_seconds(const timeval& x) {
  return fmt::format("{}.{:06}", x.tv_sec, x.tv_usec);
}

} // namespace

std::map<std::string, std::string>
process_figures(const node_context& node, uint64_t uptime_s,
                std::optional<uint64_t> used_bytes) {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto& workers = node.worker;
  auto run_id = fmt::format("{:016x}{:024x}", node.me().id.high, node.run);
  return {
    {"Server", info_line("arch_bits", sizeof(void*) * CHAR_BIT)
                 + info_line("process_id", static_cast<uint64_t>(::getpid()))
                 + info_line("run_id", run_id)
                 + info_line("tcp_port", node.redis_port)
                 + info_line("uptime_in_seconds", uptime_s)
                 + info_line("uptime_in_days", uptime_s / 86'400)},
    {"Clients", info_line("connected_clients",
                          workers.total(&node_counters::redis_clients))},
    {"Memory", memory_lines(usage, used_bytes)},
    {"Stats", info_line("evicted_keys",
                        workers.total(&node_counters::cache_evictions)
                          + workers.total(&node_counters::raft_evictions))
                + info_line("node_puts", workers.total(&node_counters::puts))
                + info_line("node_gets", workers.total(&node_counters::gets))},
    {"CPU", info_line("used_cpu_sys", format_seconds(usage.ru_stime))
              + info_line("used_cpu_user", format_seconds(usage.ru_utime))}};
}

} // namespace covey::runtime
