// Changes of members that clients ask the gateway for.

#define CAF_SUITE actors.admin_members

#include "covey/actors/admin/keyspace_changes.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace admin_members_test {

using namespace covey;
using verb = wire::MemberRequest;

namespace {

struct fixture : test::gateway_fixture {
  wire::MemberReply ask(const wire::MemberRequest& in) {
    return answer_to<wire::MemberReply>(in);
  }
  wire::StatusReply status() {
    return answer_to<wire::StatusReply>(wire::StatusRequest{});
  }
  static wire::MemberRequest about(const std::string& member,
                                   wire::MemberRequest::Verb what) {
    wire::MemberRequest in;
    in.set_id(7);
    in.set_verb(what);
    in.set_member(member);
    in.set_weight(2);
    return in;
  }
  static wire::MemberRequest join() {
    wire::MemberRequest in;
    in.set_id(7);
    in.set_verb(verb::JOIN);
    auto& who = *in.mutable_who();
    who.set_id_high(fresh().id.high);
    who.set_id_low(fresh().id.low);
    who.set_name("n4");
    who.set_host("n4.example");
    who.set_port(7001);
    who.set_weight(1);
    return in;
  }
  static core::member fresh() {
    return make_member("n4");
  }
  /// What the keeper says when it has made `change`.
  void decide(const core::epoch_change& change) {
    auto made = core::make_next(view->epoch(), change);
    CAF_REQUIRE_EQUAL(made.error, "");
    auto& out = keeper->outcome;
    out = {};
    out.id = made.next->id;
    out.plan = "a plan";
    out.made = std::make_shared<const core::epoch>(std::move(*made.next));
    out.before = view->epoch_handle();
  }
  void refuse() {
    keeper->outcome = {};
    keeper->outcome.code = errc::change_refused;
    keeper->outcome.text = "it does not apply";
    keeper->outcome.before = view->epoch_handle();
  }
  /// The admin actor goes by what the keeper has made.
  void adopt() {
    view
      = std::make_shared<const core::cluster_view>(*view, keeper->outcome.made);
    tell(admin, view_atom::value, view);
  }
  void believe(core::member_index m, core::health state) {
    auto seen = std::make_shared<core::liveness_view>();
    seen->members.resize(view->members());
    seen->members[m].state = state;
    seen->epoch = view->id().number;
    tell(admin, liveness_atom::value, liveness_ptr{seen});
  }
  static errc code_of(const wire::MemberReply& x) {
    return static_cast<errc>(x.code());
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admin_members_tests, fixture)

CAF_TEST(a new member gets the epoch that has it) {
  decide(core::add_member{fresh()});
  auto out = ask(join());
  CAF_REQUIRE(code_of(out) == errc::none);
  CAF_CHECK_EQUAL(out.id(), 7u);
  CAF_CHECK_EQUAL(out.plan(), "a plan");
  CAF_CHECK_EQUAL(out.epoch_number(), view->id().number + 1);
  CAF_CHECK_EQUAL(out.epoch(), core::encode(*keeper->outcome.made));
  CAF_CHECK_EQUAL(out.seed_hash(), node->seed_hash);
  CAF_CHECK_EQUAL(out.member_id(), core::to_string(fresh().id));
  CAF_REQUIRE_EQUAL(keeper->proposals.size(), 1u);
  const auto& change = keeper->proposals[0].change;
  CAF_REQUIRE(std::holds_alternative<core::add_member>(change));
  CAF_CHECK(std::get<core::add_member>(change).who.id == fresh().id);
}

CAF_TEST(a join is answered again when its first answer was lost) {
  decide(core::add_member{fresh()});
  auto first = ask(join());
  // This admin actor has not heard of it yet; its keeper has.
  auto made = keeper->outcome.made;
  refuse();
  keeper->outcome.before = made;
  auto second = ask(join());
  CAF_CHECK(code_of(second) == errc::none);
  CAF_CHECK_EQUAL(second.text(), "");
  CAF_CHECK_EQUAL(second.epoch(), first.epoch());
  CAF_CHECK_EQUAL(second.epoch_number(), first.epoch_number());
  // Now it has: nobody is asked.
  decide(core::add_member{fresh()});
  adopt();
  auto asked = keeper->proposals.size();
  auto third = ask(join());
  CAF_CHECK(code_of(third) == errc::none);
  CAF_CHECK_EQUAL(third.epoch(), first.epoch());
  CAF_CHECK_EQUAL(keeper->proposals.size(), asked);
}

CAF_TEST(who was removed does not join again) {
  decide(core::add_member{fresh()});
  adopt();
  decide(core::cancel_change{fresh().id});
  adopt();
  refuse();
  auto out = ask(join());
  CAF_CHECK(code_of(out) == errc::change_refused);
  CAF_CHECK_EQUAL(out.text(), "it does not apply");
  CAF_CHECK_EQUAL(out.epoch(), "");
  // Its id is spent.
  CAF_CHECK_EQUAL(out.member_id(), core::to_string(fresh().id));
}

CAF_TEST(a dry run tells what would move and gives nobody an epoch) {
  node->counts_data = true;
  for (const auto& ks : view->keyspaces())
    if (ks.name != "lww")
      node->cluster.meters.of(ks.id).total.lock()->data.bytes = 100ULL * 16384;
  decide(core::add_member{fresh()});
  auto in = join();
  in.set_dry_run(true);
  auto out = ask(in);
  CAF_CHECK(code_of(out) == errc::none);
  CAF_CHECK(keeper->proposals[0].dry_run);
  CAF_CHECK_EQUAL(out.epoch(), "");
  CAF_REQUIRE_EQUAL(out.moves_size(), 3);
  uint64_t slots = 0;
  for (const auto& move : out.moves()) {
    CAF_CHECK_EQUAL(move.to(), "n4");
    CAF_CHECK_EQUAL(move.bytes(), move.slots() * 100U);
    slots += move.slots();
  }
  CAF_CHECK(slots > 16384u);
}

CAF_TEST(a member goes only as its state allows) {
  // Down: it hands over nothing, and may be given up.
  believe(1, core::health::down);
  CAF_CHECK(code_of(ask(about("n2", verb::LEAVE))) == errc::change_refused);
  CAF_CHECK(keeper->proposals.empty());
  decide(core::add_member{fresh()});
  CAF_CHECK(code_of(ask(about("n2", verb::REMOVE))) == errc::none);
  CAF_CHECK_EQUAL(keeper->proposals.size(), 1u);
  believe(1, core::health::up);
  auto out = ask(about("n2", verb::REMOVE));
  CAF_CHECK(code_of(out) == errc::change_refused);
  CAF_CHECK(out.text().find("decommission") != std::string::npos);
  CAF_CHECK_EQUAL(keeper->proposals.size(), 1u);
  CAF_CHECK(code_of(ask(about("n2", verb::LEAVE))) == errc::none);
  CAF_CHECK_EQUAL(keeper->proposals.size(), 2u);
}

CAF_TEST(by force those who are left go on and are told what is lost) {
  auto in = about("n3", verb::FORCE);
  in.add_others("n2");
  CAF_CHECK(code_of(ask(in)) == errc::change_refused);
  auto seen = std::make_shared<core::liveness_view>();
  seen->members.resize(3);
  // There is nobody else who could call them down.
  seen->members[1].state = seen->members[2].state = core::health::suspect;
  tell(admin, liveness_atom::value, liveness_ptr{seen});
  CAF_CHECK(keeper->proposals.empty());
  const auto& n1 = view->at(0).id;
  decide(core::force_generation{{n1}});
  auto out = ask(in);
  CAF_REQUIRE(code_of(out) == errc::none);
  const auto& change
    = std::get<core::force_generation>(keeper->proposals.at(0).change);
  CAF_CHECK(change.survivors == std::vector<core::uuid>{n1});
  CAF_REQUIRE_EQUAL(out.survivors_size(), 1);
  CAF_CHECK_EQUAL(out.survivors(0), "n1");
  // Of three replicas one is left everywhere, of two at most one.
  CAF_REQUIRE_EQUAL(out.losses_size(), 4);
  CAF_CHECK_EQUAL(out.losses(0).left(), 1u);
  CAF_CHECK_EQUAL(out.losses(0).slots(), 16384u);
  CAF_CHECK_EQUAL(out.losses(2).keyspace(), "pair");
  CAF_CHECK_EQUAL(out.losses(2).left(), 0u);
  uint32_t slots = 0;
  for (int i = 0; i < out.losses(2).firsts_size(); ++i)
    slots += out.losses(2).lasts(i) - out.losses(2).firsts(i) + 1;
  CAF_CHECK_EQUAL(slots, out.losses(2).slots());
}

CAF_TEST(only slots that nobody can give are done without) {
  auto in = about({}, verb::ACCEPT_LOSS);
  CAF_CHECK(code_of(ask(in)) == errc::change_refused);
  auto who = fresh();
  decide(core::replace_member{view->at(2).id, who});
  adopt();
  // The others have what n3 had.
  CAF_CHECK(code_of(ask(in)) == errc::change_refused);
  CAF_CHECK(keeper->proposals.empty());
  believe(1, core::health::down);
  // One of them may still.
  auto out = ask(in);
  CAF_CHECK(out.text().find("n2") != std::string::npos);
  in.set_member("n2");
  decide(core::accept_loss{{view->at(1).id, view->at(2).id}});
  out = ask(in);
  CAF_CHECK(code_of(out) == errc::none);
  CAF_CHECK_EQUAL(out.survivors_size(), 0);
  CAF_CHECK(out.losses_size() > 0);
  CAF_REQUIRE_EQUAL(keeper->proposals.size(), 1u);
  CAF_CHECK_EQUAL(
    std::get<core::accept_loss>(keeper->proposals[0].change).members.size(),
    2u);
}

CAF_TEST(a new member is given the place of one that all have forgotten) {
  auto gone = view->at(1).id;
  view = next_view([](core::epoch& e) {
    e.members[1].state = core::member_state::removed;
    e.members.push_back(make_member("n0"));
  });
  tell(admin, view_atom::value, view);
  auto settle = [this](uint64_t number) {
    auto seen = std::make_shared<core::liveness_view>();
    seen->members.resize(view->members());
    seen->epoch = view->id().number;
    for (auto& m : seen->members)
      m.moving.settled = number;
    tell(admin, liveness_atom::value, liveness_ptr{seen});
  };
  auto place = [this] {
    decide(core::add_member{fresh()});
    ask(join());
    return std::get<core::add_member>(keeper->proposals.back().change).place;
  };
  auto left = [this] {
    auto told = status();
    for (const auto& x : told.statistics())
      if (x.name() == "members.places_left")
        return x.value();
    return uint64_t{0};
  };
  settle(2);
  // A small cluster goes on as it always did.
  CAF_CHECK(!place());
  node->members_before_reuse = 3;
  CAF_REQUIRE(place());
  CAF_CHECK(place()->gone == gone);
  CAF_CHECK(place()->in == view->id());
  CAF_CHECK_EQUAL(left(), 1021u);
  settle(1);
  CAF_CHECK(!place());
  CAF_CHECK_EQUAL(left(), 1020u);
  // One of the last places is for when waiting does not help.
  view = next_view([](core::epoch& e) {
    while (e.members.size() < 800) {
      auto name = "x" + std::to_string(e.members.size());
      e.members.push_back(make_member(name));
      e.members.back().state = core::member_state::removed;
    }
  });
  tell(admin, view_atom::value, view);
  settle(1);
  auto asked = keeper->proposals.size();
  CAF_CHECK(code_of(ask(join())) == errc::unavailable);
  CAF_CHECK_EQUAL(keeper->proposals.size(), asked);
  believe(0, core::health::down);
  CAF_CHECK(!place());
  CAF_CHECK_EQUAL(keeper->proposals.size(), asked + 1);
}

CAF_TEST(who comes without its data again and again has to wait) {
  for (uint64_t i = 1; i <= 3; ++i) {
    auto who = make_member("n4");
    who.id = {5, i};
    decide(core::add_member{who});
    adopt();
    decide(core::cancel_change{who.id});
    adopt();
  }
  decide(core::add_member{fresh()});
  auto out = ask(join());
  CAF_CHECK(code_of(out) == errc::unavailable);
  CAF_CHECK(out.text().find("volume") != std::string::npos);
  CAF_CHECK(keeper->proposals.empty());
  auto dry = join();
  dry.set_dry_run(true);
  CAF_CHECK(code_of(ask(dry)) == errc::none);
  pass_ms(10'000);
  CAF_CHECK(code_of(ask(join())) == errc::none);
}

CAF_TEST(wrong and late requests do not reach the keeper) {
  CAF_CHECK(code_of(ask(about("n9", verb::WEIGHT))) == errc::change_refused);
  auto in = about("n2", verb::WEIGHT);
  in.set_deadline_us(now_us - 1);
  CAF_CHECK(code_of(ask(in)) == errc::deadline_expired);
  CAF_CHECK(keeper->proposals.empty());
}

CAF_TEST(the status tells of changes and how far they are) {
  decide(core::add_member{fresh()});
  adopt();
  node->statistics.peers[3].slots_to_copy = 100;
  node->statistics.peers[3].slots_copied = 40;
  node->statistics.peers[3].bytes_copied = 5000;
  node->statistics.peers[3].copy_mb_per_s = 20;
  node->statistics.moves.stuck = 3;
  auto out = status();
  CAF_REQUIRE_EQUAL(out.changes_size(), 1);
  CAF_CHECK_EQUAL(out.changes(0).member(), "n4");
  CAF_REQUIRE_EQUAL(out.members_size(), 4);
  const auto& m = out.members(3);
  CAF_CHECK_EQUAL(m.state(), uint32_t(core::member_state::joining));
  CAF_CHECK_EQUAL(m.slots_to_copy(), 100u);
  CAF_CHECK_EQUAL(m.slots_copied(), 40u);
  CAF_CHECK_EQUAL(m.bytes_copied(), 5000u);
  CAF_CHECK_EQUAL(m.copy_mb_per_s(), 20u);
  uint64_t stuck = 0;
  for (const auto& x : out.statistics())
    if (x.name() == "moves.stuck")
      stuck = x.value();
  CAF_CHECK_EQUAL(stuck, 3u);
}

CAF_TEST(the rate of copying is set for this node and told by its answer) {
  auto set = [&](uint32_t rate) {
    wire::MoveRateRequest in;
    in.set_mb_per_s(rate);
    return answer_to<wire::MoveRateReply>(in);
  };
  auto out = set(20);
  CAF_CHECK_EQUAL(out.code(), 0u);
  CAF_CHECK_EQUAL(out.node(), "n1");
  CAF_CHECK_EQUAL(node->cluster.moves.set_mb_per_s.load(), 20u);
  CAF_CHECK_EQUAL(set(4097).code(), uint32_t(errc::bad_message));
  CAF_CHECK_EQUAL(node->cluster.moves.set_mb_per_s.load(), 20u);
  set(0);
  CAF_CHECK_EQUAL(node->cluster.moves.set_mb_per_s.load(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admin_members_test
