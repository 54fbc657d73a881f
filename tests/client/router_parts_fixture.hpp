// The parts of a router, without actors and on a manual clock.

#pragma once

#include "covey/client/router/call_scheduler.hpp"
#include "covey/messages/convert.hpp"

#include <caf/detail/test_actor_clock.hpp>
#include <caf/test/unit_test.hpp>

namespace covey::client::test {

struct parts_fixture {
  using sessions = std::vector<node_session*>;
  using ms = std::chrono::milliseconds;

  parts_fixture() {
    clock.current_time += std::chrono::hours{1};
    cx.config.first_window = 16;
    cx.config.nodes = {{"n", 1}};
    pool.add(cx.config.nodes.front());
  }

  /// An epoch of the members n1 to n<count>, each of which has every key. n1
  /// and n2 are in the data centre "a", and the others in "b".
  static wire::ClientWelcome welcome_of(uint16_t count, uint64_t number = 1) {
    core::epoch epoch;
    for (uint16_t i = 1; i <= count; ++i) {
      auto& m = epoch.members.emplace_back();
      m.name = "n" + std::to_string(i);
      m.host = "n";
      m.port = i;
      m.data_centre = i <= 2 ? "a" : "b";
    }
    auto& keyspace = epoch.keyspaces.emplace_back();
    keyspace.name = "default";
    keyspace.replication.total = count;
    wire::ClientWelcome result;
    result.set_epoch_generation(1);
    result.set_epoch_number(number);
    to_wire(epoch, result);
    return result;
  }
  node_session& node(size_t number) {
    return *pool.all().at(number - 1);
  }
  /// Learns an epoch of `count` members, and marks their sessions as up.
  void connect(uint16_t count) {
    selector.learn(node(1), welcome_of(count));
    for (const auto& s : pool.all()) {
      s->phase = session_phase::up;
      s->credit = 100;
    }
  }
  /// Has a timeout of one second, and adds its outcome to `outcomes`.
  call get(uint32_t retries = 0) {
    wire::GetRequest request;
    request.set_keyspace("default");
    request.set_key("k");
    call c;
    c.request = std::move(request);
    c.submitted = c.sent = cx.now();
    c.deadline = cx.now() + ms{1000};
    c.retries = retries;
    c.done = [this](outcome& o) {
      outcomes.push_back(o.code);
    };
    return c;
  }

  caf::detail::test_actor_clock clock;
  router_context cx{clock};
  session_pool pool{cx};
  node_selector selector{cx, pool};
  std::vector<errc> outcomes;
};

} // namespace covey::client::test
