#define CAF_SUITE actors.ticker

#include "covey/actors/node/ticker.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace ticker_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(ticker_tests, test::node_fixture)

CAF_TEST(who has not handled a tick is sent no other) {
  // Takes its messages when it is told to.
  auto busy = caf::actor_cast<ticked_actor>(caf::actor{self});
  auto& idle = play_coordinator();
  auto aut
    = keep(sys.spawn(ticker, ticker_config{},
                     std::vector<ticked_actor>{
                       busy, caf::actor_cast<ticked_actor>(idle.handle)}));
  sched.run();
  auto ticks = [&] {
    auto result = 0;
    self->receive_while([&] {
      return self->has_next_message();
    })([&](tick_atom) {
      ++result;
    });
    return result;
  };
  for (auto i = 0; i < 5; ++i)
    pass_ms(50);
  CAF_CHECK_EQUAL(idle.ticks, 5);
  CAF_CHECK_EQUAL(ticks(), 1);
  pass_ms(50);
  CAF_CHECK_EQUAL(ticks(), 1);
}

CAF_TEST(an actor with a condition is ticked only while it holds) {
  auto& link = play_coordinator();
  auto is_due = false;
  ticker_config config;
  config.needs_tick[link.handle.id()] = [&is_due](uint64_t) {
    return is_due;
  };
  keep(sys.spawn(
    ticker, config,
    std::vector<ticked_actor>{caf::actor_cast<ticked_actor>(link.handle)}));
  sched.run();
  pass_ms(50);
  CAF_CHECK_EQUAL(link.ticks, 0);
  is_due = true;
  pass_ms(50);
  CAF_CHECK_EQUAL(link.ticks, 1);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace ticker_test
