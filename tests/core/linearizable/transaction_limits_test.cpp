// Transactions that reach a limit in keyspaces without a leader.

#define CAF_SUITE core.transaction_limits

#include "covey/core/leaderless/caspaxos/update_batch.hpp"
#include "covey/core/redis/procedures.hpp"
#include "covey/tests/core/leaderless/mergeable/mergeable_replica.hpp"

#include <caf/test/unit_test.hpp>

namespace transaction_limits_test {

using namespace covey::core;

namespace {

/// Runs SET k old, then `body`, then GET k, in one round. Returns the reply of
/// `body` and the value.
std::pair<reply, std::string> run_between(key_transaction body) {
  update_context context;
  context.procedures = &redis_data_procedures();
  update_batch batch{{}, context};
  auto submit = [&batch](key_transaction steps, update_kind kind) {
    update_command command;
    command.kind = kind;
    command.body = std::make_shared<key_transaction>(std::move(steps));
    while (!batch.step(command, false)) {
    }
    return decode_reply(batch.results().back().reply).value();
  };
  submit({{{"set", "k", "old"}}, {}}, update_kind::single);
  auto result = submit(std::move(body), update_kind::transaction);
  return {result, submit({{{"get", "k"}}, {}}, update_kind::single).text};
}

struct mergeable_key {
  merge_refusal run_batch(const std::vector<std::string>& commands) {
    std::vector<std::vector<std::string>> lines;
    lines.reserve(commands.size());
    for (const auto& x : commands)
      lines.push_back(covey::test::mergeable_replica::line(x));
    return replica.write(merge_form::batch, encode_batch(lines)).refusal;
  }

  covey::test::mergeable_world world;
  covey::test::mergeable_replica replica{world, 1};
};

} // namespace

CAF_TEST(a limit undoes a whole transaction but one command of a pipeline) {
  std::string small(100, 'v');
  std::string large(600'000, 'v');
  key_transaction drain{{{"set", "k", small}, {"getdel", "k"}}, {}, 100};
  key_transaction grow{{{"del", "k"}, {"hset", "k", "a", large, "b", large}},
                       {}};
  for (const auto& body : {drain, grow}) {
    auto [result, value] = run_between(body);
    CAF_CHECK(result.is_error());
    CAF_CHECK_EQUAL(value, "old");
  }
  drain.is_pipeline = true;
  auto [result, value] = run_between(drain);
  CAF_CHECK(result.items.at(1).is_error());
  CAF_CHECK_EQUAL(value, small);
}

CAF_TEST_FIXTURE_SCOPE(mergeable_tests, mergeable_key)

CAF_TEST(a size limit undoes a mergeable transaction but not a pipeline) {
  world.settings.limits.elements = 2;
  replica.run("sadd old");
  CAF_CHECK(run_batch({"exists", "del", "sadd a b c"})
            == merge_refusal::over_limit);
  CAF_CHECK_EQUAL(replica.show(), "old");
  CAF_CHECK(run_batch({"sadd a b c", "sadd new"}) == merge_refusal::none);
  CAF_CHECK_EQUAL(replica.show(), "new old");
}

CAF_TEST(a mergeable transaction that reads too much deletes nothing) {
  replica.run("set " + std::string(1 << 20, 'v'));
  // GET reaches the limit on replies, and STRLEN that on reads.
  for (const auto* read : {"get", "strlen"}) {
    std::vector<std::string> commands(40, read);
    commands.front() = "exists";
    commands.back() = "del";
    CAF_CHECK(run_batch(commands) == merge_refusal::over_limit);
    CAF_REQUIRE(replica.state().value.has_value());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace transaction_limits_test
