// Paxos: the acceptor's and the proposer's rules.

#define CAF_SUITE core.paxos

#include "covey/tests/core/cluster/changes/paxos_nodes.hpp"

#include <caf/test/unit_test.hpp>

namespace paxos_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

paxos_message prepare(uint64_t round, uint64_t who) {
  return {paxos_verb::prepare, next, {round, node(who), 1}, {}, {}};
}

paxos_message accept(uint64_t round, uint64_t who, const char* value) {
  return {paxos_verb::accept, next, {round, node(who), 1}, {}, value};
}

paxos_message promised(const ballot& b, const ballot& before = {},
                       const char* value = "") {
  return {paxos_verb::promised, next, b, before, value};
}

uint64_t round_of(proposer& x) {
  auto out = x.take();
  return out ? out->number.round : 0;
}

} // namespace

// -- the acceptor

CAF_TEST(an acceptor promises the highest ballot only and says what it took) {
  acceptor x{next, {}};
  auto a = x.receive(prepare(2, 0));
  CAF_REQUIRE(a.has_value());
  CAF_CHECK(a->message.verb == paxos_verb::promised);
  CAF_CHECK(a->save);
  CAF_CHECK(!a->message.other);
  a = x.receive(prepare(1, 4));
  CAF_REQUIRE(a.has_value());
  CAF_CHECK(a->message.verb == paxos_verb::refused);
  CAF_CHECK(!a->save);
  CAF_CHECK_EQUAL(a->message.other.round, 2u);
  a = x.receive(accept(1, 4, "late"));
  CAF_CHECK(a->message.verb == paxos_verb::refused);
  a = x.receive(accept(2, 0, "first"));
  CAF_CHECK(a->message.verb == paxos_verb::accepted);
  CAF_CHECK(a->save);
  a = x.receive(prepare(2, 1));
  CAF_CHECK(a->message.verb == paxos_verb::promised);
  CAF_CHECK_EQUAL(a->message.value, "first");
  CAF_CHECK_EQUAL(a->message.other.round, 2u);
}

CAF_TEST(whatever binds an acceptor is saved before it is said) {
  acceptor x{next, {}};
  CAF_CHECK(x.receive(prepare(1, 0))->save);
  // The first may be on its way to the disk only.
  CAF_CHECK(x.receive(prepare(1, 0))->save);
  CAF_CHECK(x.receive(accept(1, 0, "v"))->save);
  CAF_CHECK(x.receive(accept(1, 0, "v"))->save);
  // An accept whose prepare was lost is a promise as well.
  CAF_CHECK(x.receive(accept(3, 0, "w"))->save);
  auto refused = x.receive(prepare(2, 0));
  CAF_CHECK(refused->message.verb == paxos_verb::refused);
  CAF_CHECK(!refused->save);
}

CAF_TEST(an acceptor answers nothing but proposals for its own epoch) {
  acceptor x{next, {}};
  for (auto id : {epoch_id{1, 1}, epoch_id{1, 3}, epoch_id{2, 2}}) {
    auto in = prepare(1, 0);
    in.instance = id;
    CAF_CHECK(!x.receive(in));
  }
  CAF_CHECK(!x.receive(promised({1, node(0), 1})));
  CAF_CHECK(!x.receive(prepare(0, 0)));
  CAF_CHECK(!x.receive(accept(1, 0, "")));
  CAF_CHECK(!x.state().promised);
}

CAF_TEST(
  an acceptor goes on with what the disk has unless the epoch is decided) {
  acceptor x{next, {}};
  x.receive(accept(4, 2, "v"));
  auto stored = decode_acceptor_state(encode(x.state())).value();
  acceptor again{next, stored};
  CAF_CHECK(again.receive(prepare(3, 0))->message.verb == paxos_verb::refused);
  auto a = again.receive(prepare(5, 0));
  CAF_CHECK_EQUAL(a->message.value, "v");
  acceptor later{{1, 3}, stored};
  CAF_CHECK(!later.state().promised);
  CAF_CHECK(later.state().instance == (epoch_id{1, 3}));
}

