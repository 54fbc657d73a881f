// What clients ask to be changed of the members.

#define CAF_SUITE messages.member_changes

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/messages/member_changes.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/test.hpp"

namespace member_changes_test {

using namespace covey;
using verb = wire::MemberRequest;

namespace {

struct fixture {
  static wire::MemberRequest about(const std::string& member,
                                   wire::MemberRequest::Verb what) {
    wire::MemberRequest result;
    result.set_verb(what);
    result.set_member(member);
    result.set_weight(2);
    return result;
  }
  static wire::MemberRequest join() {
    wire::MemberRequest result;
    result.set_verb(verb::JOIN);
    result.set_epoch_format(core::newest_epoch_format);
    auto& who = *result.mutable_who();
    who.set_id_high(1);
    who.set_id_low(2);
    who.set_name("n5");
    who.set_host("n5.example");
    who.set_port(7000);
    who.set_weight(1);
    return result;
  }
  std::string why_not(const wire::MemberRequest& in) {
    std::string error;
    CAF_CHECK(change_of(in, now, error).has_value() == error.empty());
    return error;
  }
  template <class Change>
  Change made(const wire::MemberRequest& in) {
    std::string error;
    auto change = change_of(in, now, error);
    CAF_CHECK_EQUAL(error, "");
    CAF_REQUIRE(change && std::holds_alternative<Change>(*change));
    return std::get<Change>(*change);
  }

