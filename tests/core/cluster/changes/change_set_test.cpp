// Several changes in one epoch, and what they put at risk.

#define CAF_SUITE core.change_set

#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/changes/data_risks.hpp"
#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

namespace change_set_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

epoch finished_epoch() {
  auto x = make_epoch();
  x.version = newest_epoch_format;
  return x;
}

alter_keyspace with_ttl(uint64_t seconds) {
  alter_keyspace result;
  result.name = "carts";
  result.default_ttl_s = seconds;
  return result;
}

access_change with_password(access_change::verb what, int number) {
  access_change result;
  result.what = what;
  result.name = "jobs";
  result.by_certificate = true;
  auto salt = std::to_string(number);
  salt.resize(password_hash::salt_bytes, ' ');
  result.password = password_hash{password_hash::usual_iterations, salt,
                                  std::string(password_hash::key_bytes, 'k')};
  result.kept_passwords = 0;
  return result;
}

} // namespace

CAF_TEST(all parts are in one epoch or in none) {
  auto x = finished_epoch();
  change_set set{{add_keyspace{make_keyspace("photos", 2)}, with_ttl(60),
                  change_settings{{{"log.level", "debug"}}}}};
  auto y = after(x, set);
  CAF_CHECK_EQUAL(y.id.number, x.id.number + 1);
  CAF_CHECK(y.find_keyspace("photos") != nullptr);
  CAF_CHECK_EQUAL(y.find_keyspace("carts")->default_ttl_s, 60U);
  CAF_CHECK_EQUAL(y.settings.at("log.level"), "debug");
  set.parts.emplace_back(add_keyspace{make_keyspace("large", 5)});
  CAF_CHECK(contains(why(x, set), "exceeds the 4 members"));
}

CAF_TEST(only a change of the described state refuses a plan) {
  auto x = finished_epoch();
  change_set set{{with_ttl(60)}, description_hash(x)};
  CAF_CHECK_EQUAL(why(after(x, set_weight{x.members[0].id, 2}), set), "");
  for (const epoch_change& other :
       {epoch_change{with_ttl(5)},
        epoch_change{with_password(access_change::verb::add, 0)},
        epoch_change{change_settings{{{"log.level", "warn"}}}}})
    CAF_CHECK(contains(why(after(x, other), set), "changed meanwhile"));
}

CAF_TEST(old passwords are forgotten but revoked certificates are not ) {
  auto add = with_password(access_change::verb::add, 0);
  add.revoked_certificates = {{"jobs", "00:0a:1b"}};
  auto x = after(finished_epoch(), add);
  x = after(x, change_settings{{{"log.level", "warn"}}});
  for (int i = 1; i < 50; ++i)
    x = after(x, with_password(access_change::verb::alter, i));
  auto passwords = retired_of(x.access, "jobs", retired_secret::kind::password);
  CAF_REQUIRE_EQUAL(passwords.size(), max_retired_per_user);
  CAF_CHECK_EQUAL(passwords.back().hash.salt.substr(0, 3), "48 ");
  CAF_CHECK(is_revoked(x.access, "jobs", "A1B"));
  CAF_CHECK(!is_revoked(x.access, "other", "A1B"));
  auto bytes = encode(x);
  auto decoded = decode_epoch(bytes);
  CAF_REQUIRE(decoded);
  CAF_CHECK_EQUAL(epoch_hash(*decoded), epoch_hash(x));
  CAF_CHECK(decoded->settings == x.settings);
  for (size_t size = 0; size < bytes.size(); ++size)
    CAF_CHECK(!decode_epoch(bytes.substr(0, size)));
}

CAF_TEST(a time to live is a risk only if it gets shorter) {
  auto x = after(finished_epoch(), with_ttl(60));
  CAF_CHECK(data_risks(x, after(x, with_ttl(90)), {}).empty());
  CAF_CHECK(data_risks(x, after(x, with_ttl(0)), {}).empty());
  auto shorter = after(x, with_ttl(30));
  auto risks = data_risks(x, shorter, {});
  CAF_REQUIRE_EQUAL(risks.size(), 1U);
  CAF_CHECK_EQUAL(risks[0].keyspace, "carts");
  auto changes = changed_values(x, shorter);
  CAF_CHECK_EQUAL(changes.at(0), "keyspace carts: ttl-s 60 -> 30");
}

CAF_TEST(only a new password of a user with retired ones is doubtful) {
  using verb = access_change::verb;
  auto first = after(finished_epoch(), with_password(verb::add, 1));
  auto second = after(first, with_password(verb::alter, 2));
  CAF_CHECK_EQUAL(user_with_doubtful_secret(first.access, second.access), "");
  CAF_CHECK_EQUAL(user_with_doubtful_secret(second.access, second.access), "");
  CAF_CHECK_EQUAL(user_with_doubtful_secret(second.access, first.access),
                  "jobs");
}

} // namespace change_set_test
