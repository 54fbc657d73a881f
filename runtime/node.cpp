#include "covey/runtime/node.hpp"

#include "covey/actors/linearizable/partition_store.hpp"
#include "covey/actors/ports/script_share.hpp"
#include "covey/actors/scaling/program_runner.hpp"
#include "covey/messages/network/dialer.hpp"
#include "covey/messages/network/knocker.hpp"
#include "covey/runtime/audit_log.hpp"
#include "covey/runtime/config/config_memory.hpp"
#include "covey/runtime/config/ignored_settings.hpp"
#include "covey/runtime/config/live_settings.hpp"
#include "covey/runtime/dynamodb/dynamodb_port.hpp"
#include "covey/runtime/few_threads.hpp"
#include "covey/runtime/http/operator_port.hpp"
#include "covey/runtime/memcached/memcached_port.hpp"
#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/port_opening.hpp"
#include "covey/runtime/process_time.hpp"
#include "covey/runtime/redis/redis_port.hpp"
#include "covey/runtime/security.hpp"
#include "covey/runtime/startup/disk_doubt.hpp"
#include "covey/runtime/startup/first_epoch.hpp"
#include "covey/runtime/startup/listening.hpp"
#include "covey/runtime/startup/met_peers.hpp"
#include "covey/runtime/startup/store_check.hpp"
#include "covey/runtime/startup/store_shards.hpp"
#include "covey/runtime/startup/stored_epoch.hpp"
#include "covey/runtime/startup/stored_version.hpp"
#include "covey/runtime/warning_sink.hpp"
#include "covey/runtime/wiring.hpp"
#include "covey/runtime/workers/native_port.hpp"
#include "covey/storage/keyspace_guard.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/set_aside.hpp"
#include "covey/storage/store/data_directory.hpp"

#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <google/protobuf/stubs/logging.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <sys/resource.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

/// Of the write-out of the partitions' memtables when the node stops.
constexpr uint64_t max_write_out_ms = 5'000;

/// A machine that is there refuses within a round trip.
constexpr auto knock_patience = std::chrono::milliseconds{500};

/// For what reads whole tables: requests come first.
void lower_priority_of_thread() {
  // On Linux a thread has a priority of its own.
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 10);
}

storage::directory_options directory_options_of(const node_config& config) {
  storage::directory_options out;
  out.engine = engine_options_of(config);
  out.member = config.epoch.members[config.self].id;
  out.now_s = wall_us() / 1'000'000;
  out.random = std::random_device{}();
  for (const auto& ks : config.epoch.keyspaces)
    out.keyspaces[ks.name]
      = ks.is_cache()
          ? storage::cache_mark
          : core::to_string(ks.replication)
              + (ks.is_linearizable() ? storage::linearizable_mark : "");
  out.epoch_row = storage::kept_row(epoch_store::epoch_name);
  return out;
}

void plan_memory_of(node_config& config, const core::epoch& epoch) {
  settle_memory(config, epoch);
  script_share::limit = config.memory.scripts_mb << 20;
  if (auto summary = memory_summary(config); !summary.empty())
    spdlog::info("node: {}", summary);
  if (auto warning = memory_warning(config); !warning.empty())
    spdlog::warn("node: {}", warning);
}

void attach_audit_log(node_context& node) {
  node.hooks.on_audit = write_audit;
  node.cluster.callers.on_certificate
    = [write = node.hooks.on_audit](const caller& x) {
        write(certificate_login("native", x.who.transport, x.address));
      };
}

void warn_of_settings(const node_config& config, const core::epoch& epoch) {
  auto lines
    = ignored_settings(config.listed_keyspaces, epoch, config.written_settings);
  if (epoch.members.size() == 1 && config.cluster.members.size() > 1)
    lines.emplace_back(
      config.join.empty()
        ? "several members are configured, but the data directory belongs to a "
          "cluster of this node alone; set cluster.join on the other nodes, so "
          "that they join it"
        : "this node has data, so the other listed nodes will join its "
          "cluster; they must have empty data directories");
  auto is_listed = [&config](const core::member& m) {
    return std::any_of(config.join.begin(), config.join.end(), [&m](auto& x) {
      return x.host == m.host && x.port == m.port;
    });
  };
  if (config.is_missing_from_join
      && std::none_of(epoch.members.begin(), epoch.members.end(), is_listed))
    lines.emplace_back(
      "--join lists no member of the cluster to which the data "
      "directory belongs, so the node stays in that cluster; to "
      "join another, start it with an empty directory");
  auto ports = configured_ports(config);
  for (auto& x : core::port_problems(epoch, ports))
    lines.push_back(std::move(x.text));
  lines.push_back(
    core::shared_keyspace_warning(core::served_keyspaces(epoch, ports)));
  for (const auto& line : lines)
    if (!line.empty())
      spdlog::warn("node: {}", line);
}

} // namespace

