// The read-modify-write state machine, with the test playing three replicas.

#define CAF_SUITE core.update_core

#include "covey/core/leaderless/caspaxos/update_core.hpp"
#include "covey/core/redis/procedures.hpp"
#include "covey/tests/core/leaderless/records/record_writes.hpp"

#include <caf/test/unit_test.hpp>

namespace update_core_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

std::string bytes_of(const record& r) {
  std::string result;
  encode(r, result);
  return result;
}

std::string values_in(const std::string& bytes) {
  return values(decode_record(bytes).value());
}

update_command command_of(std::vector<std::vector<std::string>> steps,
                          std::optional<uint64_t> version = {}) {
  update_command result;
  result.body = std::make_shared<key_transaction>(
    key_transaction{std::move(steps), version, SIZE_MAX});
  result.deadline_us = 1'000;
  return result;
}

update_command increment() {
  return command_of({{"incr", "k"}});
}

struct executor {
  executor(uint64_t id, std::vector<update_command> commands) : protocol(id) {
    for (size_t i = 0; i < commands.size(); ++i) {
      commands[i].ticket = i;
      protocol.submit(commands[i]);
    }
  }
  /// Starts a round that reads these records. Returns its proposal, if any.
  std::string prepare(uint64_t date_us, const std::string& first,
                      const std::string& second) {
    auto need
      = requirement_of({consistency_level::quorum, 0}, {"", "", ""}, "");
    protocol.start({*need, 7, conflict_policy::siblings, date_us}, 0);
    protocol.promised(0, first, false, {}, 0);
    protocol.promised(1, second, false, {}, 0);
    update_context context;
    context.procedures = &redis_data_procedures();
    context.now_ms = context.expired_ms = date_us;
    while (protocol.current() == update_core::state::executing)
      protocol.execute(context, false);
    last = protocol.take_actions();
    return last.proposal ? *last.proposal : "";
  }
  void accept() {
    protocol.accepted(0);
    CAF_CHECK(protocol.take_actions().results.empty());
    protocol.accepted(1);
    last = protocol.take_actions();
  }
  void lose() {
    protocol.failed(1, update_core::failure::conflict, 0, 0);
    protocol.failed(2, update_core::failure::conflict, 0, 0);
  }
  reply reply_to(size_t i) const {
    return decode_reply(last.results.at(i).reply).value();
  }

  update_core protocol;
  update_core::actions last;
};

} // namespace

CAF_TEST(the highest possible ballot from a peer does not wrap around) {
  executor a{1, {increment()}};
  a.prepare(10, "", "");
  a.protocol.failed(1, update_core::failure::conflict, UINT64_MAX, 0);
  a.lose();
  a.prepare(10, "", "");
  CAF_CHECK_GREATER(a.protocol.ballot(), 10U);
}

CAF_TEST(waiting commands share a round) {
  executor a{1, {increment(), increment(), increment()}};
  CAF_CHECK_EQUAL(values_in(a.prepare(10, "", "")), "3");
  a.accept();
  for (int i = 0; i < 3; ++i)
    CAF_CHECK_EQUAL(a.reply_to(i).number, i + 1);
  CAF_CHECK(a.protocol.empty());
}

CAF_TEST(an adopted proposal keeps its replies and does not run again) {
  executor a{1, {increment()}};
  executor b{2, {increment()}};
  auto adopted = b.prepare(20, a.prepare(10, "", ""), "");
  a.lose();
  CAF_CHECK_EQUAL(values_in(a.prepare(30, adopted, adopted)), "2");
  a.accept();
  CAF_CHECK_EQUAL(a.reply_to(0).number, 1);
}

CAF_TEST(an overtaken proposal leaves no sibling and runs again) {
  executor a{1, {increment()}};
  executor b{2, {command_of({{"incrby", "k", "100"}})}};
  auto lost = a.prepare(10, "", "");
  a.lose();
  CAF_CHECK_EQUAL(values_in(a.prepare(30, lost, b.prepare(20, "", ""))), "101");
}

