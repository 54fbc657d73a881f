// Two nodes that compare their replicas; the test plays shards, replicas and
// links.

#pragma once

#include "covey/actors/repair/anti_entropy.hpp"
#include "covey/messages/burst.hpp"
#include "covey/tests/actors/fixture.hpp"
#include "covey/tests/core/leaderless/repair/exchange_model.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace covey::test {

/// A node with one shard whose records are a model's.
struct played_node {
  std::shared_ptr<node_context> context;
  model_replica records;
  tree_source_actor trees;
  replica_actor replica;
  played_shard* shard = nullptr;
  /// The link to the other node.
  exchange_link_actor link;
  anti_entropy_actor aut;
  /// What went over the link.
  std::vector<exchange_frame> frames;
  size_t records_over_link = 0;
  replica_op last_over_link;
};

inline roots_page roots_of(const model_replica& records, const roots_query& q) {
  roots_page result;
  std::set<uint16_t> used;
  for (const auto& row : records.rows)
    used.insert(core::slot_of(row.first, false));
  for (uint32_t s = q.first; s <= q.last; ++s) {
    tree_root root;
    root.slot = static_cast<uint16_t>(s);
    root.ready = records.unready.count(root.slot) == 0;
    if (used.count(root.slot) > 0) {
      auto x = records.root(root.slot);
      root.depth = x.depth;
      root.sum = x.sum;
    }
    result.roots.push_back(root);
  }
  return result;
}

inline tree_source_actor::behavior_type play_trees(model_replica* records) {
  using kind = core::question_kind;
  return {
    [records](const roots_query& q) {
      return roots_of(*records, q);
    },
    [records](const leaves_query& q) {
      auto x = records->part(kind::leaves, {q.slot, q.depth, {}, {}, {}});
      return leaves_page{x.ok, x.sums};
    },
    [records](const versions_query& q) {
      auto x = records->part(q.keys.empty() ? kind::keys : kind::versions,
                             {q.slot, q.depth, q.leaves, q.keys, q.after});
      versions_page page{x.ok, {}, x.next, x.watermark_ms};
      for (const auto& k : x.keys)
        page.keys.push_back(
          {k.key_hash, k.version_hash, k.keyspace, k.key, k.version});
      return page;
    },
  };
}

inline replica_answers do_ops(model_replica& records, const replica_ops& ops,
                              core::member_index m) {
  replica_answers out{m, {}};
  for (const auto& op : ops.ops) {
    replica_answer a;
    a.id = op.id;
    if (op.verb() == replica_verb::read) {
      a.kind = answer_kind::record;
      auto i = records.rows.find(op.key.str());
      if (i != records.rows.end())
        a.bytes = i->second;
    } else if (records.refused.count(op.key.str()) != 0) {
      a.code = errc::outdated;
    } else {
      a.kind = answer_kind::durable;
      records.merge(op.key.str(), *core::decode_record(op.payload()));
    }
    out.answers.push_back(std::move(a));
  }
  return out;
}

struct exchange_fixture : node_fixture {
  exchange_fixture() {
    config.interval_ms = 5'000;
    config.session_ms = 20'000;
    for (core::member_index m = 0; m < 2; ++m) {
      become(m, 1);
      auto& n = nodes[m];
      n.context = node;
      n.records.keyspace = core::keyspace_id("default");
      n.shard = &play_shard();
      n.trees = keep(sys.spawn([&n] {
        return play_trees(&n.records);
      }));
      n.replica = keep(sys.spawn(
        [&n, m](replica_actor::pointer ptr) -> replica_actor::behavior_type {
          return {[&n, m, ptr](const replica_ops& ops) {
                    ptr->send(ops.from, do_ops(n.records, ops, m));
                  },
                  [](view_atom, const view_ptr&) {}};
        }));
    }
    group = core::group_id(keyspace("default").replication);
  }