struct node::impl {
  explicit impl(const node_config& c)
    : config(c), origin(c.node.data_directory),
      caf_settings(c.runtime.scheduler_threads, c.runtime.idle_poll_us) {
    config.runtime.workers = worker_count(c.runtime.workers, usable_cores());
    for (const auto* protocol : {"native", "redis", "memcached", "dynamodb"})
      for (uint32_t i = 0; i < config.runtime.workers; ++i)
        latencies[protocol].push_back(
          std::make_shared<request_latencies>(protocol));
  }

  /// With the actual numbers of workers and shards.
  node_config config;
  origin_keeper origin;
  /// By protocol and worker.
  std::map<std::string, worker_latencies> latencies;
  std::shared_ptr<loop_monitor> loop;
  /// Null if there is none.
  std::unique_ptr<operator_port> http;
  std::unique_ptr<storage::data_directory> directory;
  few_threads caf_settings;
  std::unique_ptr<caf::actor_system> sys;
  std::unique_ptr<worker_loops> workers;
  std::shared_ptr<node_context> context;
  local_supervisor_actor supervisor;
  knocker_actor knocker;
  /// Null if it has none.
  scaling_program_actor scaling_program;
  epoch_ptr first_epoch;
  /// Null without TLS.
  network::tls_context_ptr tls;
  std::unique_ptr<native_port> published;
  /// The Redis port, which may have no socket, until the supervisor takes it
  /// over.
  std::shared_ptr<redis_gateway_config> redis_settings;
  /// Likewise the Memcached and DynamoDB ports.
  std::vector<std::shared_ptr<basic_port_config>> basic_ports;
  /// Children by name, noted as they are started.
  std::mutex children_mutex;
  std::map<std::string, caf::strong_actor_ptr> children;
  bool stopped = false;
  /// Whether the stop was clean, once it has begun.
  std::optional<bool> clean;

  void start_actors(node_events events, const stored_version& stored);
  /// Call it while the ports are still in this object.
  void attach_live_settings(wiring_options& options);
  uint64_t seed_hash() const {
    return config.seed_hash.value_or(core::epoch_hash(config.epoch));
  }
  void keep(const kept_rows& rows);
  network::tls_context_ptr tls_for(const char* port) const {
    return port_tls(tls, config.security, port, [node = context] {
      return node;
    });
  }
  bool publish(storage::failure& error);
  bool open_http(storage::failure& error);
  bool open_redis(storage::failure& error);
  bool open_basic_ports(storage::failure& error);
  void serve_http();
  caf::strong_actor_ptr child(const std::string& name);
};

void node::impl::keep(const kept_rows& rows) {
  std::lock_guard<std::mutex> guard{children_mutex};
  if (auto shard = children.find("storage-shard/0"); shard != children.end())
    caf::anon_send(caf::actor_cast<row_keeper_actor>(shard->second), rows);
}

bool node::impl::open_http(storage::failure& error) {
  if (config.http.port == 0)
    return true;
  std::string why;
  worker_latencies all;
  for (const auto& [protocol, by_worker] : latencies)
    all.insert(all.end(), by_worker.begin(), by_worker.end());
  http = operator_port::open(config, std::move(all), loop, why);
  if (!http)
    error = why_not_listening(config.http);
  return http != nullptr;
}

bool node::impl::open_redis(storage::failure& error) {
  redis_settings = open_redis_port(config, error);
  return redis_settings != nullptr;
}

bool node::impl::open_basic_ports(storage::failure& error) {
  auto add = [this](std::shared_ptr<basic_port_config> port) {
    return basic_ports.emplace_back(std::move(port)) != nullptr;
  };
  return (config.memcached.port == 0 || add(open_memcached_port(config, error)))
         && (config.dynamodb.port == 0
             || add(open_dynamodb_port(config, error)));
}

