// Users, their rights, and the limits on logins.

#define CAF_SUITE core.access

#include "covey/core/cluster/access/login_desk.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <utility>

namespace access_test {

using namespace covey::core;
using verb = access_change::verb;
using transport = transport_identity::kind;

password_hash hash_with(char salt) {
  return {password_hash::usual_iterations,
          std::string(password_hash::salt_bytes, salt),
          std::string(password_hash::key_bytes, 'k')};
}

access_change change_of(verb what, std::string name = {}) {
  access_change result;
  result.what = what;
  result.name = std::move(name);
  return result;
}

access_key key_with(char letter) {
  return {std::string(access_key::id_bytes, letter),
          std::string(access_key::secret_bytes, 's')};
}

access_change key_for(std::string name, char letter) {
  auto result = change_of(verb::alter, std::move(name));
  result.new_key = key_with(letter);
  return result;
}

credentials certificate_of(std::string name) {
  return {{transport::client_certificate, std::move(name)}, {}};
}

credentials login_of(std::string name, char salt) {
  return {{transport::anonymous, {}}, {std::move(name), hash_with(salt).salt}};
}

struct fixture {
  /// "ops" administers by certificate, and "shop" writes carts by password.
  fixture() {
    now.id = {1, 1};
    now.cluster = "test";
    now.members.push_back({{1, 1}, "n1", "localhost", 1, "r1", "dc1"});
    now.keyspaces.emplace_back().name = "carts";
    now.keyspaces.back().replication.total = 1;
    without_users = now;
    auto ops = change_of(verb::add, "ops");
    ops.by_certificate = true;
    ops.role = cluster_role::admin;
    auto shop = change_of(verb::add, "shop");
    shop.password = hash_with('a');
    shop.grants = {{"carts", keyspace_right::write}};
    for (const auto& x : {shop, ops, change_of(verb::enable)})
      CAF_REQUIRE_EQUAL(decide(x), "");
  }

  std::string decide(const access_change& x) {
    auto result = make_next(now, x);
    if (result.next)
      before = std::exchange(now, *result.next);
    return result.error;
  }

  bool refuses(const access_change& x, const char* words) {
    return decide(x).find(words) != std::string::npos;
  }

  bool last_change_closes(const credentials& who) const {
    return permissions{now.access, who}.revokes({before.access, who});
  }

  /// The outcome of a login whose password has the salt, or none if it is 0.
  login_outcome log_in(const std::string& password, char salt,
                       const std::string& address = "10.0.0.1",
                       const std::string& name = "shop") {
    auto decision
      = desk.begin({name, address, name + password}, now.access, now_ms);
    if (decision.result)
      return decision.result->outcome;
    ++hashes;
    return desk
      .finish(name + password, salt != 0 ? hash_with(salt).salt : "",
              now.access)
      .outcome;
  }

