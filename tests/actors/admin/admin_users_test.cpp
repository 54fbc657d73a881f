// Changes of users, sent through the gateway to the admin actor.

#define CAF_SUITE actors.admin_users

#include "covey/tests/actors/gateway/gateway_fixture.hpp"

namespace admin_users_test {

using namespace covey;

namespace {

struct fixture : test::gateway_fixture {
  void set_peers_to(uint32_t format) {
    for (auto& peer : node->cluster.peers)
      peer.epoch_format = format;
  }
  std::string refusal_of(const wire::UserRequest& in) {
    return answer_to<wire::UserReply>(in).text();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admin_users_tests, fixture)

CAF_TEST(access keys and grants on tables wait until all members read them) {
  keeper->outcome.code = errc::change_refused;
  keeper->outcome.text = "proposed";
  wire::UserRequest plain;
  plain.set_verb(wire::UserRequest::ALTER);
  plain.set_name("shop");
  plain.add_grants()->set_keyspace("dynamodb");
  auto with_table = plain;
  with_table.add_grants()->set_keyspace("dynamodb/Orders");
  auto with_key = plain;
  with_key.set_verb(wire::UserRequest::ADD_V2);
  with_key.mutable_new_key();
  for (const auto& in : {with_table, with_key}) {
    set_peers_to(core::dynamodb_epoch_format - 1);
    CAF_CHECK_EQUAL(refusal_of(plain), "proposed");
    CAF_CHECK(refusal_of(in).find("older version") != std::string::npos);
    set_peers_to(core::dynamodb_epoch_format);
    CAF_CHECK_EQUAL(refusal_of(in), "proposed");
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admin_users_test
