#include "covey/runtime/memcached/memcached_port.hpp"

#include "covey/actors/memcached/memcached_session.hpp"
#include "covey/runtime/memcached/service_watch.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/port_opening.hpp"

#include <sys/resource.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

using memcached::protocol::port_counters;
using memcached::protocol::statistics;

struct memcached_limits {
  core::live_value<size_t> clients = 0;
  /// With the envelope in which an item is stored.
  core::live_value<size_t> stored_bytes = 0;
  uint64_t started_us = 0;

  size_t value_bytes() const {
    constexpr auto overhead = memcached::protocol::envelope_bytes;
    return std::max<size_t>(stored_bytes, overhead) - overhead;
  }
};

/// The figures are those of the whole node, under Memcached's names.
std::optional<statistics> memcached_statistics(std::string_view group,
                                               const node_context& node,
                                               const memcached_limits& limits) {
  using std::to_string;
  auto total = [&node](worker_state::counter field) {
    return to_string(node.worker.total(field));
  };
  if (group == "settings")
    return statistics{{"maxbytes", total(&node_counters::cache_limit_bytes)},
                      {"maxconns", to_string(limits.clients.get())},
                      {"num_threads", to_string(node.worker.count())},
                      {"item_size_max", to_string(limits.value_bytes())}};
  // There are no slab classes to list.
  if (group == "items" || group == "slabs")
    return statistics{};
  if (!group.empty())
    return std::nullopt;
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  auto seconds = [](const timeval& x) {
    return fmt::format("{}.{:06}", x.tv_sec, x.tv_usec);
  };
  return statistics{
    {"pid", to_string(::getpid())},
    {"uptime", to_string((uptime_us() - limits.started_us) / 1'000'000)},
    {"time", to_string(node.date_us() / 1'000'000)},
    {"version", std::string{memcached::reported_version}},
    {"pointer_size", to_string(8 * sizeof(void*))},
    {"max_connections", to_string(limits.clients.get())},
    {"curr_connections", total(&node_counters::memcached_clients)},
    {"accepting_conns", "1"},
    {"rusage_user", seconds(usage.ru_utime)},
    {"rusage_system", seconds(usage.ru_stime)},
    {"limit_maxbytes", total(&node_counters::cache_limit_bytes)},
    {"threads", to_string(node.worker.count())},
    {"bytes", total(&node_counters::cache_item_bytes)},
    {"curr_items", total(&node_counters::cache_items)},
    {"evictions", total(&node_counters::cache_evictions)}};
}

} // namespace

std::shared_ptr<basic_port_config>
open_memcached_port(const node_config& config, storage::failure& error) {
  const auto& at = config.memcached;
  auto out = open_basic_port("memcached", config, at, error);
  if (!out)
    return nullptr;
  out->rejection = "ERROR Too many open connections\r\n";
  out->holds_requests = true;
  out->connections = &node_counters::memcached_clients;
  memcached_limits limits{out->max_clients, out->max_value_bytes, uptime_us()};
  out->keyspace = &core::port_keyspaces::memcached;
  auto counters = std::make_shared<std::vector<port_counters>>(
    std::max<size_t>(config.runtime.workers, 1));
  out->start_protocol
    = [limits, counters](port_host& host, const std::string& keyspace,
                         const node_context& worker, request_latencies&) {
        auto report = [&worker, limits, counters](std::string_view group) {
          auto lines = memcached_statistics(group, worker, limits);
          if (lines && group.empty())
            port_counters::report(*counters, *lines);
          return lines;
        };
        memcached::session_config session{keyspace, 0, report,
                                          &counters->at(worker.worker.index)};
        basic_protocol result{[session, limits](session_start start) mutable {
          session.max_value_bytes = limits.value_bytes();
          return std::make_shared<memcached::memcached_session>(
            std::move(start), session);
        }};
        result.is_out_of_service
          = [watch = service_watch{host, worker, keyspace}]() mutable {
              return watch.is_out_of_service();
            };
        return result;
      };
  return out;
}

} // namespace covey::runtime
