#include "covey/runtime/config/config_memory.hpp"

#include "covey/runtime/control_groups.hpp"
#include "covey/runtime/process_time.hpp"
#include "covey/runtime/workers/worker_loops.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <array>
#include <unistd.h>

namespace covey::runtime {

namespace {

/// A setting whose default follows the limit.
struct derived_setting {
  const char* name;
  std::optional<uint64_t> core::memory_request::*given;
  uint64_t core::memory_plan::*planned;
  uint64_t& (*value)(node_config&);
};

constexpr std::array<derived_setting, 4> derived_settings{{
  {"storage.cache-mb", &core::memory_request::cache_mb,
   &core::memory_plan::cache_mb,
   [](node_config& x) -> uint64_t& {
     return x.storage.cache_mb;
   }},
  {"limits.inflight-mb", &core::memory_request::inflight_mb,
   &core::memory_plan::inflight_mb,
   [](node_config& x) -> uint64_t& {
     return x.limits.inflight_mb;
   }},
  {"limits.answers-mb", &core::memory_request::answers_mb,
   &core::memory_plan::answers_mb,
   [](node_config& x) -> uint64_t& {
     return x.limits.answers_mb;
   }},
  {"links.inflight-mb", &core::memory_request::link_mb,
   &core::memory_plan::link_mb,
   [](node_config& x) -> uint64_t& {
     return x.links.inflight_mb;
   }},
}};

uint64_t cache_keyspaces_mb(const std::vector<core::keyspace>& keyspaces) {
  uint64_t result = 0;
  for (const auto& x : keyspaces)
    if (x.is_cache() && !x.removed)
      result += x.cache_mb;
  return result;
}

void adopt_memory_plan(node_config& config, const core::memory_plan& plan) {
  config.memory = plan;
  for (const auto& x : derived_settings)
    x.value(config) = plan.*x.planned;
}

} // namespace

uint64_t machine_memory_mb() {
  return static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES))
           * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE))
         >> 20;
}

uint64_t detected_memory_mb() {
  return std::min(memory_limit() >> 20, machine_memory_mb());
}

void derive_memory(node_config& config, const std::set<std::string>& given,
                   uint64_t detected_mb, uint64_t machine_mb) {
  core::memory_request request;
  request.machine_mb = machine_mb;
  request.limit_mb
    = config.limits.memory_mb != 0 ? config.limits.memory_mb : detected_mb;
  request.workers = worker_count(config.runtime.workers, usable_cores());
  request.shards
    = config.storage.shards != 0 ? config.storage.shards : request.workers;
  request.answer_budgets += (config.redis.port != 0 ? 4 : 0)
                            + (config.memcached.port != 0 ? 2 : 0)
                            + (config.dynamodb.port != 0 ? 2 : 0);
  request.cache_keyspaces_mb = cache_keyspaces_mb(
    (config.founders ? *config.founders : config.epoch).keyspaces);
  request.client_answer_mb = config.limits.client_answer_mb;
  for (const auto& x : derived_settings)
    if (given.count(x.name) != 0)
      request.*x.given = x.value(config);
  config.memory_request = request;
  adopt_memory_plan(config, core::plan_memory(request));
}

void settle_memory(node_config& config, const core::epoch& epoch) {
  config.memory_request.shards = config.storage.shards;
  config.memory_request.cache_keyspaces_mb
    = cache_keyspaces_mb(epoch.keyspaces);
  auto request = config.memory_request;
  request.cache_mb = config.storage.cache_mb;
  adopt_memory_plan(config, core::plan_memory(request));
}

std::string memory_summary(const node_config& config) {
  const auto& request = config.memory_request;
  const auto& plan = config.memory;
  if (request.limit_mb == 0)
    return {};
  auto result = fmt::format(
    "the memory limit is {} MB, from {}: ", request.limit_mb,
    config.limits.memory_mb != 0 ? "limits.memory-mb" : "the cgroup");
  for (const auto& x : derived_settings)
    result += fmt::format("{} = {}{}, ", x.name, plan.*x.planned,
                          request.*x.given ? " (explicit)" : "");
  return result
         + fmt::format("{} MB for all peers, {} MB for Raft logs, {} MB for "
                       "scripts, {} MB for large operations, {} MB per queue, "
                       "and room for {} MB of cache keyspaces",
                       plan.all_links_mb, plan.raft_log_mb, plan.scripts_mb,
                       plan.large_operations * plan.operation_mb, plan.queue_mb,
                       core::cache_keyspace_room_mb(request, plan));
}

std::string memory_warning(const node_config& config) {
  const auto& request = config.memory_request;
  auto needed = core::needed_mb(request, config.memory);
  if (request.limit_mb == 0 || needed <= request.limit_mb)
    return {};
  auto result = fmt::format(
    "under full load this node can need {} MB of memory, but its limit is {} "
    "MB, so it could be killed: raise the limit",
    needed, request.limit_mb);
  for (const auto& x : derived_settings)
    if (request.*x.given)
      result += fmt::format(", or remove {} = {}", x.name, *(request.*x.given));
  if (request.cache_keyspaces_mb != 0)
    result += fmt::format(", or lower the cache-mb of the cache keyspaces ({} "
                          "MB in total)",
                          request.cache_keyspaces_mb);
  return result + ", or use fewer ports or runtime.workers";
}

} // namespace covey::runtime
