#include "covey/runtime/wiring.hpp"

#include "covey/actors/cache/cache_host.hpp"
#include "covey/actors/scaling/balancer.hpp"
#include "covey/actors/survey/surveyor.hpp"
#include "covey/actors/usage/usage_counter.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/runtime/ports/basic_port.hpp"
#include "covey/runtime/procedures.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace covey::runtime {

namespace {

// Each is a thread, so further shards share them.
constexpr uint32_t max_table_readers = 2;
constexpr uint32_t max_range_readers = 4;

/// The context and the event loop of each worker. Thread-safe.
class worker_places {
public:
  worker_places(caf::actor_system& sys, const node_context_ptr& first,
                std::vector<event_loop*> loops)
    : sys_(sys), contexts_{first}, loops_(std::move(loops)) {
    for (uint32_t i = 1; i < first->worker.count(); ++i)
      contexts_.push_back(std::make_shared<const node_context>(*first, i));
    loops_.resize(contexts_.size());
  }

  uint32_t count() const {
    return static_cast<uint32_t>(contexts_.size());
  }
  bool is_last(uint32_t worker) const {
    return worker + 1 == count();
  }
  const node_context_ptr& context(uint32_t worker) const {
    return contexts_[worker];
  }
  event_loop* loop(uint32_t worker) const {
    return loops_[worker];
  }
  /// The worker whose coordinator has the first slots of the shard.
  uint32_t of_shard(uint32_t shard) const {
    return shard * count() / contexts_.front()->shards;
  }
  /// Spawns `actor(config, context, rest...)` on a worker.
  template <class Actor, class Config, class... Args>
  caf::infer_handle_from_fun_t<Actor> spawn(uint32_t worker, Actor actor,
                                            const Config& config,
                                            const Args&... rest) const {
    return spawn_on(sys_, loops_[worker], actor, config, contexts_[worker],
                    rest...);
  }

private:
  caf::actor_system& sys_;
  std::vector<node_context_ptr> contexts_;
  std::vector<event_loop*> loops_;
};

template <class Handle>
worker_actors all_of_kind(const std::vector<Handle>& handles) {
  worker_actors result;
  result.by_worker.reserve(handles.size());
  for (const auto& x : handles)
    result.by_worker.push_back(caf::actor_cast<caf::strong_actor_ptr>(x));
  return result;
}

void introduce(const std::vector<ticked_actor>& brokers) {
  for (const auto& broker : brokers)
    caf::anon_send(caf::actor_cast<caf::actor>(broker), all_of_kind(brokers));
}

/// Starts the actors of a node and keeps the newest handle of each. An actor
/// may use only those started before it, because the supervisor restarts a
/// crashed child together with all later ones. Only the supervisor calls this.
class node_actors {
public:
  node_actors(caf::actor_system& sys, node_context_ptr node,
              wiring_options options)
    : sys_(sys), node_(std::move(node)), options_(std::move(options)),
      workers_(std::make_shared<worker_places>(sys, node_, options_.loops)),
      seeds_(options_.seed), readers_(node_->shards), shards_(node_->shards),
      gateways_(workers_->count()), redis_ports_(workers_->count()) {
    servers_.replicas.resize(node_->shards);
    servers_.coordinators.resize(workers_->count());
    servers_.partitions.resize(workers_->count());
    servers_.caches.resize(options_.cache ? workers_->count() : 0);
  }

  password_hasher_actor start_password_hasher() {
    return hasher_
           = sys_.spawn<caf::detached>(password_hasher, options_.logins);
  }

  authenticator_actor start_authenticator() {
    return authenticator_
           = sys_.spawn(authenticator, options_.logins, node_, hasher_);
  }

  ticked_actor start_certificate_watch() {
    return sys_.spawn(certificate_watch, options_.certificates, node_);
  }

  flusher_actor start_flusher() {
    return flusher_
           = spawn(options_.detached_flusher, flusher, options_.flusher, node_);
  }

