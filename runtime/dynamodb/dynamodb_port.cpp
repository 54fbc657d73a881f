#include "covey/runtime/dynamodb/dynamodb_port.hpp"

#include "covey/actors/dynamodb/dynamodb_session.hpp"
#include "covey/actors/dynamodb/keyspace_store.hpp"
#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/core/base/printable.hpp"
#include "covey/core/dynamodb/api/cors.hpp"
#include "covey/runtime/dynamodb/table_gate.hpp"
#include "covey/runtime/dynamodb/trigger_inbox.hpp"
#include "covey/runtime/port_opening.hpp"

#include <filesystem>

namespace covey::runtime {

namespace {

/// `x` has the times of one keyspace, or of all. Some SDKs send whole seconds.
template <class Times>
core::dynamodb::archive_state in_whole_seconds(const Times& x) {
  return {(x.oldest_ms() + 999) / 1000 * 1000, x.newest_ms() / 1000 * 1000,
          x.deadline_ms()};
}

core::dynamodb::archive_state
archive_state_of(const wire::BackupRecord::Points& points,
                 const std::string& keyspace) {
  for (const auto& x : points.keyspaces())
    if (x.name() == keyspace) {
      auto result = in_whole_seconds(x);
      for (const auto& gap : x.gaps())
        result.gaps.emplace_back(gap.from_ms(), gap.to_ms());
      return result;
    }
  return in_whole_seconds(points);
}

std::vector<core::dynamodb::part_statistics>
usage_of_table(keyspace_meter& meter, uint32_t id) {
  std::vector<core::dynamodb::part_statistics> result;
  auto total = meter.total.lock();
  for (const auto& table : total->data.tables)
    if (table.id == id)
      for (const auto& x : table.parts)
        result.push_back({x.part, x.items, x.bytes});
  return result;
}

/// The size of the data directory's file system without the space that the node
/// keeps free, or 0 if it is unknown.
uint64_t usable_disk_bytes(const node_config& config) {
  std::error_code error;
  auto directory = std::filesystem::absolute(config.node.data_directory, error);
  // A new node may not have created it yet.
  while (directory.has_relative_path()
         && !std::filesystem::exists(directory, error))
    directory = directory.parent_path();
  auto space = std::filesystem::space(directory, error);
  if (error || space.capacity == 0)
    return 0;
  constexpr uint64_t min_bytes = 10 << 20;
  auto reserve = config.storage.min_free_mb << 20;
  return std::max<uint64_t>(space.capacity, reserve + min_bytes) - reserve;
}

/// The service of one worker.
class dynamodb_worker {
public:
  dynamodb_worker(const dynamodb_section& settings, port_host& host,
                  const node_context& node, operation_latencies& latencies,
                  std::shared_ptr<dynamodb::catalog_progress> progress,
                  uint64_t disk_bytes)
    : node_(node),
      store_(host, settings.keyspace, node.wall_us, std::move(progress)),
      quotas_(host, node, core::keyspace_id(settings.keyspace), disk_bytes),
      service_(store_, &quotas_), context_{service_,
                                           settings.keyspace,
                                           settings.deduplicate_retries,
                                           dynamodb::http_writer{host.random()},
                                           {}} {
    store_.set_encrypted_disks(settings.encrypted_disks);
    store_.set_archive([&node, name = settings.keyspace] {
      return archive_state_of(node.cluster.backup.lock()->points(), name);
    });
    store_.set_trigger_inbox([&node, name = settings.keyspace](const auto& x) {
      return post_trigger_report(node, name, x);
    });
    store_.set_usage(
      [&node, id = core::keyspace_id(settings.keyspace)](uint32_t table) {
        return usage_of_table(node.cluster.meters.of(id), table);
      });
    context_.allowed_origins = settings.allowed_origins;
    context_.count_operation
      = [&node, &latencies](std::string_view operation,
                            std::string_view outcome, uint64_t started_us) {
          latencies.add(operation, outcome, node.wall_us() - started_us);
        };
    if (node.worker.index == 0)
      service_.start_polling();
  }

  std::shared_ptr<identified_session> open_session(session_start start) {
    return std::make_shared<dynamodb::dynamodb_session>(std::move(start),
                                                        context_);
  }

  void tick() {
    report_counters();
    quotas_.tick();
  }

private:
  /// Adds the increments, so that the counters survive a restart of the actor.
  void report_counters() {
    auto& out = node_.worker.counters;
    auto now = service_.counters();
    out.dynamodb_deliveries += now.deliveries - reported_.deliveries;
    out.dynamodb_expired_items += now.expired_items - reported_.expired_items;
    out.dynamodb_background_failures += now.failures - reported_.failures;
    out.dynamodb_trimmed_records
      += now.trimmed_records - reported_.trimmed_records;
    reported_ = now;
    auto lag = service_.lag();
    out.dynamodb_delivery_lag_ms = lag.delivery_ms;
    out.dynamodb_expiry_lag_ms = lag.expiry_ms;
    out.dynamodb_trim_lag_ms = lag.trim_ms;
    out.dynamodb_tables_with_jobs = lag.tables_with_jobs;
  }

  const node_context& node_;
  dynamodb::keyspace_store store_;
  table_gate quotas_;
  core::dynamodb::service service_;
  dynamodb::session_context context_;
  core::dynamodb::background_counters reported_;
};

} // namespace

std::shared_ptr<basic_port_config> open_dynamodb_port(const node_config& config,
                                                      storage::failure& error) {
  const auto& at = config.dynamodb;
  for (const auto& x : at.allowed_origins)
    if (!core::dynamodb::is_origin_pattern(x)) {
      error = "dynamodb.allowed-origins: '" + core::printable_text(x, x.size())
              + "' is not an origin; write SCHEME://HOST[:PORT] in lower case, "
                "without a path or the default port. Wildcards are *, "
                "SCHEME://*.DOMAIN and SCHEME://HOST:*";
      return nullptr;
    }
  auto out = open_basic_port("dynamodb", config, at, error);
  if (!out)
    return nullptr;
  out->rejection = dynamodb::too_many_connections_response();
  out->connections = &node_counters::dynamodb_clients;
  auto progress = std::make_shared<dynamodb::catalog_progress>();
  out->keyspace = &core::port_keyspaces::dynamodb;
  out->start_protocol
    = [at, progress, disk_bytes = usable_disk_bytes(config)](
        port_host& host, const std::string& keyspace, const node_context& node,
        request_latencies& latencies) {
        auto settings = at;
        settings.keyspace = keyspace;
        auto worker = std::make_shared<dynamodb_worker>(
          settings, host, node, latencies.operations, progress, disk_bytes);
        basic_protocol result;
        result.open_session = [worker](session_start start) {
          return worker->open_session(std::move(start));
        };
        result.on_tick = [worker] {
          worker->tick();
        };
        return result;
      };
  return out;
}

} // namespace covey::runtime