CAF_TEST(a proposal whose trace a plain write has erased is unknown) {
  executor a{1, {increment()}};
  a.prepare(10, "", "");
  a.lose();
  auto plain = bytes_of(after({}, stamped(put({sx, 1}, "7"), 20)));
  CAF_CHECK_EQUAL(a.prepare(30, plain, plain), "");
  CAF_CHECK(a.last.results.at(0).outcome == update_outcome::unknown);
}

CAF_TEST(a timeout is unknown only for commands that were proposed) {
  executor a{1, {increment()}};
  a.prepare(10, "", "");
  a.protocol.submit(increment());
  a.protocol.tick(1'000);
  auto what = a.protocol.take_actions();
  CAF_CHECK(what.results.at(0).outcome == update_outcome::unknown);
  CAF_CHECK(what.results.at(1).outcome == update_outcome::not_applied);
  CAF_CHECK_EQUAL(what.release, 0u);
}

CAF_TEST(a command that changes nothing writes only if the replicas differ) {
  auto held = executor{1, {increment()}}.prepare(10, "", "");
  executor a{2, {command_of({{"setnx", "k", "x"}})}};
  CAF_CHECK_EQUAL(a.prepare(20, held, held), "");
  CAF_CHECK_EQUAL(a.reply_to(0).number, 0);
  CAF_CHECK_EQUAL(a.last.release, 7u);
  executor b{2, {command_of({{"setnx", "k", "x"}})}};
  auto rewritten = b.prepare(20, held, "");
  CAF_CHECK_EQUAL(values_in(rewritten), "1");
  CAF_CHECK_EQUAL(key_version(*decode_record(rewritten), true),
                  key_version(*decode_record(held), true));
}

CAF_TEST(a version check notices a change that was reverted) {
  auto before = executor{1, {increment()}}.prepare(10, "", "");
  auto reverted
    = executor{1, {increment(), command_of({{"decr", "k"}})}}.prepare(
      20, before, before);
  auto watched
    = command_of({{"incr", "k"}}, key_version(*decode_record(before), true));
  CAF_CHECK_EQUAL(executor(2, {watched}).prepare(30, reverted, reverted), "");
  CAF_CHECK_EQUAL(
    values_in(executor(2, {watched, watched}).prepare(30, before, before)),
    "2");
}

CAF_TEST(siblings are replaced only for a client that cannot see them) {
  auto updated = executor{1, {increment()}}.prepare(10, "", "");
  auto plain = bytes_of(after({}, stamped(put({sx, 1}, "7"), 20)));
  executor native{2, {increment()}};
  auto kept = native.prepare(30, updated, plain);
  auto merged = merge(*decode_record(kept), *decode_record(updated),
                      conflict_policy::siblings);
  CAF_CHECK_EQUAL(merged.siblings.size(), 2u);
  native.accept();
  CAF_CHECK(native.last.results.at(0).outcome == update_outcome::has_siblings);
  auto redis = increment();
  redis.latest_only = true;
  CAF_CHECK_EQUAL(values_in(executor(2, {redis}).prepare(40, kept, kept)), "8");
}

CAF_TEST(an older sibling does not return when the latest expires) {
  auto expiring = stamped(put({sy, 1}, "50"), 20);
  expiring.fresh.expires_at_ms = 25;
  auto both
    = bytes_of(after(after({}, stamped(put({sx, 1}, "7"), 10)), expiring));
  auto redis = increment();
  redis.latest_only = true;
  CAF_CHECK_EQUAL(values_in(executor(1, {redis}).prepare(30, both, both)), "1");
}

CAF_TEST(a lineage admits what it has forgotten) {
  lineage history;
  for (uint64_t i = 1; i <= lineage::max_proposals + 1; ++i)
    history.add_change(i, i * 10);
  CAF_CHECK(!history.includes(1, 10));
  CAF_CHECK(history.includes(2, 20));
  CAF_CHECK_EQUAL(history.horizon, 10u);
}

} // namespace update_core_test
