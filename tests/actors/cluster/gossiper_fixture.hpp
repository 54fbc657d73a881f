// A gossiper of n2, whose peers, coordinator and admin are played.

#pragma once

#include "covey/actors/cluster/gossiper.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/gossip.hpp"
#include "covey/tests/actors/fixture.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey::test::gossiping {

/// Plays the link to a member: keeps what it is to carry.
struct played_link {
  gossip_link_actor handle;
  std::vector<gossip_frame> frames;
};

/// Plays who is given views.
struct played_viewer {
  std::vector<liveness_ptr> views;
};

inline coordinator_actor::behavior_type
play_coordinator_view(coordinator_actor::pointer, played_viewer* x) {
  return {
    [](const client_ops&) {},
    [](const client_answers&) {},
    [](const replica_answers&) {},
    [](const replica_ops&) {},
    [](peer_up_atom, uint16_t, const replica_actor&) {},
    [](peer_down_atom, uint16_t) {},
    [x](liveness_atom, const liveness_ptr& view) {
      x->views.push_back(view);
    },
    [](view_atom, const view_ptr&) {},
    [](go_atom) {},
    [](hurry_atom) {},
    [](tick_atom) {},
  };
}

inline liveness_listener_actor::behavior_type
play_admin(liveness_listener_actor::pointer, played_viewer* x) {
  return {
    [x](liveness_atom, const liveness_ptr& view) {
      x->views.push_back(view);
    },
  };
}

/// The gossiper of n2; the test plays n1 and n3.
struct fixture : node_fixture {
  fixture() {
    become(1, 1);
    node->run = 1'600'000'000;
    coordinator = keep(sys.spawn(play_coordinator_view, &coordinator_saw));
    admin = keep(sys.spawn(play_admin, &admin_saw));
    start();
    for (auto* x : {&n1, &n3})
      x->handle = keep(sys.spawn([x]() -> gossip_link_actor::behavior_type {
        return {[x](const gossip_frame& frame) {
          x->frames.push_back(frame);
        }};
      }));
    sched.run();
  }
  void start() {
    aut = keep(sys.spawn(gossiper, gossiper_config{}, node_context_ptr{node},
                         std::vector<coordinator_actor>{coordinator}, admin,
                         play_hint_store().handle, play_anti_entropy().handle,
                         play_slot_mover()));
    sched.run();
  }
  void connect(core::member_index m, uint64_t run = 1'600'000'001) {
    tell(aut, peer_up_atom::value, m, link(m).handle, run);
  }
  played_link& link(core::member_index m) {
    return m == 0 ? n1 : n3;
  }
  /// Time as the ticker makes it pass; who is in `answering` answers probes.
  void live_ms(uint64_t ms, std::vector<core::member_index> answering) {
    for (uint64_t passed = 0; passed < ms; passed += 50) {
      pass_ms(50);
      tell(aut, tick_atom::value);
      for (auto m : answering)
        answer_probes(m);
    }
  }
  void answer_probes(core::member_index m) {
    auto frames = std::move(link(m).frames);
    link(m).frames.clear();
    for (const auto& frame : frames)
      if (frame.kind == frame_kind::probe) {
        auto probe = parse_probe(frame.message);
        CAF_REQUIRE(probe.has_value());
        core::probe_answer out{probe->sequence, 1'600'000'001, 7};
        give(m, frame_kind::probe_answer, covey::serialize(out));
      }
  }
  void give(core::member_index from, frame_kind kind, std::string message) {
    tell(aut, gossip_frame{from, kind, std::move(message)});
  }
  static std::string owed(bool any) {
    wire::HintsOwed out;
    out.set_owed(any);
    return out.SerializeAsString();
  }
  /// What a member was told of its hints, as "+" and "-".
  std::string owed_words(core::member_index to) {
    std::string result;
    for (const auto& frame : link(to).frames)
      if (frame.kind == frame_kind::hints_owed)
        result += frame.message == owed(true) ? '+' : '-';
    return result;
  }
  size_t sent(core::member_index to, frame_kind kind) {
    size_t n = 0;
    for (const auto& frame : link(to).frames)
      n += frame.kind == kind ? 1 : 0;
    return n;
  }
  core::health seen(core::member_index m) {
    CAF_REQUIRE(!coordinator_saw.views.empty());
    return coordinator_saw.views.back()->state_of(m);
  }

  played_viewer coordinator_saw;
  played_viewer admin_saw;
  played_link n1;
  played_link n3;
  coordinator_actor coordinator;
  liveness_listener_actor admin;
  gossiper_actor aut;
};

} // namespace covey::test::gossiping
