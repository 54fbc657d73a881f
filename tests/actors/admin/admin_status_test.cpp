// Status and ring requests, sent through the gateway to the admin actor.

#define CAF_SUITE actors.admin_status

#include "covey/actors/admin/statistics.hpp"
#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace admin_status_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(admin_status_tests, test::gateway_fixture)

CAF_TEST(a ring request returns the replicas of a key) {
  wire::RingRequest in;
  in.set_id(3);
  in.set_keyspace("pair");
  in.set_key("k");
  auto reply = self->request(aut, caf::infinite, in);
  sched.run();
  reply.receive(
    [&](const wire::RingReply& out) {
      CAF_CHECK_EQUAL(out.id(), 3u);
      CAF_CHECK_EQUAL(out.slot(), core::slot_of("k", false));
      CAF_REQUIRE_EQUAL(out.homes_size(), 2);
      CAF_CHECK_EQUAL(out.fallbacks_size(), 1);
      auto list = homes_of("pair", "k");
      CAF_CHECK_EQUAL(out.homes(0), view->at(list[0]).name);
    },
    [&](const caf::error& err) {
      CAF_FAIL(sys.render(err));
    });
}

CAF_TEST(the status names members keyspaces and statistics of the engine) {
  node->cluster.peers[1].up = true;
  wire::StatusRequest in;
  in.set_id(4);
  auto reply = self->request(aut, caf::infinite, in);
  sched.run();
  reply.receive(
    [](const wire::StatusReply& out) {
      CAF_CHECK_EQUAL(out.id(), 4u);
      CAF_CHECK_EQUAL(out.node(), "n1");
      CAF_REQUIRE_EQUAL(out.members_size(), 3);
      CAF_CHECK(out.members(0).up());
      CAF_CHECK(out.members(1).up());
      CAF_CHECK(!out.members(2).up());
      CAF_CHECK_EQUAL(out.keyspaces_size(), 3);
      auto found = false;
      for (const auto& x : out.statistics())
        found = found || (x.name() == "engine.commits" && x.value() == 5);
      CAF_CHECK(found);
    },
    [&](const caf::error& err) {
      CAF_FAIL(sys.render(err));
    });
}

CAF_TEST(concurrent status requests share one reading and are limited) {
  admin_settings.max_statuses = 3;
  start();
  wire::StatusRequest in;
  auto answered = 0u;
  auto refused = 0u;
  // The flusher has other things to do first.
  for (uint32_t i = 0; i < 10; ++i)
    self->send(flusher.handle, flush_atom::value, 0u, uint64_t{i});
  for (uint32_t i = 0; i < 4; ++i) {
    in.set_id(i);
    self->send(aut, in);
  }
  sched.run();
  self->receive_while([&] {
    return self->has_next_message();
  })([&](const wire::StatusReply& out) {
    if (out.code() == static_cast<uint32_t>(errc::overloaded))
      ++refused;
    else
      CAF_CHECK_EQUAL(out.id(), answered++);
  });
  CAF_CHECK_EQUAL(answered, 3u);
  CAF_CHECK_EQUAL(refused, 1u);
  CAF_CHECK_EQUAL(flusher.statuses, 1u);
}

CAF_TEST(the status lists the clients of the gateway on request) {
  send(connect(), frame(put()));
  wire::StatusRequest in;
  CAF_CHECK_EQUAL(answer_to<wire::StatusReply>(in).clients_size(), 0);
  in.set_clients(true);
  auto out = answer_to<wire::StatusReply>(in);
  CAF_REQUIRE_EQUAL(out.clients_size(), 1);
  CAF_CHECK_EQUAL(out.clients(0).puts(), 1u);
  CAF_CHECK_EQUAL(out.clients(0).in_flight(), 1u);
}

CAF_TEST(counts of workers add up and levels do not ) {
  node_context first{view, 0, 1, 2};
  first.wall_us = node->wall_us;
  node_context second{first, 1};
  for (auto field :
       {&node_counters::puts, &node_counters::p99_us,
        &node_counters::usual_p99_us, &node_counters::load_limit}) {
    first.worker.counters.*field = 3;
    second.worker.counters.*field = 5;
  }
  wire::StatusReply out;
  add_statistics({first, *view, core::liveness_view{}}, {}, 0, out);
  std::map<std::string, uint64_t> values;
  for (const auto& x : out.statistics())
    values[x.name()] = x.value();
  CAF_CHECK_EQUAL(values["requests.puts"], 8u);
  CAF_CHECK_EQUAL(values["requests.p99_us"], 5u);
  CAF_CHECK_EQUAL(values["requests.usual_p99_us"], 5u);
  CAF_CHECK_EQUAL(values["requests.limit"], 3u);
  CAF_CHECK_EQUAL(values["workers.requests.1"], 5u);
}

CAF_TEST(statistics without a value are left out) {
  node->disk.hints[1].rows = 3;
  node->disk.hints[1].since_ms = now_us / 1000 - 7'000;
  node->statistics.peers[1].shares_slots = true;
  node->statistics.peers[1].compared_us = now_us - 9'000'000;
  node->statistics.peers[2].shares_slots = true;
  auto out = answer_to<wire::StatusReply>(wire::StatusRequest{});
  std::map<std::string, uint64_t> values;
  for (const auto& x : out.statistics())
    values[x.name()] = x.value();
  CAF_CHECK_EQUAL(values["hints.pending"], 3u);
  CAF_CHECK_EQUAL(values["hints.waiting_s.n2"], 7u);
  CAF_CHECK_EQUAL(values["repair.compared_s_ago.n2"], 9u);
  CAF_CHECK_EQUAL(values["repair.never_compared_peers"], 1u);
  CAF_CHECK_EQUAL(values.count("hints.pending.n3"), 0u);
  CAF_CHECK_EQUAL(values.count("repair.compared_s_ago"), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admin_status_test
