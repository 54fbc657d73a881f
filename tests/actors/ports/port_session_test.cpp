#define CAF_SUITE frontend.port_session

#include "covey/actors/ports/port_session.hpp"

#include <caf/test/unit_test.hpp>

namespace port_session_test {

using namespace covey;

namespace {

/// A protocol whose commands are single characters, which the test answers.
class letter_session final : public port_session {
public:
  explicit letter_session(services worker)
    : port_session(std::move(worker), std::make_shared<connection_flags>()) {}

  void answer(uint64_t number) {
    complete(number, [&](std::string& out) {
      out += started.at(number);
    });
  }

  bool is_logged_in() const override {
    return true;
  }

  std::string started;
  size_t argument_bytes = 1;
  uint64_t reply_limit = 16 << 20;

private:
  bool start_next(core::byte_queue& input, reply_queue& replies) override {
    if (input.size() == 0 || !replies.has_room(reply_limit))
      return false;
    replies.open(argument_bytes);
    started += input.view().front();
    input.consume(1);
    return true;
  }
  input_state state_of_input() const override {
    return input_state::awaits_input;
  }
  size_t protocol_bytes() const override {
    return 0;
  }
};

struct fixture {
  core::client_memory memory{std::make_shared<core::node_budget>(64 << 20, 1),
                             16 << 20};
  core::time_slicer slicer{[] {
                             return uint64_t{0};
                           },
                           [] {}};
  std::shared_ptr<letter_session> session = std::make_shared<letter_session>(
    port_session::services{memory, slicer, {}, [] {}});
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(port_session_tests, fixture)

CAF_TEST(replies leave in the order of their commands) {
  session->feed("abc");
  session->answer(2);
  session->answer(1);
  CAF_CHECK(session->output().empty());
  session->answer(0);
  CAF_CHECK_EQUAL(std::string{session->output()}, "abc");
  CAF_CHECK(!session->is_idle());
  session->sent(3);
  CAF_CHECK(session->is_idle());
  CAF_CHECK_EQUAL(memory.held(), 0u);
}

CAF_TEST(input that cannot start yet outlives the buffer that it came in) {
  std::string sent;
  for (int i = 0; i < 500; ++i)
    sent += static_cast<char>('a' + i % 26);
  auto buffer = sent;
  session->feed(buffer);
  buffer.assign(buffer.size(), '?');
  CAF_CHECK_LESS(session->started.size(), sent.size());
  for (uint64_t i = 0; i < session->started.size(); ++i)
    session->answer(i);
  CAF_CHECK_EQUAL(std::string{session->output()}, sent);
}

CAF_TEST(a closing session starts nothing and ends after its last reply) {
  session->feed("a");
  session->drain();
  session->feed("b");
  session->answer(0);
  CAF_CHECK(!session->ends());
  session->sent(1);
  CAF_CHECK(session->ends());
  CAF_CHECK_EQUAL(session->started, "a");
}

CAF_TEST(commands behind unread replies run once their client has left) {
  session->reply_limit = 1;
  session->feed("ab");
  session->answer(0);
  CAF_CHECK_EQUAL(session->started, "a");
  session->client_left();
  CAF_REQUIRE_EQUAL(session->started, "ab");
  session->answer(1);
  CAF_CHECK(session->is_idle());
  CAF_CHECK_EQUAL(memory.held(), 0u);
}

CAF_TEST(a killed session counts only its large commands until they end) {
  constexpr size_t large = 1 << 20;
  session->argument_bytes = large;
  session->feed("ab");
  session->answer(1);
  CAF_CHECK_EQUAL(memory.held(), large + 1);
  session->kill();
  CAF_CHECK(session->replies().has_large_commands());
  CAF_CHECK_EQUAL(memory.held(), large);
  session->answer(0);
  CAF_CHECK(!session->replies().has_large_commands());
  CAF_CHECK_EQUAL(memory.held(), 0u);
}

CAF_TEST(the arguments of running commands count toward the reply limit) {
  session->argument_bytes = session->reply_limit = 8 << 20;
  session->feed("ab");
  CAF_CHECK_EQUAL(session->started, "a");
  session->answer(0);
  CAF_CHECK_EQUAL(session->started, "ab");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace port_session_test
