// What the gateway lets through, and what it refuses with which error.

#define CAF_SUITE actors.gateway

#include "covey/core/linearizable/snapshot_pins.hpp"
#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace gateway_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(gateway_tests, test::gateway_fixture)

CAF_TEST(a put within all limits goes to the coordinator as it was sent) {
  auto in = put();
  in.set_context("token");
  in.set_request_high(1);
  in.set_request_low(2);
  in.set_level(9);
  in.set_level_count(2);
  in.set_ttl_ms(500);
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  const auto& op = coordinator.ops[0];
  CAF_CHECK(op.verb() == client_verb::put);
  CAF_CHECK_EQUAL(op.keyspace, core::keyspace_id("default"));
  CAF_CHECK_EQUAL(op.key, "k");
  CAF_CHECK_EQUAL(op.payload(), "v");
  CAF_CHECK_EQUAL(op.as<client_put>().context, "token");
  CAF_CHECK((op.as<client_write>().request == core::request_id{1, 2}));
  CAF_CHECK(op.level.level == core::consistency_level::number);
  CAF_CHECK_EQUAL(op.level.count, 2u);
  CAF_CHECK_EQUAL(op.as<value_write>().expires_at_ms, now_us / 1000 + 500);
  CAF_CHECK(!op.as<client_write>().forwarded);
  CAF_CHECK(op.epoch == view->id());
}

CAF_TEST(local is what the client says if somebody is there) {
  auto changed = std::make_shared<core::epoch>(view->epoch());
  changed->members[0].data_centre = "here";
  changed->members[1].data_centre = "there";
  tell(aut, view_atom::value,
       view_ptr{std::make_shared<const core::cluster_view>(changed)});
  for (const std::string named : {"there", "nowhere", ""}) {
    auto in = put();
    in.set_local(named);
    verdict(in);
    CAF_CHECK_EQUAL(coordinator.ops[0].local, named == "there" ? named : "");
  }
}

CAF_TEST(a put says when it was asked for and until when to begin it) {
  auto in = put();
  in.set_asked_us(now_us - 3'000'000);
  in.set_begin_by_us(now_us + 1000);
  in.set_repeated(true);
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  const auto& op = coordinator.ops[0];
  CAF_CHECK_EQUAL(op.as<client_write>().asked_us, now_us - 3'000'000);
  CAF_CHECK_EQUAL(op.as<client_write>().begin_by_us, now_us + 1000);
  CAF_CHECK(op.as<client_write>().repeated);
  in.set_begin_by_us(now_us - 1);
  CAF_CHECK_EQUAL(verdict(in), errc::deadline_expired);
}

CAF_TEST(a put that is begun late is not newer for it) {
  auto in = put();
  in.set_asked_us(now_us - 900'000);
  verdict(in);
  // Of clients that do not know how far their clock may be behind.
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_write>().asked_us, 0u);
  in.set_asked_by_us(now_us - 800'000);
  verdict(in);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_write>().asked_us,
                  now_us - 800'000);
}

CAF_TEST(a put without a request id is given one of its own) {
  verdict(put());
  auto first = coordinator.ops[0].as<client_write>().request;
  verdict(put());
  CAF_CHECK(static_cast<bool>(first));
  CAF_CHECK(coordinator.ops[0].as<client_write>().request != first);
}

CAF_TEST(a delete carries no value) {
  auto in = put();
  in.set_tombstone(true);
  verdict(in);
  CAF_CHECK(coordinator.ops[0].as<client_put>().tombstone);
  CAF_CHECK(coordinator.ops[0].payload().empty());
}

CAF_TEST(an unknown keyspace is refused) {
  auto in = put();
  in.set_keyspace("none such");
  CAF_CHECK_EQUAL(verdict(in), errc::unknown_keyspace);
}

CAF_TEST(an empty key is refused) {
  auto in = put();
  in.clear_key();
  CAF_CHECK_EQUAL(verdict(in), errc::empty_key);
}

CAF_TEST(a key is as large as the limit at most) {
  auto in = put();
  in.set_key(std::string(16, 'k'));
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  in.set_key(std::string(17, 'k'));
  CAF_CHECK_EQUAL(verdict(in), errc::key_too_large);
}

CAF_TEST(a value is as large as the limit at most) {
  auto in = put();
  in.set_value(std::string(32, 'v'));
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  in.set_value(std::string(33, 'v'));
  CAF_CHECK_EQUAL(verdict(in), errc::value_too_large);
}

CAF_TEST(a level that does not exist is refused) {
  auto in = put();
  for (auto level : {10u, 255u, 256u, 0xffffffffu}) {
    in.set_level(level);
    CAF_CHECK_EQUAL(verdict(in), errc::unknown_level);
  }
  // A number of homes must be one.
  in.set_level(9);
  CAF_CHECK_EQUAL(verdict(in), errc::unknown_level);
}

CAF_TEST(a deadline that has passed is refused) {
  auto in = put();
  in.set_deadline_us(now_us - 1);
  CAF_CHECK_EQUAL(verdict(in), errc::deadline_expired);
}

CAF_TEST(setting the clock moves no deadline of who has greeted) {
  constexpr uint64_t hour_us = 3'600'000'000;
  node->machine_us = [this] {
    return now_us + hour_us;
  };
  auto in = put();
  in.set_ttl_ms(500);
  in.set_deadline_us(now_us + 5);
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  CAF_CHECK_EQUAL(coordinator.ops[0].deadline_us, now_us + 5);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<value_write>().expires_at_ms,
                  (now_us + hour_us) / 1000 + 500);
  // Others can only know the date.
  coordinator.ops.clear();
  in.set_deadline_us(now_us + hour_us + 5);
  tell(aut, in);
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 1u);
  CAF_CHECK_EQUAL(coordinator.ops[0].deadline_us, now_us + 5);
}

