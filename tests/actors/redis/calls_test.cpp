// Commands with one key, from the session to their request and back.

#define CAF_SUITE redis.calls

#include "covey/actors/ports/call_replies.hpp"
#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/redis/resp_writer.hpp"
#include "covey/tests/actors/redis/fake_host.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace calls_test {

using namespace covey;
using core::reply;
using lines = std::vector<std::string>;

/// Database 0 is linearizable, and its connections share requests.
struct shared_fixture : test::session_fixture {
  shared_fixture() {
    epoch.keyspaces[0].policy = core::conflict_policy::linearizable;
    epoch.keyspaces[0].instance = 1;
    host.set_epoch(epoch);
    host.calls().to_leaders.share();
  }

  /// Sends each text on a connection of its own, all in one turn.
  void send_each(const lines& texts) {
    for (const auto& text : texts)
      sessions.emplace_back(connect())->feed(text + "\r\n");
    host.calls().to_leaders.flush();
  }
  /// The keys of each request in flight.
  lines requests() {
    host.calls().to_leaders.flush();
    lines result;
    for (const auto& x : host.pending) {
      auto& keys = result.emplace_back();
      auto operation = core::decode_operation(x.op.payload()).value();
      for (const auto& call : std::get<core::command_list>(operation).commands)
        keys += call.at(1);
    }
    return result;
  }
  void respond(client_answer response) {
    auto next = std::move(host.pending.at(0));
    host.pending.pop_front();
    next.done(response);
  }
  void reply_with(const lines& texts) {
    auto all = reply::array();
    for (const auto& text : texts)
      all.items.push_back(reply::status(text));
    client_answer response;
    response.reply = core::encode(all);
    respond(std::move(response));
  }
  /// Of each connection, without line ends.
  lines outputs() const {
    lines result;
    for (const auto& x : sessions) {
      auto& text = result.emplace_back();
      for (auto c : x ? x->output() : "")
        if (c != '\r' && c != '\n')
          text += c;
    }
    return result;
  }

  core::epoch epoch = core::test::make_epoch();
  std::vector<std::shared_ptr<redis::redis_session>> sessions;
};

CAF_TEST_FIXTURE_SCOPE(shared_tests, shared_fixture)

CAF_TEST(connections share a request and get their own replies) {
  send_each({"GET a", "GET b\r\nGET c", "GET d"});
  CAF_CHECK_EQUAL(requests(), lines{"abcd"});
  sessions[0].reset();
  reply_with({"1", "2", "3", "4"});
  CAF_CHECK_EQUAL(outputs(), (lines{"", "+2+3", "+4"}));
  CAF_CHECK(requests().empty());
}

CAF_TEST(only GETs share with GETs and plain SETs with plain SETs) {
  send_each({"GET a", "SET b 1", "RPOP c", "SET d 1 NX", "GET e\r\nSET f 1",
             "GET g", "SET h 1"});
  CAF_CHECK_EQUAL(requests(), (lines{"c", "d", "ef", "ag", "bh"}));
  CAF_CHECK(host.pending.at(3).op.is<client_query>());
  CAF_CHECK(host.pending.at(4).op.is<client_execute>());
}

CAF_TEST(connections share nothing where a key can be locked or moved) {
  epoch.keyspaces[0].layout.may_split = true;
  host.set_epoch(epoch);
  send_each({"GET a", "GET b"});
  CAF_CHECK_EQUAL(requests(), (lines{"a", "b"}));
}

