#define CAF_SUITE messages.loop_actor

#include "covey/messages/loop_actor.hpp"
#include "covey/messages/message_clock.hpp"
#include "covey/tests/test.hpp"

#include <caf/all.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace loop_actor_test {

using namespace covey;

using open_atom = caf::atom_constant<caf::atom("open")>;
using fill_atom = caf::atom_constant<caf::atom("fill")>;

struct with_loop : caf::actor_system_config {
  with_loop() {
    load<caf::io::middleman>();
  }
};

struct recorder_state {
  std::string received;
  uint64_t clock_us = 0;
  bool is_open = false;
};

using recorder = loop_actor<recorder_state, caf::event_based_actor>;

/// Skips negative numbers until it is opened.
caf::behavior record(recorder* self) {
  return {
    [=](int32_t x) -> caf::result<void> {
      if (x < 0 && !self->state.is_open)
        return caf::skip();
      self->state.received += std::to_string(x) + " ";
      return caf::unit;
    },
    [=](open_atom) {
      self->state.is_open = true;
    },
    [=](fill_atom) {
      self->send(self, 1);
      self->send<caf::message_priority::high>(self, 2);
    },
    [=](caf::get_atom) {
      return self->state.received;
    },
    [=](caf::tick_atom) {
      auto read = [=] {
        return ++self->state.clock_us;
      };
      auto first = message_clock::now_us(read);
      auto second = message_clock::now_us(read);
      message_clock::expire();
      return std::to_string(first) + " " + std::to_string(second) + " "
             + std::to_string(message_clock::now_us(read));
    },
  };
}

struct loop_fixture {
  with_loop config;
  caf::actor_system sys{config};
  caf::scoped_actor self{sys};
  caf::actor tested = spawn_on(sys, &sys.middleman().backend(), record);

  ~loop_fixture() {
    self->send_exit(tested, caf::exit_reason::user_shutdown);
  }

  template <class Atom>
  std::string ask() {
    std::string result;
    self->request(tested, std::chrono::seconds{60}, Atom::value)
      .receive(
        [&](const std::string& x) {
          result = x;
        },
        [&](const caf::error& x) {
          result = sys.render(x);
        });
    return result;
  }
};

CAF_TEST_FIXTURE_SCOPE(loop_actor_tests, loop_fixture)

CAF_TEST(messages keep their order across the turns of a loop) {
  std::string expected;
  for (int32_t i = 0; i < 1000; ++i) {
    self->send(tested, i);
    expected += std::to_string(i) + " ";
  }
  CAF_CHECK_EQUAL(ask<caf::get_atom>(), expected);
}

CAF_TEST(a skipped message is delivered later) {
  self->send(tested, -1);
  self->send(tested, 2);
  CAF_CHECK_EQUAL(ask<caf::get_atom>(), "2 ");
  self->send(tested, open_atom::value);
  self->send(tested, 3);
  CAF_CHECK_EQUAL(ask<caf::get_atom>(), "2 -1 3 ");
}

CAF_TEST(an urgent message overtakes a normal one) {
  self->request(tested, std::chrono::seconds{60}, fill_atom::value)
    .receive([] {},
             [](const caf::error&) {
               CAF_FAIL("no response");
             });
  CAF_CHECK_EQUAL(ask<caf::get_atom>(), "2 1 ");
}

CAF_TEST(each message reads the clock once unless the reading expires) {
  CAF_CHECK_EQUAL(ask<caf::tick_atom>(), "1 1 2");
  CAF_CHECK_EQUAL(ask<caf::tick_atom>(), "3 3 4");
}

CAF_TEST(outside a loop every use reads the clock) {
  uint64_t clock_us = 0;
  auto read = [&] {
    return ++clock_us;
  };
  CAF_CHECK_EQUAL(message_clock::now_us(read), 1U);
  CAF_CHECK_EQUAL(message_clock::now_us(read), 2U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace loop_actor_test
