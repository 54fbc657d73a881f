// Keyspace changes, sent through the gateway to the admin actor.

#define CAF_SUITE actors.admin_keyspaces

#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace admin_keyspaces_test {

using namespace covey;

namespace {

struct fixture : test::gateway_fixture {
  wire::KeyspaceReply ask(const wire::KeyspaceRequest& in) {
    return answer_to<wire::KeyspaceReply>(in);
  }
  static wire::KeyspaceRequest request() {
    wire::KeyspaceRequest in;
    in.set_id(7);
    in.set_name("photos");
    in.set_replication("3");
    return in;
  }
  static errc code_of(const wire::KeyspaceReply& x) {
    return static_cast<errc>(x.code());
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admin_keyspaces_tests, fixture)

CAF_TEST(a change of a keyspace goes to the keeper and its outcome back) {
  keeper->outcome.id = {1, 2};
  keeper->outcome.plan = "a plan";
  auto in = request();
  in.set_dry_run(true);
  in.set_deadline_us(now_us + 1000);
  auto out = ask(in);
  CAF_CHECK(code_of(out) == errc::none);
  CAF_CHECK_EQUAL(out.id(), 7u);
  CAF_CHECK_EQUAL(out.epoch_number(), 2u);
  CAF_CHECK_EQUAL(out.plan(), "a plan");
  CAF_REQUIRE_EQUAL(keeper->proposals.size(), 1u);
  const auto& what = keeper->proposals[0];
  CAF_CHECK(what.dry_run);
  CAF_CHECK_EQUAL(what.deadline_us, now_us + 1000);
  CAF_CHECK(std::holds_alternative<core::add_keyspace>(what.change));
  keeper->outcome.code = errc::change_refused;
  keeper->outcome.text = "exists already";
  out = ask(request());
  CAF_CHECK(code_of(out) == errc::change_refused);
  CAF_CHECK_EQUAL(out.text(), "exists already");
  // Without a deadline: the default.
  CAF_CHECK_EQUAL(keeper->proposals[1].deadline_us,
                  now_us + config.default_timeout_us);
}

CAF_TEST(changes that are wrong or late do not reach the keeper) {
  auto in = request();
  in.clear_replication();
  CAF_CHECK(code_of(ask(in)) == errc::change_refused);
  in = request();
  in.set_deadline_us(now_us - 1);
  CAF_CHECK(code_of(ask(in)) == errc::deadline_expired);
  CAF_CHECK(keeper->proposals.empty());
}

CAF_TEST(a keyspace is emptied at a time that no clock has reached) {
  auto in = request();
  in.set_name("default");
  in.set_alter(true);
  in.set_empty(true);
  auto beliefs = std::make_shared<core::liveness_view>();
  beliefs->members.resize(node->newest_view()->members());
  keeper->outcome.id = {1, 2};
  tell(admin, liveness_atom::value, liveness_ptr{beliefs});
  auto before_us = node->date_us();
  auto reply = self->request(aut, caf::infinite, in);
  sched.run();
  CAF_REQUIRE_EQUAL(keeper->proposals.size(), 1u);
  auto what = std::get<core::empty_keyspace>(keeper->proposals[0].change);
  CAF_CHECK(what.emptied_us > before_us);
  // Not before all give later stamps.
  tell(admin, tick_atom::value);
  CAF_CHECK(self->mailbox().empty());
  for (auto& m : beliefs->members)
    m.moving.adopted = 2;
  tell(admin, liveness_atom::value, liveness_ptr{beliefs});
  tell(admin, view_atom::value, next_view([&](core::epoch&) {}));
  tell(admin, tick_atom::value);
  auto answered = false;
  reply.receive(
    [&](const wire::KeyspaceReply&) {
      answered = true;
    },
    [&](const caf::error& err) {
      CAF_FAIL(sys.render(err));
    });
  CAF_CHECK(answered);
}

CAF_TEST(with a member down the reply waits until the cutoff has passed) {
  auto in = request();
  in.set_name("default");
  in.set_alter(true);
  in.set_empty(true);
  auto beliefs = std::make_shared<core::liveness_view>();
  beliefs->members.resize(node->newest_view()->members());
  for (auto& m : beliefs->members)
    m.moving.adopted = 2;
  beliefs->members.back().state = core::health::down;
  tell(admin, liveness_atom::value, liveness_ptr{beliefs});
  auto next = next_view([this](core::epoch& x) {
    for (auto& ks : x.keyspaces)
      ks.emptied_us = node->date_us() + 200'000;
  });
  keeper->outcome.id = {1, 2};
  keeper->outcome.made = std::make_shared<core::epoch>(next->epoch());
  self->request(aut, caf::infinite, in);
  sched.run();
  tell(admin, view_atom::value, next);
  // The member's clock may be behind.
  now_us += 300'000;
  tell(admin, tick_atom::value);
  CAF_CHECK(self->mailbox().empty());
  now_us += 200'000;
  tell(admin, tick_atom::value);
  CAF_CHECK(!self->mailbox().empty());
}

CAF_TEST(a change that produces no epoch does not reach the keeper) {
  auto in = request();
  in.set_alter(true);
  in.set_max_rate(1);
  CAF_CHECK(ask(in).text()
            == "there is no keyspace named photos; add it first");
  CAF_CHECK(keeper->proposals.empty());
}

CAF_TEST(a change waits for the view of an epoch that is already stored) {
  auto next = next_view([](core::epoch& x) {
    x.keyspaces.push_back(make_keyspace("z", 3));
  });
  core::epoch_history stored;
  stored.add(next->epoch());
  node->cluster.replace_history(stored);
  wire::KeyspaceRequest in;
  in.set_name("z");
  in.set_alter(true);
  in.set_read_level(1);
  self->request(aut, caf::infinite, in);
  sched.run();
  CAF_CHECK(self->mailbox().empty());
  tell(admin, view_atom::value, next);
  tell(admin, tick_atom::value);
  CAF_CHECK_EQUAL(keeper->proposals.size(), 1u);
}

CAF_TEST(a draining node proposes no changes) {
  tell(aut, drain_atom::value);
  CAF_CHECK(code_of(ask(request())) == errc::shutting_down);
  CAF_CHECK(keeper->proposals.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admin_keyspaces_test
