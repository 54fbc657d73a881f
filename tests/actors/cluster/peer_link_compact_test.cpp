// The peer link's use of compact frames, and its direct intake of bursts.

#define CAF_SUITE actors.peer_link_compact

#include "covey/messages/compact_frames.hpp"
#include "covey/tests/actors/cluster/link_fixture.hpp"

#include <caf/io/network/test_multiplexer.hpp>

#include <stdexcept>

namespace peer_link_compact_test {

using namespace covey;
using kinds = std::vector<frame_kind>;

namespace {

struct fixture : test::link_fixture {
  void connect() {
    if (!aut)
      start(0);
    greet(hello(session + 1));
    CAF_REQUIRE(up() && remote.welcomes.back().reads_compact());
    remote.bursts.clear();
  }
  /// The kinds of the frames sent. Keeps the requests of the compact ones.
  kinds take_kinds() {
    kinds result;
    sent.clear();
    for (const auto& frame : take_frames()) {
      if (frame.kind != frame_kind::mark)
        result.push_back(frame.kind);
      core::shared_bytes bytes{frame.message};
      if (frame.kind == frame_kind::compact_requests)
        for (compact_request_reader in{bytes}; in.next();)
          in.read(bytes, sent.emplace_back());
    }
    return result;
  }
  static replica_answer record(uint64_t id, const std::string& bytes) {
    replica_answer result;
    result.id = id;
    result.kind = answer_kind::record;
    result.bytes = bytes;
    return result;
  }
  /// The requests get the IDs from 1 on.
  static std::string frame_of(const std::vector<replica_op>& ops) {
    std::string result;
    compact_writer out{result};
    uint64_t id = 0;
    for (const auto& op : ops)
      CAF_CHECK(out.append(op, ++id, op.deadline_us));
    out.finish();
    return result;
  }
  void respond(const std::vector<replica_answer>& answers) {
    std::string bytes;
    compact_writer out{bytes};
    for (const auto& x : answers)
      CAF_CHECK(out.append(x));
    out.finish();
    receive(bytes);
  }

  std::vector<replica_op> sent;
};

using echo_actor = caf::typed_actor<caf::reacts_to<std::string>>;

/// Notes its bursts and messages, and does what a burst says.
struct echo_state {
  bool receive(uint64_t session, uint64_t, const core::shared_bytes& bytes) {
    if (session != 1)
      return false;
    notes->push_back(bytes.str());
    if (bytes.view() == "send")
      self->send(self, "sent");
    else if (bytes.view() == "quit")
      self->quit(caf::exit_reason::user_shutdown);
    else if (bytes.view() == "throw")
      throw std::runtime_error{"planned"};
    return true;
  }

  echo_actor::pointer self = nullptr;
  std::vector<std::string>* notes = nullptr;
};

echo_actor::behavior_type echo(link_actor<echo_state, echo_actor>* self,
                               std::vector<std::string>* notes) {
  self->state = {self, notes};
  self->set_exception_handler([](std::exception_ptr&) {
    return caf::make_error(caf::sec::runtime_error);
  });
  return {[notes](const std::string& x) {
    notes->push_back(x);
  }};
}

struct loop_fixture : test::node_fixture {
  using texts = std::vector<std::string>;

  loop_fixture() {
    tested->attach_functor([this](const caf::error& reason) {
      exit_reason = reason;
    });
    loop.flush_runnables();
  }
  ~loop_fixture() override {
    caf::anon_send_exit(tested, caf::exit_reason::kill);
    loop.flush_runnables();
  }
  bool offer(std::string_view bytes, uint64_t session = 1) {
    return receiver().try_receive(loop, {0, 0, session, 0, bytes});
  }
  burst_receiver& receiver() {
    return dynamic_cast<burst_receiver&>(
      *caf::actor_cast<caf::abstract_actor*>(tested));
  }

