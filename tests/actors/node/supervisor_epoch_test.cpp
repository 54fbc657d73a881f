// What epochs change for a supervisor: peers, links and whoever holds a view.

#define CAF_SUITE actors.supervisor_epoch

#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/actors/node/supervisor_fixture.hpp"

namespace supervisor_epoch_test {

using namespace covey;

namespace {

wire::PeerHello hello() {
  wire::PeerHello result;
  result.set_cluster("test");
  return result;
}

struct fixture : test::supervisor_fixture {
  /// Members that come get a link that is played.
  void make_links() {
    config.make_link = [this](core::member_index m) {
      add_link(m);
      auto result = std::move(config.children.back());
      config.children.pop_back();
      return result;
    };
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(supervisor_epoch_tests, fixture)

CAF_TEST(a peer that is no member or looks for another node is refused) {
  start();
  auto& remote = play_remote();
  auto in = hello();
  in.set_session(5);
  in.set_node("stranger");
  in.set_target("n1");
  send_as(remote.handle, aut, in);
  in.set_node("n2");
  in.set_target("n3");
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 2u);
  for (const auto& w : remote.welcomes) {
    CAF_CHECK_EQUAL(static_cast<errc>(w.code()), errc::wrong_cluster);
    CAF_CHECK_EQUAL(w.session(), 5u);
  }
}

CAF_TEST(a peer that was removed or came back under another id is refused) {
  add_played("link", kind::link, play_replica().handle, 1);
  start();
  auto& remote = play_remote();
  auto in = hello();
  in.set_node("n2");
  in.set_target("n1");
  in.set_member_high(view->at(1).id.high);
  in.set_member_low(77);
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 1u);
  CAF_CHECK(remote.welcomes[0].text().find("different ID")
            != std::string::npos);
  auto next = next_view([](core::epoch& e) {
    e.members[1].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  in.set_member_low(view->at(1).id.low);
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 2u);
  CAF_CHECK(remote.welcomes[1].text().find("removed") != std::string::npos);
  // It learns so what it was not told.
  CAF_CHECK_EQUAL(remote.welcomes[1].epoch(), core::encode(next->epoch()));
  in.set_cluster("other");
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 3u);
  CAF_CHECK(remote.welcomes[2].epoch().empty());
}

CAF_TEST(who looks for an earlier life of this node is refused) {
  add_played("link", kind::link, play_replica().handle, 1);
  start();
  auto& remote = play_remote();
  auto in = hello();
  in.set_node("n2");
  in.set_target("n1");
  in.set_member_high(view->at(1).id.high);
  in.set_member_low(view->at(1).id.low);
  in.set_target_high(view->at(0).id.high);
  in.set_target_low(99);
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 1u);
  CAF_CHECK(remote.welcomes[0].text().find("no longer at this address")
            != std::string::npos);
  in.set_target_low(view->at(0).id.low);
  send_as(remote.handle, aut, in);
  CAF_CHECK_EQUAL(remote.welcomes.size(), 1u);
}

CAF_TEST(an epoch without this node is told to whoever runs it) {
  auto told = 0;
  node->hooks.on_removed = [&told] {
    ++told;
  };
  start();
  auto next = next_view([](core::epoch& e) {
    e.members[0].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(told, 1);
}

CAF_TEST(a peer that is unknown here but knows a later epoch is news) {
  start();
  auto& remote = play_remote();
  auto in = hello();
  in.set_node("n4");
  in.set_target("n1");
  in.set_epoch_generation(1);
  in.set_epoch_number(2);
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 1u);
  CAF_CHECK_EQUAL(node->cluster.epochs_missed, 1u);
  CAF_CHECK_EQUAL(static_cast<errc>(remote.welcomes[0].code()), errc::behind);
}

CAF_TEST(nothing is believed of a peer whose cluster began otherwise) {
  add_played("link", kind::link, play_replica().handle, 1);
  start();
  auto& remote = play_remote();
  auto in = hello();
  in.set_node("n2");
  in.set_target("n1");
  in.set_member_high(view->at(1).id.high);
  in.set_member_low(view->at(1).id.low);
  in.set_epoch_generation(2);
  in.set_epoch_number(9);
  in.set_known_run(node->run + 1);
  auto epoch = view->epoch();
  epoch.id = {2, 9};
  core::epoch_history theirs{node->seed_hash + 1, true, {}};
  theirs.add(epoch);
  in.set_history(core::encode(theirs));
  send_as(remote.handle, aut, in);
  CAF_REQUIRE_EQUAL(remote.welcomes.size(), 1u);
  CAF_CHECK_EQUAL(static_cast<errc>(remote.welcomes[0].code()),
                  errc::wrong_cluster);
  CAF_CHECK(remote.welcomes[0].text().find("another cluster")
            != std::string::npos);
  CAF_CHECK(remote.welcomes[0].epoch().empty());
  CAF_CHECK_EQUAL(node->cluster.epochs_missed, 0u);
  CAF_CHECK(!node->disk.doubt.is_raised());
}

CAF_TEST(a new epoch is told to those that hold a view and to later children) {
  add_viewer("a");
  add("b");
  add_viewer("c");
  start();
  auto next = next_view([](core::epoch& e) {
    e.keyspaces.push_back(make_keyspace("zebras", 3));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(viewed, (names{"a 2", "c 2"}));
  CAF_CHECK(node->newest_view()->find_keyspace("zebras") != nullptr);
  // Once is enough, and nothing goes back.
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(viewed.size(), 2u);
  CAF_CHECK_EQUAL(node->worker.counters.epochs_adopted, 1u);
}

CAF_TEST(an epoch that lacks a keyspace is refused) {
  add_viewer("a");
  start();
  auto other = std::make_shared<core::epoch>(view->epoch());
  ++other->id.number;
  other->keyspaces.pop_back();
  tell(aut, epoch_atom::value, epoch_ptr{other});
  CAF_CHECK(viewed.empty());
  CAF_CHECK(node->newest_view() == view);
}

CAF_TEST(links come and go with the members and the ticker is last) {
  add("a");
  add_link(1);
  add_link(2);
  add("ticker", kind::ticker, 0, false, [this] {
    return caf::actor_cast<caf::strong_actor_ptr>(
      sys.spawn(test::idle, "ticker", &ended));
  });
  make_links();
  start();
  started.clear();
  auto next = next_view([](core::epoch& e) {
    e.members[1].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
    e.members.push_back(make_member("n5"));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(ended, (names{"ticker"}));
  CAF_CHECK_EQUAL(started, (names{"link 3", "link 4", "ticker"}));
  // Whoever was removed may finish what its clients have asked for.
  ended.clear();
  started.clear();
  pass_ms(10'000);
  CAF_CHECK_EQUAL(ended, (names{"ticker", "link 1"}));
  CAF_CHECK_EQUAL(started, (names{"ticker"}));
  CAF_REQUIRE_EQUAL(earlier_of["ticker"].size(), 4u);
  CAF_CHECK(earlier_of["ticker"][1] == current["link 2"]);
  CAF_CHECK(earlier_of["ticker"][2] == current["link 3"]);
  // They are children like the others.
  started.clear();
  crash("link 3");
  CAF_CHECK_EQUAL(started, (names{"link 3", "link 4", "ticker"}));
  CAF_CHECK(gave_up.empty());
}

CAF_TEST(who is given the place of a removed member has a link of its own) {
  add_link(1);
  add_link(2);
  make_links();
  start();
  started.clear();
  auto next = next_view([](core::epoch& e) {
    e.members[1].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  node->cluster.peers[1].run = 77;
  node->statistics.peers[1].heartbeat = 88;
  // Even while the old one is still talked to.
  next = next_view([](core::epoch& e) {
    e.members[1] = make_member("n5");
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(ended, (names{"link 1"}));
  CAF_CHECK_EQUAL(started, (names{"link 3", "link 1"}));
  // It would take its disk for an old copy.
  CAF_CHECK_EQUAL(node->cluster.peers[1].run, 0u);
  CAF_CHECK_EQUAL(node->statistics.peers[1].heartbeat, 0u);
  pass_ms(20'000);
  CAF_CHECK_EQUAL(ended.size(), 1u);
  CAF_CHECK_EQUAL(started.size(), 2u);
}

CAF_TEST(who was removed does not take itself for the one in its place) {
  add_viewer("a");
  start();
  auto next = next_view([](core::epoch& e) {
    e.members[0].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  next = next_view([](core::epoch& e) {
    e.members[0] = make_member("n5");
  });
  tell(aut, epoch_atom::value, next->epoch_handle());
  CAF_CHECK_EQUAL(viewed, (names{"a 2"}));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace supervisor_epoch_test