  table_reader_actor start_reader(uint32_t number) {
    auto config = options_.reader;
    config.engine = options_.shard.engine;
    auto reader = spawn(options_.detached_readers, table_reader, config);
    for (auto i = number; i < node_->shards; i += max_table_readers)
      readers_[i].table = reader;
    return reader;
  }

  disk_reader_actor start_range_reader(uint32_t number) {
    auto reader = spawn_disk_reader();
    for (auto i = number; i < node_->shards; i += max_range_readers)
      readers_[i].ranges = reader;
    return reader;
  }

  disk_reader_actor start_key_reader() {
    auto reader = spawn_disk_reader();
    for (auto& of_shard : readers_)
      of_shard.keys.push_back(reader);
    return reader;
  }

  storage_shard_actor start_shard(uint32_t shard) {
    auto config = seeded(options_.shard);
    config.shard = shard;
    auto worker = workers_->of_shard(shard);
    shards_[shard] = workers_->spawn(worker, storage_shard, config, flusher_,
                                     readers_[shard]);
    servers_.replicas[shard] = shards_[shard];
    return shards_[shard];
  }

  coordinator_actor start_coordinator(uint32_t worker) {
    return servers_.coordinators[worker] = workers_->spawn(
             worker, coordinator, options_.coordinator, servers_.replicas);
  }

  epoch_keeper_actor start_keeper() {
    return keeper_ = sys_.spawn(epoch_keeper, seeded(options_.keeper), node_,
                                row_keeper_actor{shards_.front()});
  }

  partition_host_actor start_partition_host(uint32_t worker) {
    auto config = seeded(options_.partitions);
    config.engine = options_.shard.engine;
    config.start_helper = [&sys = sys_, engine = config.engine, node = node_,
                           detached = options_.detached_readers,
                           on_start = options_.on_partition_helper] {
      auto helper = detached
                      ? sys.spawn<caf::detached>(partition_helper, engine, node)
                      : sys.spawn(partition_helper, engine, node);
      if (on_start)
        on_start(caf::actor_cast<caf::strong_actor_ptr>(helper));
      return helper;
    };
    auto& hosts = servers_.partitions;
    hosts[worker]
      = workers_->spawn(worker, partition_host, config, flusher_, keeper_);
    if (workers_->is_last(worker))
      for (const auto& host : hosts)
        caf::anon_send(host, all_of_kind(hosts));
    return hosts[worker];
  }

  cache_host_actor start_cache_host(uint32_t worker) {
    return servers_.caches[worker] = workers_->spawn(
             worker, cache_host,
             seeded(cache_host_config{options_.cache, keeper_}));
  }

  admin_actor start_admin() {
    return admin_ = sys_.spawn(administrator, options_.admin, node_, flusher_,
                               keeper_);
  }

  local_gateway_actor start_gateway(uint32_t worker) {
    auto config = seeded(options_.gateway);
    config.partitions.assign(servers_.partitions.begin(),
                             servers_.partitions.end());
    if (options_.cache)
      config.cache = servers_.caches[worker];
    config.latencies = options_.latencies.empty()
                         ? std::make_shared<request_latencies>()
                         : options_.latencies[worker];
    gateways_[worker]
      = workers_->spawn(worker, gateway, config, servers_.coordinators, admin_);
    return gateways_[worker];
  }

  hint_store_actor start_hint_store() {
    return hints_ = sys_.spawn(hint_store, options_.hints, node_, shards_);
  }

  anti_entropy_actor start_anti_entropy() {
    anti_entropy_collaborators with;
    with.trees.assign(shards_.begin(), shards_.end());
    with.shards = shards_;
    with.replicas = servers_.replicas;
    with.admin = admin_;
    return repairs_
           = sys_.spawn(anti_entropy, seeded(options_.repair), node_, with);
  }

  slot_mover_actor start_slot_mover() {
    slot_mover_collaborators with;
    with.shards = shards_;
    with.replicas = servers_.replicas;
    with.repairs = repairs_;
    with.keeper = keeper_;
    with.engine = options_.shard.engine;
    return mover_ = sys_.spawn(slot_mover, options_.moves, node_, with);
  }

