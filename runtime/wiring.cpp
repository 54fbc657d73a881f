#include "covey/runtime/wiring.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace covey::runtime {

namespace {

/// Starts the actors of a node and keeps the newest handle of each. An actor
/// may use only those started before it, because the supervisor restarts a
/// crashed child together with all later ones. Only the supervisor calls this.
class node_actors {
public:
  node_actors(caf::actor_system& sys, node_context_ptr node,
              wiring_options options)
    : sys_(sys), node_(std::move(node)), options_(std::move(options)),
      seeds_(options_.seed), readers_(node_->shards), shards_(node_->shards),
      replicas_(node_->shards) {}

  password_hasher_actor start_password_hasher() {
    return hasher_
           = sys_.spawn<caf::detached>(password_hasher, options_.logins);
  }

  authenticator_actor start_authenticator() {
    return authenticator_
           = sys_.spawn(authenticator, options_.logins, node_, hasher_);
  }

  ticked_actor start_certificate_watch() {
    return sys_.spawn(certificate_watch, options_.certificate_expiry, node_);
  }

  flusher_actor start_flusher() {
    return flusher_
           = spawn(options_.detached_flusher, flusher, options_.flusher, node_);
  }

  table_reader_actor start_reader(uint32_t shard) {
    auto config = options_.reader;
    config.engine = options_.shard.engine;
    return readers_[shard].table
           = spawn(options_.detached_readers, table_reader, config);
  }

  disk_reader_actor start_range_reader(uint32_t shard) {
    return readers_[shard].ranges = spawn_disk_reader();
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
    return shards_[shard] = spawn(options_.detached_shards, storage_shard,
                                  config, node_, flusher_, readers_[shard]);
  }

  replica_actor start_replica(uint32_t shard) {
    auto config = options_.replica;
    config.shard = shard;
    return replicas_[shard]
           = sys_.spawn(replica, config, node_, shards_[shard]);
  }

  coordinator_actor start_coordinator() {
    return coordinator_
           = sys_.spawn(coordinator, options_.coordinator, node_, replicas_);
  }

  epoch_keeper_actor start_keeper() {
    return keeper_ = sys_.spawn(epoch_keeper, seeded(options_.keeper), node_,
                                row_keeper_actor{shards_.front()});
  }

  partition_host_actor start_partition_host() {
    auto config = seeded(options_.partitions);
    config.engine = options_.shard.engine;
    return partitions_
           = sys_.spawn(partition_host, config, node_, flusher_, keeper_);
  }

  admin_actor start_admin() {
    return admin_ = sys_.spawn(administrator, options_.admin, node_, flusher_,
                               keeper_);
  }

  local_gateway_actor start_gateway() {
    auto config = seeded(options_.gateway);
    config.partitions = partitions_;
    return gateway_
           = sys_.spawn(gateway, config, node_,
                        std::vector<coordinator_actor>{coordinator_}, admin_);
  }

  hint_store_actor start_hint_store() {
    return hints_ = sys_.spawn(hint_store, options_.hints, node_, shards_);
  }

  anti_entropy_actor start_anti_entropy() {
    anti_entropy_collaborators with;
    with.trees.assign(shards_.begin(), shards_.end());
    with.shards = shards_;
    with.replicas = replicas_;
    with.admin = admin_;
    return repairs_
           = sys_.spawn(anti_entropy, seeded(options_.repair), node_, with);
  }

  slot_mover_actor start_slot_mover() {
    slot_mover_collaborators with;
    with.shards = shards_;
    with.replicas = replicas_;
    with.repairs = repairs_;
    with.keeper = keeper_;
    return mover_ = sys_.spawn(slot_mover, options_.moves, node_, with);
  }

  gossiper_actor start_gossiper() {
    return gossiper_ = sys_.spawn(gossiper, seeded(options_.gossip), node_,
                                  coordinator_, liveness_listener_actor{admin_},
                                  hints_, repairs_, mover_);
  }

