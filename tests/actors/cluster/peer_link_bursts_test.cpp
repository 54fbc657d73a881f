// What the peer link makes of its peer's bursts: requests, puts and garbage.

#define CAF_SUITE actors.peer_link_bursts

#include "covey/tests/actors/cluster/link_fixture.hpp"

namespace peer_link_bursts_test {

using namespace covey;

namespace {

struct fixture : test::link_fixture {
  wire::ReplicaRequest request_of(const replica_op& op, uint64_t id) {
    wire::ReplicaRequest out;
    to_wire(op, out);
    out.set_id(id);
    return out;
  }
  wire::Forward forward(const std::string& key,
                        const std::string& ks = "default") {
    wire::Forward out;
    out.set_id(9);
    out.mutable_put()->set_keyspace(ks);
    out.mutable_put()->set_key(key);
    out.mutable_put()->set_value("v");
    out.mutable_put()->set_deadline_us(now_us + 1000);
    out.mutable_put()->set_request_high(1);
    out.mutable_put()->set_level(4);
    return out;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_bursts_tests, fixture)

CAF_TEST(bursts of another session are dropped) {
  connected();
  ask({read()});
  auto out = take<wire::ReplicaRequest>(frame_kind::replica_request);
  ++session;
  answer(out.id());
  CAF_CHECK(asker.answers.empty());
  receive(frame_kind::replica_request, request_of(read(), 3));
  CAF_CHECK(replica.ops.empty());
}

CAF_TEST(a request of the peer goes to the replica and its answer back) {
  connected();
  receive(frame_kind::replica_request, request_of(read(), 1234));
  CAF_REQUIRE_EQUAL(replica.ops.size(), 1u);
  CAF_CHECK_EQUAL(replica.ops[0].id, 1234u);
  CAF_CHECK_EQUAL(replica.ops[0].key, "k");
  replica_answers out;
  out.answers.emplace_back();
  out.answers[0].id = 1234;
  out.answers[0].kind = answer_kind::record;
  out.answers[0].bytes = "record";
  tell(replica.from, std::move(out));
  auto answer = take<wire::ReplicaAnswer>(frame_kind::replica_answer);
  CAF_CHECK_EQUAL(answer.id(), 1234u);
  CAF_CHECK_EQUAL(answer.bytes(), "record");
}

CAF_TEST(a request that no peer may make is refused) {
  connected();
  auto in = request_of(read(), 1234);
  in.set_verb(1);
  receive(frame_kind::replica_request, in);
  CAF_CHECK(replica.ops.empty());
  auto answer = take<wire::ReplicaAnswer>(frame_kind::replica_answer);
  CAF_CHECK_EQUAL(answer.id(), 1234u);
  CAF_CHECK_EQUAL(static_cast<errc>(answer.code()), errc::bad_message);
}

CAF_TEST(a put of the peer goes to a coordinator as forwarded) {
  connected();
  receive(frame_kind::forward, forward("k"));
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 1u);
  const auto& op = coordinator.ops[0];
  CAF_CHECK(op.as<client_write>().forwarded);
  CAF_CHECK_EQUAL(op.key, "k");
  CAF_CHECK_EQUAL(op.payload(), "v");
  CAF_CHECK_EQUAL(op.deadline_us, now_us + 1000);
  CAF_CHECK((op.as<client_write>().request == core::request_id{1, 0}));
  CAF_CHECK(op.level.level == core::consistency_level::quorum);
  client_answers out;
  out.answers.emplace_back();
  out.answers[0].id = op.id;
  out.answers[0].verb = client_verb::put;
  out.answers[0].answered = 2;
  tell(coordinator.from, std::move(out));
  auto reply = take<wire::Forwarded>(frame_kind::forwarded);
  CAF_CHECK_EQUAL(reply.id(), 9u);
  CAF_CHECK_EQUAL(reply.reply().acked(), 2u);
}

CAF_TEST(a put of the peer is as old as it is there) {
  connected();
  auto put = forward("k");
  put.mutable_put()->set_asked_us(now_us - 700);
  receive(frame_kind::forward, put);
  CAF_REQUIRE_EQUAL(coordinator.ops.size(), 1u);
  CAF_CHECK_EQUAL(coordinator.ops[0].as<client_write>().asked_us, now_us - 700);
}

CAF_TEST(a put of the peer that makes no sense is refused) {
  connected();
  auto bad_level = forward("k");
  bad_level.mutable_put()->set_level(300);
  for (const auto& in : {forward(""), forward("k", "none such"), bad_level}) {
    receive(frame_kind::forward, in);
    auto out = take<wire::Forwarded>(frame_kind::forwarded);
    CAF_CHECK_EQUAL(static_cast<errc>(out.reply().code()), errc::bad_message);
  }
  CAF_CHECK(coordinator.ops.empty());
}

CAF_TEST(malformed bursts and unknown frames do no harm) {
  connected();
  std::string bytes;
  append_frame(bytes, static_cast<frame_kind>(200), wire::Ping{});
  append_frame(bytes, frame_kind::replica_request, request_of(read(), 1));
  receive(bytes + "\x03\x7f");
  receive("garbage");
  CAF_CHECK_EQUAL(replica.ops.size(), 1u);
  receive(frame_kind::replica_request, request_of(read(), 2));
  CAF_CHECK_EQUAL(replica.ops.size(), 2u);
  CAF_CHECK(up());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_bursts_test