  gossiper_actor start_gossiper() {
    return gossiper_ = sys_.spawn(
             gossiper, seeded(options_.gossip), node_, servers_.coordinators,
             liveness_listener_actor{admin_}, hints_, repairs_, mover_);
  }

  autoscaler_actor start_autoscaler() {
    return sys_.spawn(autoscaler, seeded(options_.scaling), node_, flusher_,
                      keeper_);
  }

  ticked_actor start_redis_port(uint32_t worker) {
    redis_ports_[worker]
      = options_.redis_port(workers_->context(worker), workers_->loop(worker),
                            gateways_[worker], authenticator_);
    if (workers_->is_last(worker))
      introduce(redis_ports_);
    return redis_ports_[worker];
  }

  /// The workers of a port start one after the other.
  ticked_actor start_port(size_t port, uint32_t worker) {
    const auto& node = workers_->context(worker);
    if (worker == 0)
      starting_port_ = {{},
                        std::make_shared<core::node_budget>(
                          node->worker.answers->limit(), workers_->count())};
    auto& brokers = starting_port_.brokers;
    brokers.push_back(caf::actor_cast<ticked_actor>(spawn_on(
      sys_, workers_->loop(worker), basic_port, options_.ports[port],
      basic_port_worker{{node, gateways_[worker], starting_port_.budget},
                        authenticator_,
                        options_.cache})));
    if (workers_->is_last(worker))
      introduce(brokers);
    return brokers.back();
  }

  surveyor_actor start_surveyor() {
    surveyor_collaborators with;
    with.gateway = gateways_.front();
    with.rows = shards_.front();
    with.slow_log = caf::actor_cast<slow_log_actor>(redis_ports_.front());
    surveyor_ = sys_.spawn(surveyor, node_, with);
    caf::anon_send(admin_, survey_atom::value, surveyor_);
    return surveyor_;
  }

  ticked_actor start_balancer() {
    return sys_.spawn(balancer, node_, surveyor_, keeper_);
  }

  local_peer_link_actor start_link(core::member_index peer) {
    auto config = seeded(options_.link);
    config.peer = peer;
    auto worker = peer % workers_->count();
    peer_link_collaborators with;
    with.connector = options_.connector(worker, std::nullopt);
    with.start_lane = make_lane_starter();
    with.knocker = options_.knocker;
    with.shards = shards_;
    with.servers = servers_;
    with.gossiper = gossiper_;
    with.hints = hints_;
    with.repairs = repairs_;
    with.mover = mover_;
    with.keeper = keeper_;
    with.surveyor = surveyor_;
    with.bus = caf::actor_cast<bus_actor>(redis_ports_.front());
    auto link = workers_->spawn(worker, peer_link, config, with);
    link_ids_[peer] = link.id();
    return link;
  }

  /// Ticks go to the shards, the coordinator and every child after it. Links
  /// come and go, so the supervisor supplies the list of children.
  ticker_actor start_ticker(const started_children& children) {
    std::vector<ticked_actor> ticked(shards_.begin(), shards_.end());
    auto first = std::find(
      children.begin(), children.end(),
      caf::actor_cast<caf::strong_actor_ptr>(servers_.coordinators.front()));
    for (auto i = first; i != children.end(); ++i)
      ticked.push_back(caf::actor_cast<ticked_actor>(*i));
    auto config = options_.ticker;
    for (auto [peer, id] : link_ids_)
      config.needs_tick[id] = [node = node_, m = peer](uint64_t now_ms) {
        return node->cluster.peers[m].needs_tick(now_ms);
      };
    return sys_.spawn(ticker, config, ticked);
  }

private:
  /// Links call the result on their own threads.
  lane_starter make_lane_starter() const {
    return [workers = workers_, connector = options_.connector,
            on_lane = options_.on_lane](const peer_lane_config& config,
                                        uint32_t worker,
                                        std::optional<uint32_t> remote_worker) {
      auto lane = workers->spawn(
        worker, peer_lane, config,
        remote_worker ? connector(worker, remote_worker) : connector_actor{});
      if (on_lane)
        on_lane(caf::actor_cast<caf::strong_actor_ptr>(lane));
      return lane;
    };
  }