  texts notes;
  caf::error exit_reason;
  caf::io::network::test_multiplexer loop{&sys};
  echo_actor tested = spawn_on(sys, &loop, echo, &notes);
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_compact_tests, fixture)

CAF_TEST(reads and writes share a frame and other requests keep their place) {
  connect();
  auto relayed = operation(replica_verb::write, "r", "record");
  relayed.as<replica_write>().relay_to = {{{1, 2}, 99}};
  uint64_t frames_before = node->worker.counters.frames_sent;
  ask({read(), operation(replica_verb::write, "w", "record"), relayed, read()});
  CAF_CHECK((take_kinds()
             == kinds{frame_kind::compact_requests, frame_kind::replica_request,
                      frame_kind::compact_requests}));
  CAF_REQUIRE_EQUAL(sent.size(), 3u);
  CAF_CHECK(sent[1].key == "w" && sent[1].payload() == "record");
  CAF_CHECK_EQUAL(sent[2].id, sent[0].id + 4);
  CAF_CHECK_EQUAL(node->worker.counters.frames_sent - frames_before, 4u);
}

CAF_TEST(each deadline is translated to the clock of the peer) {
  connect();
  wire::Pong pong;
  pong.set_echo_us(now_us);
  pong.set_clock_us(now_us + 5'000);
  receive(frame_kind::pong, pong);
  std::vector<replica_op> ops{read(), read()};
  ops[1].deadline_us = now_us + 1;
  ask(ops);
  take_kinds();
  CAF_REQUIRE_EQUAL(sent.size(), 2u);
  CAF_CHECK_EQUAL(sent[0].deadline_us, ops[0].deadline_us + 5'000);
  CAF_CHECK_EQUAL(sent[1].deadline_us, now_us + 5'001);
}

CAF_TEST(a full batch ends its frame) {
  config.burst_bytes = 1000;
  connect();
  ask(
    std::vector(5, operation(replica_verb::write, "k", std::string(600, 'r'))));
  CAF_CHECK_EQUAL(remote.bursts.size(), 3u);
  take_kinds();
  CAF_CHECK_EQUAL(sent.size(), 5u);
  tell(aut,
       replica_answers{1, std::vector(5, record(7, std::string(600, 'r')))});
  CAF_CHECK_EQUAL(remote.bursts.size(), 3u);
  CAF_CHECK_EQUAL(take_kinds().size(), 3u);
}

CAF_TEST(responses return credit and reach the senders of their requests) {
  config.max_requests = 2;
  connect();
  auto& other = play_asker();
  std::vector<replica_op> ops{read(), read()};
  ask({ops[0]});
  tell(aut, replica_ops{other.handle, {ops[1]}});
  ask({read()});
  CAF_CHECK(refused(errc::overloaded));
  asker.answers.clear();
  take_kinds();
  CAF_REQUIRE_EQUAL(sent.size(), 2u);
  respond({record(sent[1].id, "second"), record(sent[1].id, "repeated"),
           record(sent[0].id, "first"), record(sent[1].id + 1, "unknown")});
  CAF_REQUIRE(asker.answers.size() == 1 && other.answers.size() == 1);
  CAF_CHECK_EQUAL(asker.answers[0].id, ops[0].id);
  CAF_CHECK_EQUAL(asker.answers[0].bytes, "first");
  CAF_CHECK_EQUAL(other.answers[0].id, ops[1].id);
  CAF_CHECK_EQUAL(other.answers[0].bytes, "second");
  asker.answers.clear();
  ask({read(), read()});
  CAF_CHECK(asker.answers.empty());
  kill(remote.handle);
  CAF_REQUIRE_EQUAL(asker.answers.size(), 2u);
  CAF_CHECK(asker.answers[1].code == errc::connection_lost);
  CAF_CHECK_EQUAL(other.answers.size(), 1u);
}

CAF_TEST(a record that the node has no memory for is refused) {
  node->worker.answers = std::make_shared<core::answer_budget>(10);
  connect();
  ask({read(), read()});
  take_kinds();
  respond({record(sent.at(0).id, "record"), record(sent.at(1).id, "record")});
  CAF_REQUIRE_EQUAL(asker.answers.size(), 2u);
  CAF_CHECK_EQUAL(asker.answers[0].charge.bytes(), 6u);
  CAF_CHECK(asker.answers[1].code == errc::overloaded);
}

CAF_TEST(a request with an invalid slot is refused alone) {
  connect();
  std::vector<replica_op> ops{read(), read(), read()};
  ops[1].slot = core::slot_count;
  receive(frame_of(ops));
  CAF_REQUIRE_EQUAL(replica.ops.size(), 2u);
  CAF_CHECK_EQUAL(replica.ops[1].id, 3u);
  auto out = take<wire::ReplicaAnswer>(frame_kind::replica_answer);
  CAF_CHECK_EQUAL(out.id(), 2u);
  CAF_CHECK_EQUAL(static_cast<errc>(out.code()), errc::bad_message);
}

CAF_TEST(a malformed request drops the rest of its batch) {
  connect();
  auto bytes = frame_of({read(), read()});
  // The length of the last key.
  bytes[bytes.size() - 2] = 100;
  receive(bytes + frame_of({read()}));
  CAF_CHECK_EQUAL(replica.ops.size(), 1u);
  receive(frame_of({read()}));
  CAF_CHECK_EQUAL(replica.ops.size(), 2u);
  CAF_CHECK(up());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(link_actor_tests, loop_fixture)

CAF_TEST(a burst does not overtake a message) {
  CAF_CHECK(offer("send"));
  CAF_CHECK(!offer("early"));
  loop.flush_runnables();
  CAF_CHECK(offer("idle"));
  CAF_CHECK((notes == texts{"send", "sent", "idle"}));
}

CAF_TEST(a burst that is declined or on another loop is not handled) {
  caf::io::network::test_multiplexer other{&sys};
  CAF_CHECK(!receiver().try_receive(other, {0, 0, 1, 0, "elsewhere"}));
  CAF_CHECK(!offer("stray", 2));
  CAF_CHECK(offer("idle"));
  CAF_CHECK(notes == texts{"idle"});
}

CAF_TEST(an actor can quit in a burst) {
  CAF_CHECK(offer("quit"));
  CAF_CHECK_EQUAL(exit_reason, caf::exit_reason::user_shutdown);
  CAF_CHECK(!offer("late"));
}

CAF_TEST(an exception in a burst ends only the actor) {
  CAF_CHECK(offer("throw"));
  CAF_CHECK_EQUAL(exit_reason, caf::sec::runtime_error);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_compact_test