void node::impl::serve_http() {
  if (!http)
    return;
  http->serves(*sys, context, [this](const std::string& name) {
    return child(name);
  });
}

caf::strong_actor_ptr node::impl::child(const std::string& name) {
  std::lock_guard<std::mutex> guard{children_mutex};
  auto i = children.find(name);
  return i != children.end() ? i->second : nullptr;
}

void node::impl::attach_live_settings(wiring_options& options) {
  // The brokers own the ports, whose sockets close with them.
  std::map<std::string, std::weak_ptr<const port_config>> ports{
    {"redis", redis_settings}};
  for (const auto& port : basic_ports)
    ports[port->protocol] = port;
  auto pass_on = [options, ports, redis = std::weak_ptr{redis_settings},
                  log = context->log, meters = &context->cluster.meters](
                   const node_config& now, const limits_section& shared) {
    store_live_values(now, options);
    store_cluster_limits(shared, options);
    meters->stream_budget_mb = now.dynamodb.stream_budget_mb;
    auto to_port = [&ports, &now](const char* protocol, const auto& section) {
      if (auto i = ports.find(protocol); i != ports.end())
        if (auto port = i->second.lock())
          store_live_values(now, section, *port);
    };
    to_port("redis", now.redis);
    if (auto port = redis.lock()) {
      port->slowlog_us.store(now.redis.slowlog_us);
      port->max_key_bytes.store(now.limits.key_bytes);
    }
    to_port("memcached", now.memcached);
    to_port("dynamodb", now.dynamodb);
    auto level = static_cast<spdlog::level::level_enum>(now.log.level);
    spdlog::set_level(level);
    log->set_level(level);
  };
  context->cluster.meters.stream_budget_mb = config.dynamodb.stream_budget_mb;
  auto settings = std::make_shared<live_settings>(config, std::move(pass_on));
  settings->adopt(first_epoch->settings);
  context->hooks.on_settings = [settings](const core::cluster_settings& x) {
    settings->adopt(x);
  };
  context->hooks.raised_limits = [settings] {
    return settings->raised_limits();
  };
  context->hooks.lowered_limits = [settings] {
    return settings->lowered_limits();
  };
  options.admin.check_settings = [settings](const core::cluster_settings& x) {
    return settings->check(x);
  };
  options.admin.list_settings = [settings](wire::StatusReply& out) {
    settings->list(out);
  };
}