CAF_TEST(damaged states are refused) {
  acceptor x{next, {}};
  x.receive(accept(4, 2, "v"));
  auto bytes = encode(x.state());
  for (size_t n = 0; n < bytes.size(); ++n)
    CAF_CHECK(!decode_acceptor_state(bytes.substr(0, n)));
  CAF_CHECK(!decode_acceptor_state(bytes + '\0'));
  auto other = bytes;
  other[0] = 2;
  CAF_CHECK(!decode_acceptor_state(other));
  auto state = x.state();
  state.value.clear();
  CAF_CHECK(!decode_acceptor_state(encode(state)));
  state = x.state();
  state.promised.round = 3;
  CAF_CHECK(!decode_acceptor_state(encode(state)));
}

// -- the proposer

CAF_TEST(the highest possible round from a peer does not wrap around) {
  proposer x{{}, next, nodes(3), node(0), 1};
  x.propose("mine", 0);
  for (uint64_t now_ms : {10'000, 20'000}) {
    auto b = x.take().value().number;
    x.receive(node(1),
              {paxos_verb::refused, next, b, {UINT64_MAX, node(1), 1}, {}},
              now_ms - 5'000);
    x.tick(now_ms);
    CAF_CHECK_GREATER(round_of(x), b.round);
    x.tick(now_ms + 1'000);
    x.tick(now_ms + 4'000);
  }
}

CAF_TEST(a proposer sends the highest value that was accepted before its own) {
  proposer x{{}, next, nodes(5), node(0), 1};
  x.propose("mine", 0);
  auto out = x.take();
  CAF_REQUIRE(out.has_value());
  auto b = out->number;
  x.receive(node(1), promised(b, {3, node(1), 1}, "older"), 1);
  x.receive(node(2), promised(b, {4, node(1), 1}, "newer"), 1);
  CAF_CHECK(!x.take());
  // Twice from one voter is once.
  x.receive(node(2), promised(b, {4, node(1), 1}, "newer"), 1);
  CAF_CHECK(!x.take());
  x.receive(node(9), promised(b), 1);
  CAF_CHECK(!x.take());
  x.receive(node(3), promised(b), 1);
  out = x.take();
  CAF_REQUIRE(out.has_value());
  CAF_CHECK(out->verb == paxos_verb::accept);
  CAF_CHECK_EQUAL(out->value, "newer");
  for (uint64_t i = 0; i < 3; ++i) {
    CAF_CHECK(!x.decided());
    x.receive(node(i), {paxos_verb::accepted, next, b, {}, {}}, 2);
  }
  CAF_CHECK(x.decided() == "newer");
}

CAF_TEST(a proposer without a value completes what is open or stops) {
  proposer x{{}, next, nodes(3), node(0), 1};
  x.propose({}, 0);
  auto b = x.take().value().number;
  x.receive(node(1), promised(b), 0);
  x.receive(node(2), promised(b), 0);
  CAF_CHECK(x.idle());
  CAF_CHECK(!x.take());
  x.propose({}, 5);
  auto c = x.take().value().number;
  CAF_CHECK(b < c);
  x.receive(node(1), promised(c), 5);
  x.receive(node(2), promised(c, {1, node(2), 8}, "open"), 5);
  auto out = x.take();
  CAF_REQUIRE(out.has_value());
  CAF_CHECK_EQUAL(out->value, "open");
}

CAF_TEST(a proposer that is refused or not answered tries a higher ballot) {
  proposer x{{100, 50, 400}, next, nodes(3), node(0), 1};
  x.propose("mine", 0);
  auto b = x.take().value().number;
  x.receive(node(1), {paxos_verb::refused, next, b, {7, node(2), 1}, {}}, 10);
  CAF_CHECK(!x.take());
  x.tick(10 + 50);
  auto c = x.take().value().number;
  CAF_CHECK_EQUAL(c.round, 8u);
  // Answers to the round before count no more.
  x.receive(node(1), promised(b), 61);
  x.receive(node(2), promised(b), 61);
  CAF_CHECK(!x.take());
  x.tick(60 + 99);
  CAF_CHECK(!x.take());
  x.tick(60 + 100);
  x.tick(60 + 100 + 100);
  CAF_CHECK_EQUAL(round_of(x), 9u);
}

} // namespace paxos_test
