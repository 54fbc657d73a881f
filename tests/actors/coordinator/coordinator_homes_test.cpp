// Which homes the coordinator reads from, and when it asks one more.

#define CAF_SUITE actors.coordinator_homes

#include "covey/tests/actors/coordinator/get_fixture.hpp"

namespace coordinator_homes_test {

using namespace covey;
using level = core::consistency_level;
using values = std::vector<std::string>;

CAF_TEST_FIXTURE_SCOPE(coordinator_homes_tests, test::get_fixture)

CAF_TEST(a quorum reads this node and the next what is on disk) {
  auto op = get();
  submit(op);
  CAF_CHECK_EQUAL(asked(last), 0u);
  auto here = take(0);
  CAF_CHECK(here.verb() == replica_verb::read);
  CAF_CHECK(here.as<replica_read>().flushed);
  CAF_CHECK_EQUAL(here.key, "k");
  CAF_CHECK_EQUAL(here.deadline_us, op.deadline_us);
  auto there = take(next);
  CAF_CHECK(there.as<replica_read>().flushed);
  reply(0, here, answer_kind::record, x);
  CAF_CHECK(client.answers.empty());
  reply(next, there, answer_kind::record, x);
  CAF_REQUIRE(answered(errc::none));
  CAF_CHECK_EQUAL(client.answers[0].id, op.id);
  CAF_CHECK_EQUAL(client.answers[0].values, values{"v7"});
  CAF_CHECK_EQUAL(client.answers[0].answered, 2u);
  CAF_CHECK_EQUAL(asked(), 0u);
}

CAF_TEST(a suspect home is asked last) {
  auto beliefs = std::make_shared<core::liveness_view>();
  beliefs->members.resize(3);
  beliefs->members[next].state = core::health::suspect;
  tell(aut, liveness_atom::value, liveness_ptr{beliefs});
  submit(get());
  CAF_CHECK_EQUAL(asked(next), 0u);
  CAF_CHECK_EQUAL(asked(last), 1u);
}

CAF_TEST(a home that catches up is asked after those that miss nothing) {
  auto beliefs = std::make_shared<core::liveness_view>();
  beliefs->members.resize(3);
  beliefs->members[next].catching_up = true;
  tell(aut, liveness_atom::value, liveness_ptr{beliefs});
  submit(get());
  CAF_CHECK_EQUAL(asked(next), 0u);
  CAF_CHECK_EQUAL(asked(last), 1u);
}

CAF_TEST(a node that catches up itself reads from others first) {
  node->disk.catching_up = true;
  submit(get(level::one));
  CAF_CHECK_EQUAL(asked(0), 0u);
  CAF_CHECK_EQUAL(asked(), 1u);
}

CAF_TEST(ONE reads this node alone and what is not on disk too) {
  submit(get(level::one));
  CAF_CHECK_EQUAL(asked(), 1u);
  auto here = take(0);
  CAF_CHECK(!here.as<replica_read>().flushed);
  reply(0, here, answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a home that fails is replaced by another) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  refuse(next, take(next), errc::connection_lost);
  reply(last, take(last), answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a home slower than patience makes another one be asked once) {
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  take(next);
  tick_after_ms(99);
  CAF_CHECK_EQUAL(asked(last), 0u);
  tick_after_ms(1);
  auto extra = take(last);
  tick_after_ms(200);
  CAF_CHECK_EQUAL(asked(), 0u);
  reply(last, extra, answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(with too few homes up a get is unavailable at once and asks none) {
  down(1);
  down(2);
  submit(get());
  CAF_CHECK(answered(errc::unavailable));
  CAF_CHECK_EQUAL(asked(), 0u);
  client.answers.clear();
  submit(get(level::one));
  reply(0, take(0), answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a node that has just started waits for its peers for a while) {
  auto start_anew = [&] {
    aut = keep(sys.spawn(coordinator, config, node_context_ptr{node},
                         std::vector<replica_actor>{homes[0]->handle}));
    sched.run();
  };
  auto put = request(client_verb::put, "k", "value");
  put.as<client_write>().quorum = core::quorum_kind::strict;
  for (auto op : {get(), put}) {
    op.deadline_us += 10'000'000;
    start_anew();
    submit(op);
    tick_after_ms(100);
    CAF_CHECK(client.answers.empty());
    CAF_CHECK_EQUAL(asked(), 0u);
    up(next);
    CAF_CHECK_EQUAL(asked(0), 1u);
    for (auto* home : homes)
      home->ops.clear();
    start_anew();
    submit(op);
    tick_after_ms(config.arrival_us / 1000);
    CAF_CHECK(answered(errc::unavailable));
    CAF_CHECK_EQUAL(asked(), 0u);
    client.answers.clear();
  }
}

CAF_TEST(one more home is asked once an answer takes longer than usual) {
  // What is usual is learnt from answers after a millisecond.
  for (int i = 0; i < 200; ++i) {
    submit(get());
    pass_ms(1);
    reply(0, take(0), answer_kind::record, x);
    reply(next, take(next), answer_kind::record, x);
  }
  tick_after_ms(0);
  client.answers.clear();
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  CAF_CHECK_EQUAL(asked(last), 0u);
  for (int i = 0; i < 12; ++i)
    pass_ms(1);
  auto extra = take(last);
  CAF_CHECK_EQUAL(node->worker.counters.extra_reads, 1u);
  reply(last, extra, answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST(a clock that was set back ends no reads of one more home) {
  for (int i = 0; i < 200; ++i) {
    submit(get());
    pass_ms(1);
    reply(0, take(0), answer_kind::record, x);
    reply(next, take(next), answer_kind::record, x);
  }
  tick_after_ms(0);
  submit(get());
  now_us -= 3'600'000'000;
  reply(0, take(0), answer_kind::record, x);
  reply(next, take(next), answer_kind::record, x);
  for (int i = 0; i < 12; ++i)
    pass_ms(1);
  submit(get());
  reply(0, take(0), answer_kind::record, x);
  for (int i = 0; i < 12; ++i)
    pass_ms(1);
  CAF_CHECK_EQUAL(asked(last), 1u);
}

CAF_TEST(a home that has become slow is asked last) {
  for (int i = 0; i < 20 && asked(last) == 0; ++i) {
    submit(get());
    if (asked(next) == 0)
      break;
    auto there = take(next);
    reply(0, take(0), answer_kind::record, x);
    pass_ms(40);
    reply(next, there, answer_kind::record, x);
  }
  homes[0]->ops.clear();
  homes[last]->ops.clear();
  submit(get());
  CAF_CHECK_EQUAL(asked(next), 0u);
  CAF_CHECK_EQUAL(asked(last), 1u);
}

CAF_TEST(local is the data centre that the client names) {
  auto changed = std::make_shared<core::epoch>(view->epoch());
  changed->members[1].data_centre = "elsewhere";
  changed->members[2].data_centre = "elsewhere";
  tell(aut, view_atom::value,
       view_ptr{std::make_shared<const core::cluster_view>(changed)});
  auto op = at(get(), level::local_quorum);
  submit(op);
  CAF_CHECK_EQUAL(asked(0), 1u);
  CAF_CHECK_EQUAL(asked(), 1u);
  homes[0]->ops.clear();
  op.id += 1000;
  op.local = "elsewhere";
  submit(op);
  CAF_CHECK_EQUAL(asked(1), 1u);
  CAF_CHECK_EQUAL(asked(2), 1u);
}

CAF_TEST(a key at home elsewhere is read there) {
  auto key = key_elsewhere("pair");
  submit(request(client_verb::get, key, {}, "pair"));
  CAF_CHECK_EQUAL(asked(0), 0u);
  reply(1, take(1), answer_kind::record, x);
  reply(2, take(2), answer_kind::record, x);
  CAF_CHECK(answered(errc::none));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace coordinator_homes_test