void node::impl::start_actors(node_events events,
                              const stored_version& stored) {
  auto me = config.epoch.members[config.self].id;
  context
    = make_node_context(std::make_shared<const core::cluster_view>(first_epoch),
                        first_epoch->find_member(me).value(),
                        config.storage.shards, config.runtime.workers);
  context->seed_hash = seed_hash();
  context->configured_hash = config.configured_hash;
  context->cluster.replace_history(
    stored_history(directory->engine(), seed_hash(), *first_epoch));
  context->cluster.addresses.own
    = {me, config.node.address, announced_port(config.node)};
  context->cluster.addresses.listed = config.listed;
  for (const auto& x : config.join)
    context->cluster.addresses.unnamed.push_back({{}, x.host, x.port});
  context->ports = configured_ports(config);
  context->default_replications = keyspaces_without_replication(config);
  if (!config.log.audit_file.empty())
    attach_audit_log(*context);
  context->redis_port = config.redis.port;
  context->counts_data = config.storage.count_rows_per_s != 0;
  context->announced_redis_host = config.redis.announce_address;
  context->announced_redis_port = announced_port(config.redis);
  context->build = core::build_id();
  context->wall_us = [begun_us = wall_us() - uptime_us()] {
    return begun_us + message_uptime_us();
  };
  context->machine_us = message_wall_us;
  context->process = measure_process;
  context->cluster.clocks.max_drift_us
    = static_cast<uint64_t>(config.limits.clock_drift.count()) * 1'000;
  auto first_share = [this](uint64_t mb) {
    return std::make_shared<core::answer_budget>(
      std::make_shared<core::node_budget>(mb << 20, config.runtime.workers));
  };
  context->worker.answers = first_share(config.limits.answers_mb);
  context->worker.answers_under_way = first_share(config.limits.answers_mb);
  context->worker.links_under_way = first_share(config.memory.all_links_mb);
  context->memory_limit_bytes = config.memory_request.limit_mb << 20;
  context->log = logger_with_warnings(context);
  context->run = directory->run();
  context->previous_run = directory->previous_run();
  context->earlier_runs = directory->earlier_runs();
  context->disk.written = context->written_before
    = directory->flushed_commits();
  load_met_peers(directory->engine(), *context);
  attach_version(*context, config, stored);
  context->hooks.on_run_met = [this](const core::uuid& peer, uint64_t run) {
    keep(met_run(peer, run));
  };
  context->hooks.on_written_met
    = [this](const core::uuid& peer, uint64_t run, uint64_t written) {
        keep(met_written(peer, run, written));
      };
  watch_disk(*context, config.node.data_directory, origin,
             std::move(events.disk_lost));
  await_confirmation(*context, origin);
  context->hooks.on_removed = [this, tell = std::move(events.removed)] {
    if (is_replaced(context->newest_view()->epoch(), context->me()))
      context->hooks.on_disk_lost(
        "an old copy of the data directory was restored");
    else if (tell)
      tell(context->cluster.was_linked ? removal::while_serving
                                       : removal::before_start);
  };
  auto options = wiring_of(config);
  attach_live_settings(options);
  wire_security(tls, config, *context, options);
  options.loops = workers->loops();
  options.latencies = latencies.at("native");
  options.shard.engine = &directory->engine();
  options.shard.row_cache_bytes
    = (row_cache_mb(config) << 20) / config.storage.shards;
  options.reader.begin = lower_priority_of_thread;
  options.admin.erasure = directory->engine().erasure();
  // The session sweeper may need three of its periods.
  options.admin.result_retention_s
    = 3 * options.partitions.partitions.replicas.execution.request_retention_ms
      / 1000;
  options.flusher.engine = &directory->engine();
  options.flusher.flushed = [this](const std::vector<uint64_t>& sequences) {
    directory->note_flushed(sequences, steady_ms());
    // A higher count could replace a member's evidence that the copy is old.
    if (!context->disk.doubt.is_unconfirmed_copy())
      context->disk.written = directory->flushed_commits();
  };
  options.connector
    = [this](uint32_t worker, std::optional<uint32_t> remote_worker) {
        network::dialer_config dialing;
        dialing.tls = tls;
        dialing.callers = {context, &context->cluster.callers};
        if (remote_worker)
          dialing.route
            = {workers->lane_brokers()[worker], lane_preface(*remote_worker)};
        else
          dialing.route.place = workers->brokers()[worker];
        return network::spawn_dialer(*sys, dialing);
      };
  knocker = network::spawn_knocker(*sys, knock_patience);
  options.knocker = knocker;
  if (!config.autoscale.program.empty())
    scaling_program
      = sys->spawn(program_runner, program_config{config.autoscale.program,
                                                  config.autoscale.limit});
  options.scaling.program = scaling_program;
  if (config.redis.port != 0)
    redis_settings->tls = tls_for(redis_settings->protocol);
  redis_settings->latencies = latencies.at(redis_settings->protocol);
  redis_settings->clients = options.gateway.clients;
  options.redis_port = redis_port_starter(*sys, std::move(redis_settings));
  for (auto& port : std::exchange(basic_ports, {})) {
    port->tls = tls_for(port->protocol);
    port->latencies = latencies.at(port->protocol);
    port->clients = options.gateway.clients;
    options.ports.push_back(std::move(port));
  }
  auto tree = wire_node(*sys, context, options);
  auto note = [this](child_spec& spec) {
    spec.start = [this, name = spec.name,
                  start = std::move(spec.start)](const auto& earlier) {
      auto child = start(earlier);
      std::lock_guard<std::mutex> guard{children_mutex};
      children[name] = child;
      return child;
    };
  };
  for (auto& spec : tree.children)
    note(spec);
  tree.make_link = [note, make = std::move(tree.make_link)](auto peer) {
    auto spec = make(peer);
    note(spec);
    return spec;
  };
  tree.restarts = config.supervisor.restarts;
  tree.window_ms = static_cast<uint64_t>(
    std::chrono::milliseconds{config.supervisor.window}.count());
  tree.drain_timeout = config.limits.drain_timeout;
  tree.saving_timeout = saving_timeout(config.limits);
  tree.give_up = std::move(events.give_up);
  supervisor = sys->spawn(covey::supervisor, tree, node_context_ptr{context});
}