  core::epoch now = core::test::make_epoch();
  core::uuid n2 = now.members[1].id;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(member_changes_tests, fixture)

CAF_TEST(a member is called by its name or by its id) {
  auto id = core::to_string(n2);
  for (auto& text : {std::string{"n2"}, id, id.substr(0, 8)})
    CAF_CHECK(member_called(now, text) == core::member_index{1});
  for (auto& text : {std::string{}, std::string{"n9"}, id.substr(0, 7)})
    CAF_CHECK(!member_called(now, text));
  // Not clear whose.
  now.members[0].id.high = n2.high;
  CAF_CHECK(!member_called(now, id.substr(0, 8)));
  CAF_CHECK(member_called(now, id) == core::member_index{1});
  now.members[1].state = core::member_state::removed;
  CAF_CHECK(!member_called(now, id));
  CAF_CHECK(!member_called(now, "n2"));
}

CAF_TEST(each verb makes its change) {
  CAF_CHECK(made<core::leave_member>(about("n2", verb::LEAVE)).id == n2);
  CAF_CHECK(made<core::remove_member>(about("n2", verb::REMOVE)).id == n2);
  auto weight = made<core::set_weight>(about("n2", verb::WEIGHT));
  CAF_CHECK(weight.id == n2);
  CAF_CHECK_EQUAL(weight.weight, 2u);
  CAF_CHECK(made<core::cancel_change>(about("n2", verb::CANCEL)).id == n2);
  auto who = made<core::add_member>(join()).who;
  CAF_CHECK(who.id == (core::uuid{1, 2}));
  CAF_CHECK_EQUAL(who.name, "n5");
  CAF_CHECK_EQUAL(who.host, "n5.example");
  CAF_CHECK_EQUAL(who.port, 7000);
  auto in = join();
  in.set_verb(verb::REPLACE);
  in.set_member("n2");
  auto change = made<core::replace_member>(in);
  CAF_CHECK(change.old == n2);
  CAF_CHECK_EQUAL(change.who.name, "n5");
}

CAF_TEST(who is replaced names the change too) {
  core::replace_member change{n2, core::test::make_member("n5")};
  now = *core::make_next(now, change).next;
  CAF_CHECK(made<core::cancel_change>(about("n2", verb::CANCEL)).id
            == change.who.id);
}

CAF_TEST(wrong requests are refused with a reason) {
  for (auto what :
       {verb::LEAVE, verb::REMOVE, verb::REPLACE, verb::WEIGHT, verb::CANCEL})
    CAF_CHECK(!why_not(about("n9", what)).empty());
  CAF_CHECK(!why_not(about("n2", verb::NONE)).empty());
  auto strange = static_cast<wire::MemberRequest::Verb>(99);
  CAF_CHECK(!why_not(about("n2", strange)).empty());
  for (auto weight : {0u, 65u}) {
    auto in = about("n2", verb::WEIGHT);
    in.set_weight(weight);
    CAF_CHECK(!why_not(in).empty());
  }
  // What is no name does not come back in the answer.
  auto text = why_not(about("a\nb", verb::LEAVE));
  CAF_CHECK_EQUAL(text.find('\n'), std::string::npos);
}

CAF_TEST(every field of a new member is looked at) {
  using node = wire::MemberRequest::Node;
  CAF_CHECK_EQUAL(why_not(join()), "");
  for (void (*spoil)(node&) : {
         +[](node& x) {
           x.set_id_high(0), x.set_id_low(0);
         },
         +[](node& x) {
           x.clear_name();
         },
         +[](node& x) {
           x.set_name("a b");
         },
         +[](node& x) {
           x.clear_host();
         },
         +[](node& x) {
           x.set_host("a\nb");
         },
         +[](node& x) {
           x.set_host(std::string(256, 'a'));
         },
         +[](node& x) {
           x.set_port(0);
         },
         +[](node& x) {
           x.set_port(65536 + 7000);
         },
         +[](node& x) {
           x.set_rack("a b");
         },
         +[](node& x) {
           x.set_data_centre("a,b");
         },
         +[](node& x) {
           x.set_weight(0);
         },
         +[](node& x) {
           x.set_weight(65);
         },
       }) {
    auto in = join();
    spoil(*in.mutable_who());
    CAF_CHECK(!why_not(in).empty());
  }
}

CAF_TEST(a join is known again by its id until the member is removed) {
  CAF_CHECK(!is_repeated_join(join(), now));
  now = *core::make_next(now, made<core::add_member>(join())).next;
  CAF_CHECK(is_repeated_join(join(), now));
  CAF_CHECK(!is_repeated_join(about("n5", verb::LEAVE), now));
  now = *core::make_next(now, core::cancel_change{{1, 2}}).next;
  CAF_CHECK(!is_repeated_join(join(), now));
}

CAF_TEST(moves and changes have names) {
  now = *core::make_next(now, core::set_weight{n2, 3}).next;
  wire::StatusReply status;
  to_wire(now, status);
  CAF_REQUIRE_EQUAL(status.changes_size(), 1);
  CAF_CHECK_EQUAL(status.changes(0).member(), "n2");
  CAF_CHECK_EQUAL(status.changes(0).other(), "");
  CAF_CHECK_EQUAL(status.changes(0).weight(), 3u);
  core::move_sizes sizes{{{std::nullopt, 0}, {5, 0, 50}},
                         {{core::member_index{2}, 1}, {7, 0, 70}}};
  auto moves = to_wire(sizes, now);
  CAF_REQUIRE_EQUAL(moves.size(), 2);
  CAF_CHECK_EQUAL(moves[0].from(), "");
  CAF_CHECK_EQUAL(moves[0].to(), "n1");
  CAF_CHECK_EQUAL(moves[0].bytes(), 50u);
  CAF_CHECK_EQUAL(moves[1].from(), "n3");
  CAF_CHECK_EQUAL(moves[1].slots(), 7u);
}

CAF_TEST(another replication is told with the names of its keyspaces) {
  core::alter_keyspace altered;
  altered.name = now.keyspaces.front().name;
  altered.replication = core::parse_replication("1");
  altered.together = true;
  now = *core::make_next(now, altered).next;
  wire::StatusReply status;
  to_wire(now, status);
  CAF_REQUIRE_EQUAL(status.changes_size(), 1);
  CAF_CHECK_EQUAL(status.changes(0).replication(), "1");
  CAF_CHECK_EQUAL(status.changes(0).keyspaces(0), altered.name);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace member_changes_test
