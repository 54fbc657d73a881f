// The node of actor tests, and whom it meets: clients, peers, the network.

#include "covey/tests/actors/fixture.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/redis/procedures.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <spdlog/sinks/null_sink.h>

namespace covey::test {

namespace {

std::shared_ptr<const core::epoch> make_epoch() {
  auto result = std::make_shared<core::epoch>();
  result->id = {1, 1};
  result->cluster = "test";
  for (const auto* name : {"n1", "n2", "n3"})
    result->members.push_back(node_fixture::make_member(name));
  result->keyspaces.push_back(node_fixture::make_keyspace("default", 3));
  result->keyspaces.push_back(node_fixture::make_keyspace("lww", 3));
  result->keyspaces.back().policy = core::conflict_policy::lww;
  result->keyspaces.push_back(node_fixture::make_keyspace("pair", 2));
  return result;
}

} // namespace

core::member node_fixture::make_member(const std::string& name) {
  core::member result;
  result.id = {core::hash64(name), 1};
  result.name = name;
  result.host = name + ".example";
  result.port = 7001;
  result.rack = "r1";
  result.data_centre = "dc1";
  return result;
}

core::keyspace node_fixture::make_keyspace(const std::string& name,
                                           uint32_t replicas) {
  core::keyspace result;
  result.name = name;
  result.replication.total = replicas;
  return result;
}

view_ptr
node_fixture::next_view(const std::function<void(core::epoch&)>& change) {
  auto next = std::make_shared<core::epoch>(view->epoch());
  ++next->id.number;
  change(*next);
  CAF_REQUIRE(core::validate(*next).empty());
  view = std::make_shared<const core::cluster_view>(*view, next);
  return view;
}

node_fixture::node_fixture() {
  become(0, 1);
}

node_fixture::~node_fixture() {
  for (const auto& handle : kept)
    caf::anon_send_exit(handle, caf::exit_reason::kill);
  sched.run();
}

void node_fixture::become(core::member_index me, uint32_t shard_count,
                          uint32_t workers) {
  view = std::make_shared<const core::cluster_view>(make_epoch());
  node = std::make_shared<node_context>(view, me, shard_count, workers);
  node->procedures = &core::redis_data_procedures();
  node->token_key = 99;
  node->seed_hash = core::epoch_hash(view->epoch());
  core::epoch_history history{node->seed_hash, true, {}};
  history.add(view->epoch());
  node->cluster.replace_history(std::move(history));
  node->wall_us = [this] {
    return now_us;
  };
  node->log = std::make_shared<spdlog::logger>(
    "test", std::make_shared<spdlog::sinks::null_sink_mt>());
}

played_asker& node_fixture::play_asker() {
  auto* x = &askers_.emplace_back();
  auto behave = [x]() -> replica_asker_actor::behavior_type {
    return {[x](replica_answers& in) {
      x->froms.push_back(in.from);
      for (auto& a : in.answers)
        x->answers.push_back(std::move(a));
    }};
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_client_asker& node_fixture::play_client_asker() {
  auto* x = &client_askers_.emplace_back();
  auto behave = [x]() -> client_asker_actor::behavior_type {
    return {[x](client_answers& in) {
      for (auto& a : in.answers)
        x->answers.push_back(std::move(a));
    }};
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_remote& node_fixture::play_remote() {
  auto* x = &remotes_.emplace_back();
  auto behave = [x]() -> peer_link_actor::behavior_type {
    return {
      [x](burst_atom, uint64_t session, uint64_t taken,
          const std::string& bytes) {
        x->bursts.push_back({session, taken, bytes});
      },
      [](const wire::PeerHello&) {},
      [x](const wire::PeerWelcome& in) {
        x->welcomes.push_back(in);
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_portal& node_fixture::play_portal() {
  auto* x = &portals_.emplace_back();
  auto behave = [x]() -> supervisor_actor::behavior_type {
    return {
      [x](const wire::PeerHello& in) {
        x->hellos.push_back(in);
      },
      [](const wire::ClientHello&) {},
      [](gateway_atom) {
        return gateway_actor{};
      },
      [](children_atom) {
        return wire::Children{};
      },
      [](const wire::WatchRequest&) {},
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_connector& node_fixture::play_connector() {
  auto* x = &connectors_.emplace_back();
  auto behave = [x]() -> connector_actor::behavior_type {
    return {
      [x](dial_atom, const std::string& host,
          uint16_t port) -> caf::result<supervisor_actor> {
        x->dialled.push_back(host + ":" + std::to_string(port));
        if (x->portal)
          return x->portal;
        if (x->silent)
          return caf::delegated<supervisor_actor>{};
        return caf::make_error(errc::unavailable, x->why);
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_knocker& node_fixture::play_knocker() {
  auto* x = &knockers_.emplace_back();
  auto behave = [x]() -> knocker_actor::behavior_type {
    return {
      [x](knock_atom, const std::string& host,
          uint16_t port) -> caf::result<bool> {
        x->knocks.push_back(host + ":" + std::to_string(port));
        if (x->silent)
          return caf::delegated<bool>{};
        return x->refuses;
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_client& node_fixture::play_client() {
  auto* x = &clients_.emplace_back();
  auto behave = [x]() -> client_session_actor::behavior_type {
    return {
      [x](const wire::ClientWelcome& in) {
        x->welcomes.push_back(in);
      },
      [x](burst_atom, const std::string& bytes) {
        x->bursts.push_back(bytes);
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

void node_fixture::pass_ms(uint64_t ms) {
  now_us += ms * 1000;
  sched.advance_time(std::chrono::milliseconds(ms));
  sched.run();
}

void node_fixture::flush(const played_flusher& flusher, size_t i) {
  CAF_REQUIRE(i < flusher.wishes.size());
  tell(flusher.wishes[i].from, flushed_atom::value, flusher.wishes[i].sequence);
}

const core::placed_keyspace&
node_fixture::keyspace(const std::string& name) const {
  const auto* result = view->find_keyspace(name);
  CAF_REQUIRE(result != nullptr);
  return *result;
}

core::preference_list node_fixture::homes_of(const std::string& ks,
                                             const std::string& key) const {
  return keyspace(ks).at(core::slot_of(key, false));
}

std::string node_fixture::key_where(
  const std::string& ks,
  const std::function<bool(const core::preference_list&)>& wanted,
  size_t n) const {
  for (auto i = 0;; ++i) {
    auto key = "key" + std::to_string(i);
    if (wanted(homes_of(ks, key)) && n-- == 0)
      return key;
  }
}

std::string node_fixture::key_at_home(const std::string& ks, size_t n) const {
  return key_where(
    ks,
    [&](const auto& list) {
      return list.is_home(node->self);
    },
    n);
}

std::string node_fixture::key_elsewhere(const std::string& ks, size_t n) const {
  return key_where(
    ks,
    [&](const auto& list) {
      return !list.is_home(node->self);
    },
    n);
}

replica_op node_fixture::operation(replica_verb verb, const std::string& key,
                                   const std::string& bytes,
                                   const std::string& ks) {
  replica_op op;
  op.id = ++last_id_;
  op.epoch = view->id();
  op.deadline_us = now_us + 1'000'000;
  op.keyspace = core::keyspace_id(ks);
  op.slot = core::slot_of(key, false);
  op.key = key;
  switch (verb) {
    case replica_verb::put:
      op.emplace<replica_put>().value = bytes;
      break;
    case replica_verb::restore:
      op.emplace<replica_restore>().record = bytes;
      break;
    case replica_verb::edit:
      op.emplace<replica_edit>().payload = bytes;
      break;
    case replica_verb::write:
      op.emplace<replica_write>().record = bytes;
      break;
    case replica_verb::accept:
      op.emplace<replica_accept>().record = bytes;
      break;
    case replica_verb::hint:
      op.emplace<replica_hint>().record = bytes;
      break;
    case replica_verb::scan:
      op.emplace<replica_scan>().prefix = bytes;
      break;
    case replica_verb::forward:
      op.emplace<replica_forward>().request = bytes;
      break;
    case replica_verb::cache:
      op.emplace<replica_cache>().request = bytes;
      break;
    case replica_verb::read:
      op.emplace<replica_read>();
      break;
    case replica_verb::mark:
      op.emplace<replica_mark>();
      break;
    case replica_verb::prepare:
      op.emplace<replica_prepare>();
      break;
    case replica_verb::release:
      op.emplace<replica_release>();
      break;
  }
  return op;
}

client_op node_fixture::request(client_verb verb, const std::string& key,
                                const std::string& value,
                                const std::string& ks) {
  client_op op;
  op.id = ++last_id_;
  op.keyspace = core::keyspace_id(ks);
  op.deadline_us = now_us + 1'000'000;
  op.key = key;
  if (verb == client_verb::put) {
    auto& put = op.emplace<client_put>();
    put.value = value;
    put.request = {1, last_id_};
  } else if (verb == client_verb::scan) {
    op.emplace<client_scan>().prefix = value;
  }
  op.epoch = view->id();
  return op;
}

} // namespace covey::test
