// What a process asks for that has no place in a cluster.

#define CAF_SUITE messages.place_request

#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/place_request.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/test.hpp"

namespace place_request_test {

using namespace covey;
using verb = wire::MemberRequest;

namespace {

struct fixture {
  fixture() {
    seeker.who = now.members[0];
    seeker.who.id = {7, 7};
    seeker.cluster = now.cluster;
    status.set_cluster(now.cluster);
    status.mutable_upgrade()->set_cluster_version("0.6.0");
    status.mutable_upgrade()->set_level(core::oldest_cluster_version);
    for (const auto& m : now.members) {
      auto& row = *status.add_members();
      row.set_name(m.name);
      row.set_address(m.host + ":" + std::to_string(m.port));
      row.set_id(core::to_string(m.id));
      row.set_state(static_cast<uint32_t>(m.state));
    }
  }
  wire::MemberRequest asked() {
    place_answer why_not;
    auto result = place_request(seeker, status, why_not);
    CAF_REQUIRE(result);
    return *result;
  }
  void set_health(core::health x) {
    status.mutable_members(0)->set_health(static_cast<uint32_t>(x));
  }

  core::epoch now = core::test::make_epoch();
  place_seeker seeker;
  wire::StatusReply status;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(place_request_tests, fixture)

CAF_TEST(a listed member was met if it ran before or has another id) {
  auto me = now.members[0];
  CAF_CHECK(!has_met(status, now.cluster, me));
  status.mutable_members(0)->set_run(5);
  CAF_CHECK(has_met(status, now.cluster, me));
  CAF_CHECK(!has_met(status, "another", me));
  status.mutable_members(0)->set_run(0);
  CAF_CHECK(has_met(status, now.cluster, seeker.who));
}

CAF_TEST(two members cannot give a third one a new place) {
  status.mutable_members(0)->set_run(5);
  while (status.members_size() > 2)
    status.mutable_members()->RemoveLast();
  CAF_CHECK(!has_met(status, now.cluster, now.members[0]));
}

CAF_TEST(a node does not join a cluster whose version is too old) {
  status.mutable_upgrade()->set_level(0);
  place_answer why_not;
  CAF_CHECK(!place_request(seeker, status, why_not));
  CAF_CHECK(why_not.final);
  CAF_CHECK(why_not.text.find("--migrate") != std::string::npos);
}

CAF_TEST(a listed member does not start beside a cluster that is too old) {
  auto refusal = [&](const std::string& cluster) {
    return judge_first_start({status}, cluster, now.members[0]).refusal;
  };
  CAF_CHECK_EQUAL(refusal(now.cluster), "");
  status.mutable_upgrade()->set_level(0);
  CAF_CHECK(refusal(now.cluster).find("--migrate") != std::string::npos);
  CAF_CHECK_EQUAL(refusal("another"), "");
  // The founders of a new cluster have not decided on a version yet.
  status.mutable_upgrade()->clear_cluster_version();
  CAF_CHECK_EQUAL(refusal(now.cluster), "");
}

CAF_TEST(a node that owns its name replaces that member at any address) {
  seeker.who.host = "elsewhere.example";
  set_health(core::health::down);
  CAF_CHECK(asked().verb() == verb::JOIN);
  seeker.owns_name = true;
  CAF_CHECK(asked().verb() == verb::REPLACE);
}

CAF_TEST(a node that nobody knows joins or replaces whom it is told to) {
  seeker.who.name = "new";
  CAF_CHECK(asked().verb() == verb::JOIN);
  seeker.replaces = "n2";
  auto request = asked();
  CAF_CHECK(request.verb() == verb::REPLACE);
  CAF_CHECK_EQUAL(request.member(), "n2");
}

CAF_TEST(a node that was a member takes the place of its earlier life) {
  set_health(core::health::down);
  seeker.replaces = "n2";
  auto request = asked();
  CAF_CHECK(request.verb() == verb::REPLACE);
  CAF_CHECK_EQUAL(request.member(), core::to_string(now.members[0].id));
}

CAF_TEST(whoever knows its earlier life finds it at another address) {
  set_health(core::health::down);
  seeker.who.host = "elsewhere";
  CAF_CHECK(asked().verb() == verb::JOIN);
  seeker.earlier = now.members[0].id;
  auto request = asked();
  CAF_CHECK(request.verb() == verb::REPLACE);
  CAF_CHECK_EQUAL(request.member(), core::to_string(now.members[0].id));
}

CAF_TEST(a name that is known at another address is told with it) {
  status.mutable_members(0)->set_run(5);
  auto me = now.members[0];
  CAF_CHECK_EQUAL(met_elsewhere(status, now.cluster, me), "");
  me.host = "elsewhere";
  CAF_CHECK(!has_met(status, now.cluster, me));
  CAF_CHECK_EQUAL(met_elsewhere(status, now.cluster, me),
                  status.members(0).address());
  CAF_CHECK_EQUAL(met_elsewhere(status, "another", me), "");
}

CAF_TEST(an earlier life that may be alive is not driven out) {
  for (auto x : {core::health::up, core::health::suspect}) {
    set_health(x);
    place_answer why_not;
    CAF_CHECK(!place_request(seeker, status, why_not));
    CAF_CHECK(why_not.refused);
    CAF_CHECK(!why_not.final);
  }
}

CAF_TEST(an earlier life without slots is given up first) {
  set_health(core::health::down);
  status.mutable_members(0)->set_state(
    static_cast<uint32_t>(core::member_state::joining));
  auto request = asked();
  CAF_CHECK(request.verb() == verb::CANCEL);
  auto answer = read_place(seeker, request, {});
  CAF_CHECK(!answer.epoch);
  CAF_CHECK(!answer.refused);
}

CAF_TEST(of two earlier lives the one that was to take over is given up) {
  // Whichever is listed first.
  auto joining = static_cast<uint32_t>(core::member_state::joining);
  auto leaving = static_cast<uint32_t>(core::member_state::leaving);
  for (int heir : {0, 1}) {
    for (int i : {0, 1}) {
      auto& row = *status.mutable_members(i);
      row.set_name("n1");
      row.set_address(status.members(0).address());
      row.set_id("life " + std::to_string(i));
      row.set_health(static_cast<uint32_t>(core::health::down));
      row.set_state(i == heir ? joining : leaving);
    }
    auto request = asked();
    CAF_CHECK(request.verb() == verb::CANCEL);
    CAF_CHECK_EQUAL(request.member(), "life " + std::to_string(heir));
  }
}

CAF_TEST(who has its place already asks for it again) {
  status.mutable_members(0)->set_id(core::to_string(seeker.who.id));
  CAF_CHECK(asked().verb() == verb::JOIN);
}

CAF_TEST(another cluster is refused for good) {
  status.set_cluster("another");
  place_answer why_not;
  CAF_CHECK(!place_request(seeker, status, why_not));
  CAF_CHECK(why_not.final);
}

CAF_TEST(a place is an epoch that has the new member) {
  seeker.who.name = "new";
  seeker.who.port = 7001;
  auto request = asked();
  wire::MemberReply reply;
  reply.set_epoch(core::encode(now));
  CAF_CHECK(!read_place(seeker, request, reply).epoch);
  now.members.push_back(seeker.who);
  reply.set_epoch(core::encode(now));
  reply.set_seed_hash(9);
  auto answer = read_place(seeker, request, reply);
  CAF_REQUIRE(answer.epoch);
  CAF_CHECK_EQUAL(answer.seed_hash, 9u);
}

CAF_TEST(only a join is refused for good) {
  seeker.who.name = "new";
  wire::MemberReply reply;
  reply.set_code(static_cast<uint32_t>(errc::change_refused));
  CAF_CHECK(read_place(seeker, asked(), reply).final);
  seeker.replaces = "n2";
  CAF_CHECK(!read_place(seeker, asked(), reply).final);
  reply.set_code(static_cast<uint32_t>(errc::unavailable));
  CAF_CHECK(!read_place(seeker, asked(), reply).refused);
}

CAF_TEST(an id whose place was given up is spent) {
  set_health(core::health::down);
  wire::MemberReply reply;
  reply.set_code(static_cast<uint32_t>(errc::change_refused));
  CAF_CHECK(!read_place(seeker, asked(), reply).spent);
  reply.set_member_id(core::to_string(seeker.who.id));
  auto answer = read_place(seeker, asked(), reply);
  CAF_CHECK(answer.spent);
  CAF_CHECK(!answer.final);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace place_request_test