  epoch without_users;
  epoch before;
  epoch now;
  login_desk desk;
  uint64_t now_ms = 1'000'000;
  int hashes = 0;
};

CAF_TEST_FIXTURE_SCOPE(access_tests, fixture)

CAF_TEST(an epoch keeps its users) {
  CAF_CHECK_EQUAL(encode(without_users).substr(0, 1), "\x01");
  for (auto scaler : {uuid{}, uuid{1, 1}}) {
    now.scales.who = scaler;
    auto bytes = encode(now);
    auto copy = decode_epoch(bytes);
    CAF_REQUIRE(copy.has_value());
    CAF_CHECK_EQUAL(epoch_hash(*copy), epoch_hash(now));
    CAF_CHECK(copy->access.find("shop")->has_password(hash_with('a').salt));
    for (size_t size = 0; size < bytes.size(); ++size)
      CAF_CHECK(!decode_epoch(bytes.substr(0, size)));
    copy->access.enforced = false;
    CAF_CHECK_NOT_EQUAL(epoch_hash(*copy), epoch_hash(now));
  }
}

CAF_TEST(a change that would leave the policy unusable is refused) {
  auto refusal = [this](const access_change& x, const char* words) {
    CAF_CHECK_NOT_EQUAL(decide(x).find(words), std::string::npos);
  };
  refusal(change_of(verb::remove, "ops"), "needs a user with the role admin");
  refusal(change_of(verb::add, "ops"), "already exists");
  refusal(change_of(verb::alter, "nobody"), "there is no user nobody");
  refusal(change_of(verb::add, "two words"), "invalid");
  refusal(change_of(verb::add, "new"), "needs a password or a certificate");
  auto x = change_of(verb::alter, "shop");
  x.grants = {{"prices", keyspace_right::none}};
  refusal(x, "no grant");
  x.grants = {{"prices", keyspace_right{4}}};
  refusal(x, "unknown right");
  x.grants.clear();
  x.password = hash_with('b');
  x.password->iterations = password_hash::max_iterations + 1;
  refusal(x, "malformed password hash");
}

CAF_TEST(an epoch keeps access keys and grants on tables) {
  auto original = encode(now);
  auto grant = change_of(verb::alter, "shop");
  auto revoke = grant;
  auto drop = grant;
  grant.grants = {{"carts/Orders", keyspace_right::read}};
  revoke.grants = {{"carts/Orders", keyspace_right::none}};
  drop.dropped_keys = {key_with('A').id};
  for (const auto& [add, undo] :
       {std::pair{grant, revoke}, std::pair{key_for("shop", 'A'), drop}}) {
    auto id = now.id;
    CAF_REQUIRE_EQUAL(decide(add), "");
    auto bytes = encode(now);
    auto copy = decode_epoch(bytes);
    CAF_CHECK(copy && epoch_hash(*copy) == epoch_hash(now));
    for (size_t size = 0; size < bytes.size(); ++size)
      CAF_CHECK(!decode_epoch(bytes.substr(0, size)));
    CAF_REQUIRE_EQUAL(decide(undo), "");
    now.id = id;
    now.access.retired = {};
    CAF_CHECK(encode(now) == original);
  }
}

CAF_TEST(a user has up to two access keys that outlast other changes) {
  CAF_REQUIRE_EQUAL(decide(key_for("shop", 'A')), "");
  auto logged = difference(before.access, now.access);
  CAF_CHECK_NOT_EQUAL(logged.find(key_with('A').id), std::string::npos);
  CAF_CHECK_EQUAL(logged.find(key_with('A').secret), std::string::npos);
  CAF_CHECK(refuses(key_for("ops", 'A'), "already exists"));
  CAF_CHECK(refuses(key_for("ops", '/'), "malformed access key"));
  CAF_REQUIRE_EQUAL(decide(key_for("shop", 'B')), "");
  auto x = key_for("shop", 'C');
  CAF_CHECK(refuses(x, "already has two access keys"));
  x.dropped_keys = {key_with('A').id};
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(refuses(x, "no access key with that ID"));
  CAF_CHECK(!last_change_closes(login_of("shop", 'a')));
  x = change_of(verb::alter, "shop");
  x.password = hash_with('b');
  x.kept_passwords = 0;
  x.grants = {{"carts", keyspace_right::none}};
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(now.access.owner_of(key_with('A').id) == nullptr);
  for (auto letter : {'B', 'C'})
    CAF_CHECK(now.access.owner_of(key_with(letter).id)
              == now.access.find("shop"));
}

CAF_TEST(a user with only an access key cannot log in or be the last admin) {
  auto x = key_for("app", 'A');
  x.what = verb::add;
  x.role = cluster_role::admin;
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(!permissions(now.access, certificate_of("app")).is_known());
  CAF_CHECK(log_in(key_with('A').secret, 'a', "10.0.0.1", "app")
            == login_outcome::wrong);
  CAF_CHECK(refuses(change_of(verb::remove, "ops"), "the role admin"));
  x = change_of(verb::alter, "app");
  x.dropped_keys = {key_with('A').id};
  CAF_CHECK(refuses(x, "or an access key"));
}

CAF_TEST(a grant on tables gives nothing on their keyspace) {
  auto x = change_of(verb::alter, "shop");
  x.grants = {{"db/Orders", keyspace_right::write},
              {"db/Ord*", keyspace_right::read},
              {"all/*", keyspace_right::admin},
              {"carts/Old", keyspace_right::read}};
  CAF_REQUIRE_EQUAL(decide(x), "");
  const auto& shop = *now.access.find("shop");
  CAF_CHECK(shop.right_on("db", "Orders") == keyspace_right::write);
  CAF_CHECK(shop.right_on("db", "Orders2") == keyspace_right::read);
  CAF_CHECK(shop.right_on("db", "Ord") == keyspace_right::read);
  CAF_CHECK(shop.right_on("db", "orders") == keyspace_right::none);
  CAF_CHECK(shop.right_on("d", "Orders") == keyspace_right::none);
  CAF_CHECK(shop.right_on("all", "Any") == keyspace_right::admin);
  CAF_CHECK(shop.right_on("carts", "Old") == keyspace_right::write);
  permissions may{now.access, login_of("shop", 'a')};
  for (const auto* keyspace : {"db", "all", "db/Orders", "all/*"})
    CAF_CHECK(!may.has(keyspace_right::read, keyspace));
  for (const auto* name :
       {"db/", "/Orders", "*/Orders", "db/ab", "db/a*b", "db/a/b", "db/**"}) {
    x.grants = {{name, keyspace_right::read}};
    CAF_CHECK(refuses(x, "KEYSPACE/TABLE"));
  }
}

CAF_TEST(a right includes the lower ones and only its keyspace) {
  permissions shop{now.access, login_of("shop", 'a')};
  CAF_CHECK(shop.has(keyspace_right::read, "carts"));
  CAF_CHECK(shop.has(keyspace_right::write, "carts"));
  CAF_CHECK(!shop.has(keyspace_right::admin, "carts"));
  CAF_CHECK(!shop.has(keyspace_right::read, "cart"));
  CAF_CHECK(!shop.has(cluster_role::monitor));
  permissions ops{now.access, certificate_of("ops")};
  CAF_CHECK(ops.has(keyspace_right::admin, "any"));
  CAF_CHECK(ops.has(cluster_role::monitor));
}

CAF_TEST(credentials count only in the form that the user has) {
  for (const auto& who : {certificate_of("shop"), login_of("ops", 'a'),
                          login_of("shop", 'b'), credentials{}})
    CAF_CHECK(!permissions(now.access, who).is_known());
  credentials node{{transport::node_certificate, "n1"}, {}};
  CAF_CHECK(permissions(now.access, node).is_unrestricted());
}

CAF_TEST(without enforcement only a client without a certificate is limited) {
  CAF_REQUIRE_EQUAL(decide(change_of(verb::disable)), "");
  CAF_CHECK(permissions(now.access, {}).is_unrestricted());
  CAF_CHECK(permissions(now.access, certificate_of("any")).is_unrestricted());
  CAF_CHECK(!permissions(now.access, login_of("", 'a')).is_known());
  CAF_CHECK(
    !permissions(now.access, login_of("shop", 'a')).has(cluster_role::monitor));
}

CAF_TEST(a connection is closed when it loses anything and only then) {
  CAF_CHECK(last_change_closes(certificate_of("stranger")));
  CAF_CHECK(!last_change_closes(certificate_of("ops")));
  auto x = change_of(verb::alter, "shop");
  x.password = hash_with('b');
  x.grants = {{"*", keyspace_right::read}};
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(!last_change_closes(login_of("shop", 'a')));
  x = change_of(verb::alter, "shop");
  x.kept_passwords = 1;
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(last_change_closes(login_of("shop", 'a')));
  CAF_CHECK(!last_change_closes(login_of("shop", 'b')));
  x.grants = {{"*", keyspace_right::none}};
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(last_change_closes(login_of("shop", 'b')));
  CAF_CHECK(!last_change_closes(certificate_of("ops")));
}

CAF_TEST(a correct password is hashed once until it is dropped) {
  for (int i = 0; i < 100; ++i)
    CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
  CAF_CHECK_EQUAL(hashes, 1);
  auto x = change_of(verb::alter, "shop");
  x.password = hash_with('b');
  x.kept_passwords = 0;
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(log_in("right", 'a') == login_outcome::wrong);
}

CAF_TEST(after ten failures even the correct password must wait) {
  CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
  for (int i = 0; i < 10; ++i)
    CAF_CHECK(log_in(std::to_string(i), 0) == login_outcome::wrong);
  CAF_CHECK(log_in("right", 'a') == login_outcome::rate_limited);
  CAF_CHECK(log_in("right", 'a', "10.0.0.2") == login_outcome::accepted);
  now_ms += 5'000;
  CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
}

CAF_TEST(clients that repeat old passwords lock out nobody) {
  for (int i = 0; i < 1000; ++i, now_ms += 200) {
    for (const auto* name : {"shop", "a", "b", "c", "d"})
      CAF_CHECK(log_in("old", 0, "10.0.0.1", name) == login_outcome::wrong);
    desk.expire(now.access, now_ms);
  }
  CAF_CHECK_EQUAL(hashes, 5);
  CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
  // Another address cannot tell that the password was tried.
  log_in("old", 0, "10.0.0.2");
  CAF_CHECK_EQUAL(hashes, 7);
}

CAF_TEST(a password that was wrong works as soon as the user has it) {
  CAF_CHECK(log_in("early", 0) == login_outcome::wrong);
  auto x = change_of(verb::alter, "shop");
  x.password = hash_with('b');
  CAF_REQUIRE_EQUAL(decide(x), "");
  CAF_CHECK(log_in("early", 'b') == login_outcome::accepted);
}

CAF_TEST(a repeated guess is charged once and refunded once) {
  login_limiter limiter{2, 1'000};
  for (int i = 0; i < 5; ++i)
    limiter.charge_once("key", "old", now_ms);
  CAF_CHECK(limiter.allows("key", now_ms));
  limiter.charge_once("key", "right", now_ms);
  CAF_CHECK(!limiter.allows("key", now_ms));
  for (int i = 0; i < 5; ++i)
    limiter.refund_once("key", "right");
  CAF_CHECK(limiter.allows("key", now_ms));
  limiter.charge_once("key", "other", now_ms);
  CAF_CHECK(!limiter.allows("key", now_ms));
}

CAF_TEST(one address cannot keep the hasher busy with ever new names) {
  CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
  for (int i = 0; i < 1000; ++i)
    log_in("guess", 0, "10.0.0.1", "user" + std::to_string(i));
  CAF_CHECK_EQUAL(hashes, 1 + 30);
  CAF_CHECK(log_in("right", 'a') == login_outcome::accepted);
}

CAF_TEST(equal attempts share a hash and the queue is bounded) {
  auto begin = [this](size_t i) {
    auto text = std::to_string(i);
    return desk.begin({"nobody", text, text}, now.access, now_ms);
  };
  for (size_t i = 0; i < login_desk::max_pending; ++i)
    CAF_CHECK_EQUAL(begin(i).to_check.size(), 1U);
  CAF_CHECK(!begin(0).result && begin(0).to_check.empty());
  CAF_CHECK(begin(999).result->outcome == login_outcome::busy);
}

CAF_TEST(keys beyond the table of the limiter share one limit) {
  login_limiter limiter{2, 1'000};
  for (size_t i = 0; i < login_limiter::max_keys + 2; ++i)
    limiter.charge(std::to_string(i), now_ms);
  CAF_CHECK(limiter.allows("0", now_ms));
  CAF_CHECK(!limiter.allows("new", now_ms));
  limiter.expire(now_ms + 1'000);
  CAF_CHECK(limiter.allows("new", now_ms + 1'000));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace access_test
