// The epoch keeper of n2: the test plays its shard, n1 and n3.

#pragma once

#include "covey/actors/cluster/epoch_keeper.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <optional>
#include <vector>

namespace covey::test {

using core::paxos_message;
using core::paxos_verb;

/// Plays the link to a member: keeps what it is to carry.
struct played_link {
  gossip_link_actor handle;
  std::vector<gossip_frame> frames;
};

struct keeper_fixture : test::node_fixture {
  keeper_fixture() : shard(play_shard()) {
    become(1, 1);
    node->run = 1'600'000'000;
    first = node->newest_view()->epoch_handle();
    for (auto* x : {&n1, &n3})
      x->handle = keep(sys.spawn([x]() -> gossip_link_actor::behavior_type {
        return {[x](const gossip_frame& frame) {
          x->frames.push_back(frame);
        }};
      }));
    start();
  }
  ~keeper_fixture() override {
    // Promises must end before the system does.
    kill(aut);
  }
  void start(uint64_t seed = 1) {
    epoch_keeper_config config;
    config.seed = seed;
    aut = keep(sys.spawn(epoch_keeper, config, node_context_ptr{node},
                         caf::actor_cast<row_keeper_actor>(shard.handle)));
    sched.run();
  }
  void restart(uint64_t seed = 2) {
    kill(aut);
    n1.frames.clear();
    n3.frames.clear();
    start(seed);
  }
  played_link& link(core::member_index m) {
    return m == 0 ? n1 : n3;
  }
  void connect(core::member_index m) {
    tell(aut, peer_up_atom::value, m, link(m).handle, uint64_t{7});
  }
  void live_ms(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 50) {
      pass_ms(50);
      tell(aut, tick_atom::value);
    }
  }
  void propose(core::epoch_change change, bool dry_run = false,
               uint64_t timeout_us = 2'000'000) {
    epoch_proposal what;
    what.change = std::move(change);
    what.dry_run = dry_run;
    what.deadline_us = now_us + timeout_us;
    keep(sys.spawn([this, what](caf::event_based_actor* asker) {
      asker->request(aut, caf::infinite, what)
        .then([this](const epoch_outcome& out) {
          outcomes.push_back(out);
        });
    }));
    sched.run();
  }
  void give(core::member_index from, const paxos_message& what) {
    tell(aut, gossip_frame{from, frame_kind::paxos, covey::serialize(what)});
  }
  void give(core::member_index from, const epoch_word& what) {
    tell(aut,
         gossip_frame{from, frame_kind::epoch_word, covey::serialize(what)});
  }
  /// The last that `m` was sent of this verb.
  std::optional<paxos_message> heard(core::member_index m, paxos_verb verb) {
    std::optional<paxos_message> result;
    for (const auto& frame : link(m).frames)
      if (frame.kind == frame_kind::paxos)
        if (auto x = parse_paxos(frame.message); x && x->verb == verb)
          result = x;
    return result;
  }
  std::optional<epoch_word> word(core::member_index m) {
    std::optional<epoch_word> result;
    for (const auto& frame : link(m).frames)
      if (frame.kind == frame_kind::epoch_word)
        result = parse_epoch_word(frame.message);
    return result;
  }
  /// n1 or n3 votes for what it is asked, if it has accepted nothing before.
  void promise(core::member_index m) {
    auto in = heard(m, paxos_verb::prepare);
    CAF_REQUIRE(in.has_value());
    give(m, {paxos_verb::promised, in->instance, in->number, {}, {}});
  }
  void accept(core::member_index m) {
    auto in = heard(m, paxos_verb::accept);
    CAF_REQUIRE(in.has_value());
    give(m, {paxos_verb::accepted, in->instance, in->number, {}, {}});
  }
  core::ballot ballot_of(core::member_index m, uint64_t round) const {
    return {round, first->members[m].id, 99};
  }
  core::epoch after(const core::epoch& from, const core::epoch_change& change) {
    auto made = core::make_next(from, change);
    CAF_REQUIRE(made.next.has_value());
    made.next->version = node->cluster.version.current;
    return *made.next;
  }
  core::epoch after(const core::epoch_change& change) {
    return after(*first, change);
  }
  std::optional<core::epoch> on_disk() {
    auto i = shard.rows.find(epoch_store::epoch_name);
    if (i == shard.rows.end())
      return std::nullopt;
    return core::decode_epoch(i->second);
  }
  static epoch_word word_of(const core::epoch& x) {
    return {x.id, core::encode(x)};
  }

  /// What the configuration says.
  epoch_ptr first;
  test::played_shard& shard;
  played_link n1;
  played_link n3;
  epoch_keeper_actor aut;
  std::vector<epoch_outcome> outcomes;
};

} // namespace covey::test