bool node::impl::publish(storage::failure& error) {
  const auto& at = config.node;
  network::middleman_config doors;
  doors.tls = tls_for("native");
  doors.callers = {context, &context->cluster.callers};
  doors.login_timeout = config.security.login_timeout;
  // Far more than what sessions and links let wait: this is for those who send
  // single requests and take no answers.
  doors.max_unsent_bytes
    = (2 * config.limits.answers_mb + config.links.inflight_mb) << 20;
  doors.warn = [](const std::string& what) {
    spdlog::warn("node: {}", what);
  };
  published = std::make_unique<native_port>(
    *sys, *workers, std::move(doors),
    caf::actor_cast<supervisor_actor>(supervisor));
  if (published->open(listen_host(at), at.port))
    return true;
  error = why_not_listening(at);
  return false;
}

node::node(std::unique_ptr<impl> x) : impl_(std::move(x)) {}

node::~node() {
  stop();
}

std::unique_ptr<node>
node::start(const node_config& config, node_events events,
            storage::failure& error, std::shared_ptr<loop_monitor> loop,
            const std::shared_ptr<storage::failure_log>& failures) {
  // Bytes from outside that do not parse are ours to report, not Protobuf's.
  google::protobuf::SetLogHandler(nullptr);
  auto x = std::make_unique<impl>(config);
  x->loop = std::move(loop);
  x->tls = tls_context_of(config.security, [](const std::string& problem) {
    spdlog::error("node: cannot reload the TLS files; keeping the current "
                  "certificates: {}",
                  problem);
  });
  auto stored
    = x->open_http(error) ? load_version(x->config, error) : std::nullopt;
  if (!stored || !settle_shards(x->config, failures, error))
    return nullptr;
  auto options = directory_options_of(x->config);
  options.engine.failures = failures;
  options.now_s = x->origin.time_for_run(options.now_s);
  x->directory = open_store(x->config, options, error);
  if (!x->directory)
    return nullptr;
  x->origin.start(x->directory->run(), x->directory->flushed_commits());
  note_run(config.node.data_directory, *stored, x->directory->run());
  auto was_removed = false;
  x->first_epoch
    = stored_epoch(x->directory->engine(), config, error, &was_removed);
  if (was_removed && events.removed)
    events.removed(removal::before_start);
  if (x->first_epoch)
    plan_memory_of(x->config, *x->first_epoch);
  // The flag outlives a copy that was set aside, because the process executes
  // itself again.
  auto is_copy = config.restored && x->directory->previous_run() != 0;
  if (!x->first_epoch || !fits_join_list(*x->first_epoch, config, error)
      || !can_enforce(*x->first_epoch, config.security, error)
      || (is_copy
          && !mark_restored(config.node.data_directory, *x->first_epoch, error))
      || !x->open_redis(error) || !x->open_basic_ports(error)) {
    x->directory->close();
    return nullptr;
  }
  note_epoch(config, x->seed_hash(), *x->first_epoch);
  warn_of_settings(config, *x->first_epoch);
  x->sys = std::make_unique<caf::actor_system>(x->caf_settings);
  x->workers
    = std::make_unique<worker_loops>(*x->sys, x->config.runtime.workers);
  x->start_actors(std::move(events), *stored);
  x->loop->attach(x->workers->posters());
  auto published = x->publish(error);
  x->context->cluster.events.add(x->context->date_us(), severity::notice,
                                 x->context->me().name + " started, version "
                                   + x->context->build);
  if (published)
    x->serve_http();
  std::unique_ptr<node> result{new node{std::move(x)}};
  if (!published) {
    result->stop();
    return nullptr;
  }
  return result;
}

bool node::drain() {
  auto& x = *impl_;
  if (x.clean)
    return *x.clean;
  x.clean = false;
  x.loop->detach();
  if (x.http)
    x.http->stops();
  caf::scoped_actor self{*x.sys};
  auto patience
    = x.config.limits.drain_timeout * 4 + saving_timeout(x.config.limits);
  self->request(x.supervisor, caf::timespan{patience}, drain_atom::value)
    .receive(
      [&](bool all_clean) {
        x.clean = all_clean;
      },
      [](const caf::error&) {
        spdlog::warn("node: timed out waiting for actors to stop");
      });
  return *x.clean;
}