CAF_TEST(a shared request is limited in size) {
  std::string value(30'000, 'v');
  send_each({"SET a " + value, "SET b " + value, "SET c " + value});
  CAF_CHECK_EQUAL(requests(), (lines{"ab", "c"}));
}

CAF_TEST(calls that a leader has not reached go on alone and in order) {
  send_each({"GET a", "GET b\r\nGET c", "GET d"});
  sessions[0]->feed("GET x\r\n");
  sessions[1]->feed("GET y\r\n");
  reply_with({"1", "2"});
  CAF_CHECK_EQUAL(requests(), (lines{"cy", "d", "x"}));
  reply_with({"3", "4"});
  reply_with({"5"});
  reply_with({"6"});
  CAF_CHECK_EQUAL(outputs(), (lines{"+1+6", "+2+3+4", "+5"}));
}

CAF_TEST(the failure of a shared request reaches every connection) {
  send_each({"SET a 1", "SET b 1"});
  auto failure = error_response(errc::timed_out, {}, true);
  respond(failure);
  auto expected = "-" + redis::error_of(failure.failure()).text;
  CAF_CHECK_EQUAL(outputs(), (lines{expected, expected}));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(tests, test::session_fixture)

struct recorded_call : pending_call {
  void finish(reply&& x) override {
    replies.items.push_back(std::move(x));
  }

  reply replies = reply::array();
};

CAF_TEST(replies that are read in place equal the decoded ones) {
  std::mt19937_64 random{1};
  for (int i = 0; i < 3000; ++i) {
    std::string text(random() % 200, static_cast<char>(random()));
    std::vector<reply> choices{reply::bulk(text),
                               reply::status(text),
                               reply::integer(static_cast<int64_t>(random())),
                               reply{},
                               reply::null_array(),
                               reply::array({reply::ok()})};
    auto all = reply::array();
    for (auto n = 1 + random() % 3; n > 0; --n)
      all.items.push_back(choices[random() % choices.size()]);
    auto bytes = core::encode(all);
    auto is_damaged = random() % 4 == 0;
    if (is_damaged)
      bytes
        = random() % 2 == 0 ? bytes + "x" : bytes.substr(0, bytes.size() - 1);
    client_answer response;
    response.reply = bytes;
    size_t sent = 1 + random() % 3;
    recorded_call call;
    for (call_replies in{host, response, sent, true}; in.remaining() > 0;)
      in.finish_next(call);
    if (is_damaged || all.items.size() > sent)
      all.items.assign(sent, host.error_reply({errc::bad_message, false,
                                               malformed_reply_text}));
    CAF_REQUIRE(core::encode(call.replies) == core::encode(all));
  }
}

CAF_TEST(GET returns what SET has stored whatever it looks like) {
  auto hash = core::encode_items({{"f", "v"}}, core::value_kind::hash);
  auto escaped = core::pack_string(hash);
  std::mt19937_64 random{1};
  for (int i = 0; i < 500; ++i) {
    host.responds_plainly = random() % 2 == 0;
    auto value = lines{hash, escaped, "text", std::string(3000, '\0')}[i % 4];
    if (random() % 2 == 0)
      value.resize(random() % (value.size() + 2));
    std::string input;
    core::write_reply(
      reply::array({reply::bulk("SET"), reply::bulk("k"), reply::bulk(value)}),
      2, input);
    session->feed(input + "GET k\r\n");
    CAF_REQUIRE(host.pending.at(0).op.payload() == core::pack_string(value));
    host.respond_to_all();
    CAF_REQUIRE(session->output()
                == "+OK\r\n$" + std::to_string(value.size()) + "\r\n" + value
                     + "\r\n");
    session->sent(session->output().size());
  }
  CAF_CHECK_EQUAL(run("HSET h f v", "GET h").substr(0, 13), ":1 -WRONGTYPE");
}

CAF_TEST(the slow log has the arguments as the client has sent them) {
  auto& log = host.port->monitor.slow_commands;
  log.threshold_us = 0;
  auto logged = [&](const std::string& line) {
    send(line);
    replies();
    return core::slow_log::line_of(log.entries().front());
  };
  CAF_CHECK_EQUAL(logged("GET a"), (lines{"GET", "a"}));
  CAF_CHECK_EQUAL(logged("SET a 1"), (lines{"SET", "a", "1"}));
  CAF_CHECK_EQUAL(logged("INCR a"), (lines{"INCR", "a"}));
  CAF_CHECK_EQUAL(logged("MGET a b"), (lines{"MGET", "a", "b"}));
  auto large = logged("SET a " + std::string(3128, 'v'));
  CAF_CHECK_EQUAL(large.at(2), std::string(128, 'v') + "... (3000 more bytes)");
  CAF_CHECK_EQUAL(logged("GET b"), (lines{"GET", "b"}));
}

CAF_TEST(a call outlives its session for as long as it takes) {
  send("SET a 1");
  session = connect();
  host.port->slots.remove_abandoned(1'000'000'000);
  CAF_CHECK_EQUAL(run("GET a"), "$1 1");
  CAF_CHECK_EQUAL((host.counted[{client_verb::put, errc::none}]), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace calls_test