  /// Every start, including a restart, gets a new seed.
  template <class Config>
  Config seeded(Config config) {
    config.seed = seeds_();
    return config;
  }

  template <class Actor, class... Args>
  caf::infer_handle_from_fun_t<Actor> spawn(bool detached, Actor actor,
                                            const Args&... args) {
    return detached ? sys_.spawn<caf::detached>(actor, args...)
                    : sys_.spawn(actor, args...);
  }

  disk_reader_actor spawn_disk_reader() {
    disk_reader_config config;
    config.engine = options_.shard.engine;
    return spawn(options_.detached_readers, disk_reader, config, node_);
  }

  caf::actor_system& sys_;
  node_context_ptr node_;
  wiring_options options_;
  std::shared_ptr<const worker_places> workers_;
  std::mt19937_64 seeds_;
  flusher_actor flusher_;
  std::vector<shard_readers> readers_;
  std::vector<storage_shard_actor> shards_;
  request_servers servers_;
  epoch_keeper_actor keeper_;
  admin_actor admin_;
  password_hasher_actor hasher_;
  authenticator_actor authenticator_;
  std::vector<local_gateway_actor> gateways_;
  hint_store_actor hints_;
  anti_entropy_actor repairs_;
  slot_mover_actor mover_;
  gossiper_actor gossiper_;
  surveyor_actor surveyor_;
  std::vector<ticked_actor> redis_ports_;
  struct {
    std::vector<ticked_actor> brokers;
    std::shared_ptr<core::node_budget> budget;
  } starting_port_;
  std::map<core::member_index, caf::actor_id> link_ids_;
};

/// A child that is started by calling `start` with `args`. It receives new
/// views if its interface accepts them.
template <class Handle, class... Args>
child_spec make_child(const std::shared_ptr<node_actors>& actors,
                      const std::string& name,
                      Handle (node_actors::*start)(Args...), Args... args) {
  child_spec spec;
  spec.name = name;
  spec.holds_view
    = caf::detail::tl_subset_of<view_holder_actor::signatures,
                                typename Handle::signatures>::value;
  spec.start = [actors, start, args...](const started_children&) {
    return caf::actor_cast<caf::strong_actor_ptr>(
      std::invoke(start, *actors, args...));
  };
  return spec;
}

/// It needs no other actor.
child_spec make_usage_counter(caf::actor_system& sys,
                              const node_context_ptr& node,
                              const wiring_options& options) {
  child_spec spec;
  spec.name = "usage-counter";
  usage_counter_config config{options.shard.engine, options.cache,
                              options.shard.count_pace != 0};
  spec.start = [&sys, node, config](const started_children&) {
    return caf::actor_cast<caf::strong_actor_ptr>(
      sys.spawn<caf::detached>(usage_counter, config, node));
  };
  return spec;
}

} // namespace

std::shared_ptr<node_context> make_node_context(view_ptr view,
                                                core::member_index self,
                                                uint32_t shards,
                                                uint32_t workers) {
  auto node
    = std::make_shared<node_context>(std::move(view), self, shards, workers);
  node->procedures = &node_procedures();
  auto seed = node->newest_view();
  node->token_key = core::hash64("context of " + seed->epoch().cluster);
  node->seed_hash = core::epoch_hash(seed->epoch());
  core::epoch_history history{node->seed_hash, true, {}};
  history.add(seed->epoch());
  node->cluster.replace_history(std::move(history));
  return node;
}