void node::stop() {
  auto& x = *impl_;
  if (x.stopped)
    return;
  x.stopped = true;
  drain();
  if (x.http)
    x.http->disconnect();
  {
    caf::scoped_actor self{*x.sys};
    x.published.reset();
    // Not under the lock: a child may need it to finish its last message.
    std::map<std::string, caf::strong_actor_ptr> children;
    {
      std::lock_guard<std::mutex> guard{x.children_mutex};
      children.swap(x.children);
    }
    for (auto& [name, child] : children) {
      auto actor = caf::actor_cast<caf::actor>(child);
      self->send_exit(actor, caf::exit_reason::user_shutdown);
      self->wait_for(actor);
    }
    children.clear();
    self->send_exit(x.supervisor, caf::exit_reason::user_shutdown);
    self->wait_for(x.supervisor);
    {
      // Links that the supervisor started in the meantime.
      std::lock_guard<std::mutex> guard{x.children_mutex};
      x.children.clear();
    }
    self->send_exit(x.knocker, caf::exit_reason::user_shutdown);
    self->wait_for(x.knocker);
    x.knocker = knocker_actor{};
    if (x.scaling_program) {
      self->send_exit(x.scaling_program, caf::exit_reason::user_shutdown);
      self->wait_for(x.scaling_program);
      x.scaling_program = scaling_program_actor{};
    }
  }
  x.supervisor = local_supervisor_actor{};
  // Lanes and connectors exit a moment after their links.
  x.sys->await_all_actors_done();
  x.workers.reset();
  x.context.reset();
  x.sys.reset();
  // Every actor that held a session of the engine is gone by now.
  note_epoch_at_stop(x.directory->engine(), x.config, x.seed_hash(),
                     *x.first_epoch);
  auto end_ms = steady_ms() + max_write_out_ms;
  auto has_time = [end_ms] {
    return steady_ms() < end_ms;
  };
  if (!write_out_partitions(x.directory->engine(), has_time))
    spdlog::info("node: some rows of linearizable keyspaces are only in their "
                 "Raft logs; the next start applies them again");
  x.origin.stop();
  x.directory->close();
}

void node::reload_users() const {
  if (auto port = child("redis-gateway"))
    caf::anon_send(caf::actor_cast<caf::actor>(port), reload_users_atom::value);
}

void node::set_disk_failing(bool is_failing) {
  impl_->context->worker.counters.disk_failing = is_failing ? 1 : 0;
}

void node::set_log_losses(const log_losses& x) {
  impl_->context->worker.counters.dropped_log_lines = x.ordinary;
  impl_->context->worker.counters.dropped_audit_lines = x.audit;
}

uint64_t node::undelivered_writes() const {
  const auto& disk = impl_->context->disk;
  uint64_t result = disk.repair_marks;
  for (const auto& hints : disk.hints)
    result += hints.rows;
  // A shard that has not reported yet may have any number.
  for (const auto& reported_ms : disk.oldest_hint_ms)
    result += reported_ms == 0 ? UINT32_MAX : 0;
  return result;
}

bool node::is_blank() const {
  const auto& x = *impl_->context;
  auto view = x.newest_view();
  const auto& epoch = view->epoch();
  for (core::member_index m = 0; m < view->members(); ++m)
    if (m != x.self && x.cluster.peers[m].run != 0)
      return false;
  uint64_t puts = 0;
  for (const auto& worker : x.worker.all)
    puts += worker.counters.puts;
  return core::is_configured(epoch.id)
         && ((x.previous_run == 0 && puts == 0)
             || std::all_of(epoch.keyspaces.begin(), epoch.keyspaces.end(),
                            core::awaits_founding));
}

uint64_t node::take_stranger_seed() {
  return impl_->context->cluster.stranger_seed.exchange(0);
}

node_config node::current_config() const {
  auto result = impl_->config;
  result.epoch = impl_->context->newest_view()->epoch();
  result.self = impl_->context->self;
  result.seed_hash = impl_->seed_hash();
  return result;
}

local_supervisor_actor node::supervisor() const {
  return impl_->supervisor;
}

uint64_t node::run() const {
  return impl_->directory->run();
}

caf::strong_actor_ptr node::child(const std::string& name) const {
  return impl_->child(name);
}

} // namespace covey::runtime