CAF_TEST(a deadline is given if there is none and cut if it is too far) {
  verdict(put());
  CAF_CHECK_EQUAL(coordinator.ops[0].deadline_us,
                  now_us + config.default_timeout_us);
  auto in = put();
  in.set_deadline_us(now_us + 5);
  verdict(in);
  CAF_CHECK_EQUAL(coordinator.ops[0].deadline_us, now_us + 5);
  in.set_deadline_us(now_us + config.max_timeout_us + 1);
  verdict(in);
  CAF_CHECK_EQUAL(coordinator.ops[0].deadline_us,
                  now_us + config.max_timeout_us);
}

CAF_TEST(beyond the requests admitted a request is overloaded at once) {
  config.max_requests = 2;
  start();
  CAF_CHECK_EQUAL(verdict(put()), errc::none);
  CAF_CHECK_EQUAL(verdict(put()), errc::none);
  auto held = coordinator.ops;
  CAF_CHECK_EQUAL(verdict(put()), errc::overloaded);
  // An answer makes room for one more.
  coordinator.ops = std::move(held);
  tell(aut, finish());
  CAF_CHECK_EQUAL(verdict(put()), errc::none);
  CAF_CHECK_EQUAL(verdict(put()), errc::overloaded);
  CAF_CHECK_EQUAL(node->worker.counters.refused, 2u);
  CAF_CHECK_EQUAL(node->worker.counters.inflight, 2u);
}

CAF_TEST(beyond the bytes admitted a request is overloaded at once) {
  config.max_bytes = 20;
  start();
  auto in = put();
  in.set_value(std::string(30, 'v'));
  CAF_CHECK_EQUAL(verdict(in), errc::none);
  auto held = coordinator.ops;
  CAF_CHECK_EQUAL(verdict(put()), errc::overloaded);
  coordinator.ops = std::move(held);
  tell(aut, finish());
  CAF_CHECK_EQUAL(verdict(put()), errc::none);
}

CAF_TEST(single requests get a reply each) {
  auto put_reply = self->request(aut, caf::infinite, put(7));
  auto get_reply = self->request(aut, caf::infinite, get(8));
  wire::ScanRequest scan;
  scan.set_id(9);
  scan.set_keyspace("default");
  auto scan_reply = self->request(aut, caf::infinite, scan);
  sched.run();
  CAF_CHECK_EQUAL(coordinator.ops.size(), 3u);
  tell(aut, finish());
  auto fail = [&](const caf::error& err) {
    CAF_FAIL(sys.render(err));
  };
  put_reply.receive(
    [](const wire::PutReply& reply) {
      CAF_CHECK_EQUAL(reply.id(), 7u);
      CAF_CHECK_EQUAL(reply.code(), 0u);
    },
    fail);
  get_reply.receive(
    [](const wire::GetReply& reply) {
      CAF_CHECK_EQUAL(reply.id(), 8u);
      CAF_REQUIRE_EQUAL(reply.values_size(), 1);
      CAF_CHECK_EQUAL(reply.values(0), "x");
    },
    fail);
  scan_reply.receive(
    [](const wire::ScanReply& reply) {
      CAF_CHECK_EQUAL(reply.id(), 9u);
    },
    fail);
}

CAF_TEST(a single request that is refused gets a code and no CAF error) {
  auto in = put(7);
  in.clear_key();
  auto reply = self->request(aut, caf::infinite, in);
  sched.run();
  reply.receive(
    [](const wire::PutReply& out) {
      CAF_CHECK_EQUAL(out.id(), 7u);
      CAF_CHECK_EQUAL(static_cast<errc>(out.code()), errc::empty_key);
    },
    [&](const caf::error& err) {
      CAF_FAIL(sys.render(err));
    });
}

CAF_TEST(a pin names its user while access control is on) {
  wire::ScanRequest scan;
  scan.set_keyspace("default");
  scan.set_snapshot(7);
  auto& client = connect();
  send(client, frame(frame_kind::scan_request, scan));
  auto policy = std::make_shared<core::access_policy>();
  policy->enforced = true;
  node->cluster.callers.adopt(policy);
  send(client, frame(frame_kind::scan_request, scan));
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 2u);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_scan>().snapshot, 7u);
  auto user
    = node->cluster.callers.find(caf::actor_cast<caf::strong_actor_ptr>(aut))
        ->who.describe();
  CAF_CHECK_EQUAL(coordinator.ops[1].as<client_scan>().snapshot,
                  core::pin_of_user(7, user));
}

CAF_TEST(a leaderless keyspace answers a pin request as a scan) {
  wire::ScanRequest scan;
  scan.set_keyspace("default");
  scan.set_slot(5);
  scan.set_snapshot(7);
  scan.set_snapshot_action(1);
  send(connect(), frame(frame_kind::scan_request, scan));
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 1u);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_scan>().slot, 5u);
}

CAF_TEST(a scan is bounded and starts within the slots) {
  wire::ScanRequest scan;
  scan.set_keyspace("default");
  scan.set_slot(70'000);
  scan.set_after_key("k");
  send(connect(), frame(frame_kind::scan_request, scan));
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 1u);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_scan>().slot, 16383u);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_scan>().max_bytes, 1u);
  CAF_CHECK_EQUAL(coordinator.ops[0].key, "k");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace gateway_test