supervisor_config wire_node(caf::actor_system& sys,
                            const node_context_ptr& node,
                            const wiring_options& options) {
  using role = child_spec::kind;
  auto actors = std::make_shared<node_actors>(sys, node, options);
  supervisor_config tree;
  auto add = [&](const std::string& name, auto... start) -> child_spec& {
    return tree.children.emplace_back(make_child(actors, name, start...));
  };
  // The actor of worker 0 has the plain name.
  auto add_group
    = [&](const std::string& name, auto start, role kind, auto... first) {
        for (uint32_t i = 0; i < node->worker.count(); ++i) {
          auto& spec = add(i == 0 ? name : name + "/" + std::to_string(i),
                           start, first..., i);
          spec.role = kind;
          spec.peer = static_cast<core::member_index>(i);
          spec.earlier_in_group = i;
        }
      };
  add("flusher", &node_actors::start_flusher);
  for (uint32_t i = 0; i < std::min(node->shards, max_table_readers); ++i)
    add("table-reader/" + std::to_string(i), &node_actors::start_reader, i);
  if (options.key_readers != 0) {
    for (uint32_t i = 0; i < std::min(node->shards, max_range_readers); ++i)
      add("range-reader/" + std::to_string(i), &node_actors::start_range_reader,
          i);
    for (uint32_t i = 0; i < options.key_readers; ++i)
      add("key-reader/" + std::to_string(i), &node_actors::start_key_reader);
  }
  for (uint32_t i = 0; i < node->shards; ++i)
    add("storage-shard/" + std::to_string(i), &node_actors::start_shard, i).role
      = role::shard;
  // The storage actors above cannot be restarted without the process.
  for (auto& child : tree.children)
    child.essential = true;
  // Before the coordinator, because it takes no ticks.
  if (options.logins.matches)
    add("password-hasher", &node_actors::start_password_hasher);
  for (uint32_t i = 0; i < node->worker.count(); ++i)
    add("coordinator/" + std::to_string(i), &node_actors::start_coordinator, i);
  add("epoch-keeper", &node_actors::start_keeper).role = role::keeper;
  add_group("partition-host", &node_actors::start_partition_host,
            role::partitions);
  if (options.cache)
    add_group("cache-host", &node_actors::start_cache_host, role::cache);
  add("admin", &node_actors::start_admin);
  add_group("gateway", &node_actors::start_gateway, role::gateway);
  add("hint-store", &node_actors::start_hint_store);
  add("anti-entropy", &node_actors::start_anti_entropy);
  add("slot-mover", &node_actors::start_slot_mover);
  add("gossiper", &node_actors::start_gossiper);
  add("autoscaler", &node_actors::start_autoscaler);
  if (options.gossip.reports_usage)
    tree.children.push_back(make_usage_counter(sys, node, options));
  if (options.certificates)
    add("certificate-watch", &node_actors::start_certificate_watch);
  if (options.logins.matches)
    add("authenticator", &node_actors::start_authenticator).role
      = role::authenticator;
  // Before the links, so that their restarts do not disconnect Redis clients.
  if (options.redis_port) {
    auto first = tree.children.size();
    add_group("redis-gateway", &node_actors::start_redis_port, role::port);
    tree.children[first].has_bus = true;
  }
  for (size_t i = 0; i < options.ports.size(); ++i)
    add_group(options.ports[i]->protocol + std::string{"-gateway"},
              &node_actors::start_port, role::port, i);
  add("surveyor", &node_actors::start_surveyor);
  add("balancer", &node_actors::start_balancer);

  tree.make_link = [actors, node](core::member_index peer) {
    auto link
      = make_child(actors, "peer-link/" + node->newest_view()->at(peer).name,
                   &node_actors::start_link, peer);
    link.role = role::link;
    link.peer = peer;
    return link;
  };
  auto view = node->newest_view();
  for (core::member_index peer = 0; peer < view->members(); ++peer)
    if (peer != node->self
        && view->at(peer).state != core::member_state::removed)
      tree.children.push_back(tree.make_link(peer));

  auto& last = tree.children.emplace_back();
  last.name = "ticker";
  last.role = role::ticker;
  last.start = [actors](const started_children& earlier) {
    return caf::actor_cast<caf::strong_actor_ptr>(
      actors->start_ticker(earlier));
  };
  return tree;
}

} // namespace covey::runtime
