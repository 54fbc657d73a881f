// What the log says of other data centres.

#define CAF_SUITE core.far_news

#include "covey/core/cluster/gossip/far_news.hpp"

#include <caf/test/unit_test.hpp>

namespace far_news_test {

using namespace covey::core;

namespace {

/// Two members here, two in b, and one in c; the first one looks, each second.
struct fixture {
  fixture() {
    for (const auto* place : {"a", "a", "b", "b", "c"}) {
      member x;
      x.name = "n" + std::to_string(members.size());
      x.id = initial_member_id("test", x.name);
      x.data_centre = place;
      members.push_back(x);
    }
    view.members.resize(members.size());
  }

  void set(member_index m, health state) {
    view.members[m].state = state;
  }
  /// What is told within so many seconds, as "b- 2 3" or "+ 4".
  std::string told(int seconds) {
    std::string out;
    for (int i = 0; i < seconds; ++i) {
      now_ms += 1000;
      for (const auto& x : news.look(members, 0, view, now_ms)) {
        out += (out.empty() ? "" : "; ") + x.data_centre + (x.up ? "+" : "-");
        for (auto m : x.members)
          out += " " + std::to_string(m);
      }
    }
    return out;
  }

  std::vector<member> members;
  liveness_view view;
  far_news news;
  uint64_t now_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(far_news_tests, fixture)

CAF_TEST(a data centre that goes and comes back is one event each time) {
  CAF_CHECK_EQUAL(told(5), "");
  set(2, health::suspect);
  CAF_CHECK_EQUAL(told(1), "");
  set(2, health::down);
  set(3, health::suspect);
  CAF_CHECK_EQUAL(told(60), "b- 2 3");
  set(3, health::up);
  CAF_CHECK_EQUAL(told(60), "b+ 3");
  set(2, health::up);
  CAF_CHECK_EQUAL(told(60), "+ 2");
}

CAF_TEST(a data centre is back with all who have come by then) {
  set(2, health::down);
  set(3, health::down);
  CAF_CHECK_EQUAL(told(10), "b- 2 3");
  set(2, health::up);
  CAF_CHECK_EQUAL(told(2), "");
  set(3, health::up);
  CAF_CHECK_EQUAL(told(60), "b+ 2 3");
}

CAF_TEST(who is missed for a moment is not spoken of) {
  for (int i = 0; i < 10; ++i) {
    set(2, health::suspect);
    set(3, health::down);
    CAF_CHECK_EQUAL(told(2), "");
    set(2, health::up);
    set(3, health::up);
    CAF_CHECK_EQUAL(told(2), "");
  }
}

CAF_TEST(one member that goes is spoken of by itself) {
  set(2, health::down);
  CAF_CHECK_EQUAL(told(60), "- 2");
  set(4, health::down);
  CAF_CHECK_EQUAL(told(60), "- 4");
  set(3, health::down);
  CAF_CHECK_EQUAL(told(60), "b- 2 3");
}

CAF_TEST(members near the one that looks are left to others) {
  set(1, health::down);
  CAF_CHECK_EQUAL(told(60), "");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace far_news_test