  autoscaler_actor start_autoscaler() {
    return sys_.spawn(autoscaler, seeded(options_.scaling), node_, flusher_,
                      keeper_);
  }

  ticked_actor start_redis_port() {
    auto result = options_.redis_port(gateway_, authenticator_);
    bus_ = caf::actor_cast<bus_actor>(result);
    return result;
  }

  local_peer_link_actor start_link(core::member_index peer) {
    auto config = seeded(options_.link);
    config.peer = peer;
    peer_link_collaborators with;
    with.connector = options_.connector(peer);
    with.knocker = options_.knocker;
    with.shards = shards_;
    with.replicas = replicas_;
    with.coordinator = coordinator_;
    with.gossiper = gossiper_;
    with.hints = hints_;
    with.repairs = repairs_;
    with.mover = mover_;
    with.keeper = keeper_;
    with.partitions = partitions_;
    with.bus = bus_;
    return sys_.spawn(peer_link, config, node_, with);
  }

  /// Ticks go to the shards, the coordinator and every child after it. Links
  /// come and go, so the supervisor supplies the list of children.
  ticker_actor start_ticker(const started_children& children) {
    std::vector<ticked_actor> ticked(shards_.begin(), shards_.end());
    auto first
      = std::find(children.begin(), children.end(),
                  caf::actor_cast<caf::strong_actor_ptr>(coordinator_));
    for (auto i = first; i != children.end(); ++i)
      ticked.push_back(caf::actor_cast<ticked_actor>(*i));
    return sys_.spawn(ticker, options_.ticker, ticked);
  }

private:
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
  std::mt19937_64 seeds_;
  flusher_actor flusher_;
  std::vector<shard_readers> readers_;
  std::vector<storage_shard_actor> shards_;
  std::vector<replica_actor> replicas_;
  coordinator_actor coordinator_;
  epoch_keeper_actor keeper_;
  partition_host_actor partitions_;
  admin_actor admin_;
  password_hasher_actor hasher_;
  authenticator_actor authenticator_;
  local_gateway_actor gateway_;
  hint_store_actor hints_;
  anti_entropy_actor repairs_;
  slot_mover_actor mover_;
  gossiper_actor gossiper_;
  bus_actor bus_;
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

} // namespace

std::shared_ptr<node_context>
make_node_context(view_ptr view, core::member_index self, uint32_t shards) {
  auto node = std::make_shared<node_context>(std::move(view), self, shards);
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
  add("flusher", &node_actors::start_flusher);
  for (uint32_t i = 0; i < node->shards; ++i)
    add("table-reader/" + std::to_string(i), &node_actors::start_reader, i);
  if (options.shard.engine->has_sorted_runs()) {
    for (uint32_t i = 0; i < node->shards; ++i)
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
  for (uint32_t i = 0; i < node->shards; ++i)
    add("replica/" + std::to_string(i), &node_actors::start_replica, i);
  // Before the coordinator, because it takes no ticks.
  if (options.logins.matches)
    add("password-hasher", &node_actors::start_password_hasher);
  add("coordinator/0", &node_actors::start_coordinator);
  add("epoch-keeper", &node_actors::start_keeper).role = role::keeper;
  add("partition-host", &node_actors::start_partition_host).role
    = role::partitions;
  add("admin", &node_actors::start_admin);
  add("gateway", &node_actors::start_gateway).role = role::gateway;
  add("hint-store", &node_actors::start_hint_store);
  add("anti-entropy", &node_actors::start_anti_entropy);
  add("slot-mover", &node_actors::start_slot_mover);
  add("gossiper", &node_actors::start_gossiper);
  add("autoscaler", &node_actors::start_autoscaler);
  if (options.certificate_expiry)
    add("certificate-watch", &node_actors::start_certificate_watch);
  if (options.logins.matches)
    add("authenticator", &node_actors::start_authenticator).role
      = role::authenticator;
  // Before the links, so that their restarts do not disconnect Redis clients.
  if (options.redis_port)
    add("redis-gateway", &node_actors::start_redis_port);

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
