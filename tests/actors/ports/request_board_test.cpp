#define CAF_SUITE frontend.request_board

#include "covey/actors/ports/request_board.hpp"

#include <caf/test/unit_test.hpp>

namespace request_board_test {

using namespace covey;

struct fixture {
  void add(size_t count) {
    for (size_t i = 0; i < count; ++i)
      board.add(
        client_op{},
        [this](client_answer& answer) {
          responses.push_back(std::move(answer));
        },
        0);
  }
  std::vector<client_op> take(uint64_t now_ms) {
    return board.take_ops({10, 1 << 30}, now_ms);
  }
  void respond(const client_op& op, errc code) {
    client_answer answer;
    answer.id = op.id;
    answer.code = code;
    board.answer(std::move(answer), 0);
  }

  request_board board;
  std::vector<client_answer> responses;
};

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a late response does not complete the next user of its slot) {
  add(1);
  auto first = take(0).at(0);
  board.expire(1);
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
  board.expire(1);
  CAF_CHECK(responses.at(0).maybe_written);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace request_board_test