  /// Starts both, with a link between them.
  void start() {
    for (core::member_index m = 0; m < 2; ++m) {
      anti_entropy_collaborators with;
      with.trees = {nodes[m].trees};
      with.shards = {nodes[m].shard->handle};
      with.replicas = {nodes[m].replica};
      config.seed = m + 1;
      nodes[m].aut = keep(sys.spawn(anti_entropy, config,
                                    node_context_ptr{nodes[m].context}, with));
      nodes[m].link = keep(sys.spawn([this, m](exchange_link_actor::pointer s) {
        return play_link(s, m);
      }));
    }
    sched.run();
    connect();
  }
  exchange_link_actor::behavior_type play_link(exchange_link_actor::pointer ptr,
                                               core::member_index from) {
    return {
      [this, ptr, from](const replica_ops& ops) {
        auto& n = nodes[from];
        auto& peer = nodes[1 - from];
        n.records_over_link += ops.ops.size();
        n.last_over_link = ops.ops.back();
        ptr->send(ops.from, do_ops(peer.records, ops, node_index(1 - from)));
      },
      [](view_atom, const view_ptr&) {},
      [this, ptr, from](const exchange_frame& frame) {
        nodes[from].frames.push_back(frame);
        if (!swallows)
          ptr->send(nodes[1 - from].aut,
                    exchange_frame{from, frame.kind, frame.message});
      },
    };
  }
  static core::member_index node_index(int m) {
    return static_cast<core::member_index>(m);
  }
  void connect() {
    for (core::member_index m = 0; m < 2; ++m)
      tell(nodes[m].aut, peer_up_atom::value, node_index(1 - m), nodes[m].link);
  }
  void disconnect() {
    for (core::member_index m = 0; m < 2; ++m)
      tell(nodes[m].aut, peer_down_atom::value, node_index(1 - m));
  }
  void run_ms(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 50) {
      pass_ms(50);
      for (auto& n : nodes)
        tell(n.aut, tick_atom::value);
    }
  }
  wire::RepairReply repair(uint64_t run, uint32_t first = 0,
                           uint32_t last = 16383) {
    wire::RepairRequest in;
    in.set_run(run);
    in.set_first_slot(first);
    in.set_last_slot(last);
    wire::RepairReply result;
    caf::scoped_actor asker{sys};
    asker->send(nodes[0].aut, in);
    sched.run();
    asker->receive([&](const wire::RepairReply& reply) {
      result = reply;
    });
    return result;
  }
  bool equal() const {
    return versions(0) == versions(1);
  }
  std::map<std::string, uint64_t> versions(size_t m) const {
    std::map<std::string, uint64_t> result;
    for (const auto& row : nodes[m].records.rows)
      result[row.first] = nodes[m].records.version_of(row.first);
    return result;
  }
  size_t asks(size_t m) const {
    return static_cast<size_t>(std::count_if(
      nodes[m].frames.begin(), nodes[m].frames.end(), [](const auto& f) {
        return f.kind == frame_kind::exchange_ask;
      }));
  }
  exchange_ask first_ask(size_t m) const {
    CAF_REQUIRE(!nodes[m].frames.empty());
    auto ask = parse_exchange_ask(nodes[m].frames[0].message);
    CAF_REQUIRE(ask);
    return *ask;
  }
  /// As if node 1 said this to node 0.
  void say(frame_kind kind, std::string message) {
    tell(nodes[0].aut, exchange_frame{1, kind, std::move(message)});
  }
  exchange_answer last_answer() const {
    CAF_REQUIRE(!nodes[0].frames.empty());
    auto answer = parse_exchange_answer(nodes[0].frames.back().message);
    CAF_REQUIRE(answer);
    return *answer;
  }
  core::dot fresh(core::incarnation who) {
    return {who, ++counter};
  }

  anti_entropy_config config;
  std::array<played_node, 2> nodes;
  uint32_t group = 0;
  uint64_t counter = 0;
  bool swallows = false;
};

} // namespace covey::test
