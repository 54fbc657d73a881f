#define CAF_SUITE frontend.request_board

#include "covey/actors/ports/request_board.hpp"

#include <caf/test/unit_test.hpp>

namespace request_board_test {

using namespace covey;

struct fake_gate : request_gate {
  errc submit(const client_op& op, request_reservation& held,
              std::string&) override {
    if (refusal == errc::none) {
      held = {op.verb()};
      sent.push_back(op);
      ++reserved;
    }
    return refusal;
  }
  void send(const caf::actor&) override {}
  void finish(const request_reservation&, client_answer&, uint64_t) override {
    --reserved;
  }

  errc refusal = errc::none;
  std::vector<client_op> sent;
  int reserved = 0;
};

struct fixture {
  void add(size_t count) {
    for (size_t i = 0; i < count; ++i)
      board->add(
        client_op{},
        [this](client_answer& answer) {
          responses.push_back(std::move(answer));
        },
        0);
  }
  std::vector<client_op> take(uint64_t now_ms) {
    board->submit({10, 1 << 30}, now_ms * 1000);
    return std::exchange(gate->sent, {});
  }
  void respond(const client_op& op, errc code) {
    client_answer answer;
    answer.id = op.id;
    answer.code = code;
    board->answer(answer, 0);
  }

  std::shared_ptr<fake_gate> gate = std::make_shared<fake_gate>();
  request_traces traces;
  std::optional<request_board> board{std::in_place, gate, traces};
  std::vector<client_answer> responses;
};

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a late response does not complete the next user of its slot) {
  add(1);
  auto first = take(0).at(0);
  board->expire(1, 2);
  add(1);
  auto second = take(0).at(0);
  respond(first, errc::unavailable);
  CAF_CHECK_EQUAL(responses.size(), 1U);
  respond(second, errc::none);
  CAF_CHECK(responses.at(1).code == errc::none);
}

CAF_TEST(a request refused for overload is retried until its deadline) {
  add(1);
  respond(take(0).at(0), errc::overloaded);
  respond(take(1'000).at(0), errc::overloaded);
  CAF_CHECK(responses.empty());
  CAF_CHECK(take(11'000).empty());
  CAF_CHECK(responses.at(0).code == errc::overloaded);
  CAF_CHECK(!responses.at(0).maybe_written);
}

CAF_TEST(a request without a response has an unknown outcome) {
  add(1);
  take(0);
  board->expire(1, 2);
  CAF_CHECK(responses.at(0).maybe_written);
}

CAF_TEST(a request waits while the gate is full but not if it is invalid) {
  add(1);
  gate->refusal = errc::overloaded;
  take(0);
  CAF_CHECK(responses.empty() && board->has_retries());
  gate->refusal = errc::read_only;
  take(1'000);
  CAF_CHECK(responses.at(0).code == errc::read_only);
  CAF_CHECK_EQUAL(gate->reserved, 0);
}

CAF_TEST(every reservation is released once) {
  add(15);
  auto ops = take(0);
  CAF_CHECK_EQUAL(gate->reserved, 10);
  for (auto code : {errc::overloaded, errc::none}) {
    respond(ops.at(0), code);
    respond(ops.at(1), errc::none);
  }
  CAF_CHECK_EQUAL(gate->reserved, 8);
  board.reset();
  CAF_CHECK_EQUAL(gate->reserved, 0);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace request_board_test
