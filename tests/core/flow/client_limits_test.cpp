// The limits that keep one Redis client from starving the others.

#define CAF_SUITE core.client_limits

#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/departure_deadline.hpp"
#include "covey/core/flow/request_queue.hpp"
#include "covey/core/flow/source_window.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/core/flow/user_accounts.hpp"
#include "covey/core/redis/script_cache.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace client_limits_test {

using namespace covey::core;
using ids = std::vector<uint64_t>;

constexpr uint64_t mb = 1 << 20;

/// A queue whose requests have numbers.
struct numbered_queue {
  void add(uint64_t id, uint64_t lane, std::optional<uint64_t> bytes = 10,
           uint32_t keyspace = 0) {
    queue.add(requests.at(id), keyspace, lane, bytes);
  }
  ids admit(request_queue::window room, uint64_t now_ms = 0) {
    ids result;
    while (const auto* x = queue.next(room, now_ms))
      result.push_back(static_cast<uint64_t>(x - requests.data()));
    return result;
  }

  std::vector<request_queue::request> requests{4000};
  request_queue queue;
};

CAF_TEST(a hot key leaves room for other keys) {
  numbered_queue x;
  for (uint64_t id = 0; id < 3000; ++id)
    x.add(id, 1);
  x.add(3000, 2);
  // This lane has the bucket of the hot one.
  x.add(3001, 1 + (1 << 20));
  auto sent = x.admit({192, mb});
  CAF_REQUIRE_EQUAL(sent.size(), request_queue::max_per_lane + 2);
  CAF_CHECK_EQUAL(sent.back(), 3001u);
  x.queue.remove(x.requests[0]);
  CAF_CHECK(x.admit({192, mb}) == ids{request_queue::max_per_lane});
}

CAF_TEST(a stalled keyspace leaves room for other keyspaces) {
  numbered_queue x;
  for (uint64_t id = 0; id < 80; ++id)
    x.add(id, id, mb, 1);
  CAF_CHECK_EQUAL(x.admit({192, 32 * mb}).size(), 32u);
  for (uint64_t id = 100; id < 200; ++id)
    x.add(id, id, 10, 2);
  CAF_CHECK_EQUAL(x.admit({192, 32 * mb}).size(), 12u);
  x.queue.remove(x.requests[100]);
  CAF_CHECK(x.admit({192, 32 * mb}) == ids{112});
}

CAF_TEST(keyspaces take turns) {
  numbered_queue x;
  for (uint64_t id = 0; id < 200; ++id)
    x.add(id, id, 10, id < 100 ? 1 : 2);
  auto sent = x.admit({64, mb});
  CAF_CHECK_EQUAL(sent.size(), 64u);
  auto is_of_first = [](uint64_t id) {
    return id < 100;
  };
  CAF_CHECK_EQUAL(std::count_if(sent.begin(), sent.end(), is_of_first), 32);
}

CAF_TEST(lanes keep their order and their limit) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    std::mt19937_64 random{seed};
    numbered_queue x;
    auto lane_of = [](uint64_t id) {
      return id % 3 << 20;
    };
    ids in_flight;
    std::map<uint64_t, size_t> active;
    std::map<uint64_t, uint64_t> next_in_lane;
    uint64_t added = 0;
    size_t ended = 0;
    do {
      for (auto n = random() % 5; n > 0 && added < x.requests.size();
           --n, ++added)
        x.add(added, lane_of(added));
      for (auto id : x.admit({SIZE_MAX, mb})) {
        in_flight.push_back(id);
        CAF_REQUIRE(++active[lane_of(id)] <= request_queue::max_per_lane);
        CAF_REQUIRE(next_in_lane[lane_of(id)]++ == id / 3);
      }
      if (in_flight.empty())
        continue;
      std::swap(in_flight[random() % in_flight.size()], in_flight.back());
      x.queue.remove(x.requests[in_flight.back()]);
      --active[lane_of(in_flight.back())];
      in_flight.pop_back();
      ++ended;
    } while (ended < x.requests.size());
  }
}

CAF_TEST(reads wait while recent reads were large) {
  numbered_queue x;
  for (uint64_t id = 0; id < 100; ++id) {
    x.queue.observe_read(2 * mb);
    x.add(id, id, std::nullopt);
  }
  CAF_CHECK(x.admit({1000, mb}) == ids{0});
  for (int i = 0; i < 200; ++i)
    x.queue.observe_read(100);
  CAF_CHECK_EQUAL(x.admit({1000, mb}).size(), 99u);
}

CAF_TEST(a refused request keeps its place until its deadline) {
  numbered_queue x;
  x.add(1, 1);
  x.add(2, 2);
  CAF_CHECK(x.admit({1, mb}) == ids{1});
  CAF_CHECK(x.queue.retry(x.requests[1], 1, 0, 100));
  CAF_CHECK(x.admit({1, mb}).empty());
  CAF_CHECK(x.admit({1, mb}, 50) == ids{1});
  CAF_CHECK(!x.queue.retry(x.requests[1], 1, 100, 100));
  x.queue.remove(x.requests[1]);
  CAF_CHECK(x.admit({1, mb}, 100) == ids{2});
}

CAF_TEST(short steps rarely read the clock and still end their slice) {
  uint64_t readings = 0;
  uint64_t steps = 0;
  time_slicer slicer{[&] {
                       ++readings;
                       return steps;
                     },
                     [] {}};
  slicer.run([&] {
    while (slicer.has_time_after(true))
      ++steps;
  });
  CAF_CHECK_LESS(steps, time_slicer::slice_us + 100);
  CAF_CHECK_LESS(readings, steps / 16);
}

CAF_TEST(a short step that turns out to be long ends its slice) {
  uint64_t now_us = 0;
  uint64_t steps = 0;
  time_slicer slicer{[&now_us] {
                       return now_us;
                     },
                     [] {}};
  slicer.run([&] {
    do {
      ++steps;
      now_us += time_slicer::slice_us;
      slicer.note_long_step();
    } while (slicer.has_time_after(true));
  });
  CAF_CHECK_EQUAL(steps, 1u);
}

CAF_TEST(tasks of one short step use up a slice without a clock) {
  uint64_t readings = 0;
  uint64_t tasks = 0;
  time_slicer slicer{[&readings] {
                       return readings++;
                     },
                     [] {},
                     [] {
                       return uint64_t{0};
                     }};
  for (; slicer.has_time() && tasks <= time_slicer::slice_us; ++tasks)
    slicer.run([&slicer] {
      slicer.has_time_after(true);
    });
  CAF_CHECK_EQUAL(tasks, time_slicer::slice_us);
  CAF_CHECK_EQUAL(readings, 0u);
}

CAF_TEST(long tasks take turns and yield to the event loop) {
  uint64_t now_us = 0;
  std::string order;
  time_slicer slicer{[&] {
                       return now_us;
                     },
                     [&] {
                       order += '|';
                     }};
  std::function<void(char)> submit = [&](char name) {
    slicer.run([&, name] {
      order += name;
      now_us += time_slicer::slice_us / 2;
      submit(name);
    });
  };
  submit('a');
  submit('b');
  for (int i = 0; i < 3; ++i)
    slicer.next_slice();
  CAF_CHECK_EQUAL(order, "aa|aa|bb|aa|");
}

CAF_TEST(memory pressure escalates and spares small clients) {
  client_memory memory{std::make_shared<node_budget>(256 * mb, 1), 16 * mb};
  auto charge = memory.charge();
  charge.resize(200 * mb);
  CAF_CHECK(!memory.admits_transaction(mb));
  CAF_CHECK_EQUAL(memory.reply_limit(), 16 * mb);
  CAF_CHECK(!memory.is_stalled(mb, 0, 30'000));
  charge.resize(300 * mb);
  CAF_CHECK_LESS(memory.reply_limit(), mb);
  CAF_CHECK(memory.is_stalled(mb, 0, 30'000));
  CAF_CHECK(!memory.must_release(mb));
  charge.resize(600 * mb);
  CAF_CHECK(memory.must_release(mb));
  CAF_CHECK(memory.admits_transaction(1000));
  CAF_CHECK(!memory.must_release(1000));
  CAF_CHECK(!memory.is_stalled(1000, 1000, 30'000));
}

CAF_TEST(a user that fills the memory budget does not lock out others) {
  client_memory memory{std::make_shared<node_budget>(256 * mb, 1), 16 * mb};
  user_accounts users{10};
  auto greedy = users.connect("greedy").value().memory;
  auto modest = users.connect("modest").value().memory;
  auto charge = memory.charge();
  charge.resize(200 * mb);
  answer_charge held{greedy, 200 * mb};
  CAF_CHECK(!memory.admits_transaction(mb, greedy.get()));
  CAF_CHECK(!memory.admits_wait(mb, greedy.get()));
  CAF_CHECK(memory.admits_transaction(mb, modest.get()));
  CAF_CHECK(memory.admits_wait(mb, modest.get()));
  charge.resize(300 * mb);
  CAF_CHECK(!memory.admits_transaction(mb, modest.get()));
}

CAF_TEST(connections are limited for each user until they end) {
  user_accounts users{2};
  auto first = users.connect("a");
  auto second = users.connect("a");
  CAF_REQUIRE(first && second);
  CAF_CHECK(first->memory == second->memory);
  CAF_CHECK(!users.connect("a"));
  CAF_CHECK(users.connect("b"));
  first.reset();
  CAF_CHECK(users.connect("a"));
}

CAF_TEST(a client that leaves large replies unread times out) {
  client_memory memory{std::make_shared<node_budget>(256 * mb, 1), 16 * mb};
  CAF_CHECK(!memory.is_stalled(8 * mb, 8 * mb, 29'999));
  CAF_CHECK(memory.is_stalled(8 * mb, 8 * mb, 30'000));
}

CAF_TEST(only the least recently used scripts of EVAL are evicted) {
  script_cache cache;
  cache.remember("loaded", "return 1");
  CAF_CHECK(cache.load("app", "loaded", "return 1"));
  cache.remember("used", "return 2");
  for (int i = 0; i < 100'000; ++i) {
    cache.remember(std::to_string(i), "return 3");
    cache.find("used");
  }
  CAF_CHECK(cache.find("loaded") != nullptr);
  CAF_CHECK(cache.find("used") != nullptr);
  CAF_CHECK(cache.find("0") == nullptr);
}

CAF_TEST(loading scripts fails at the limit until they are flushed) {
  script_cache cache;
  std::string half(script_cache::max_loaded_bytes / 2, ' ');
  CAF_CHECK(cache.load("app", "a", half));
  CAF_CHECK(cache.load("app", "a", half));
  CAF_CHECK(!cache.load("app", "b", half));
  cache.clear();
  CAF_CHECK(cache.find("a") == nullptr);
  CAF_CHECK(cache.load("app", "b", half));
}

CAF_TEST(one user can neither fill the script cache nor evict from it) {
  script_cache cache;
  size_t count = 0;
  auto fill = [&] {
    for (size_t size : {1 << 20, 1 << 10, 1})
      while (
        cache.load("greedy", std::to_string(count), std::string(size, ' ')))
        ++count;
  };
  fill();
  auto shared = std::to_string(count - 1);
  CAF_CHECK(cache.load("app", shared, " "));
  CAF_CHECK(cache.load("app", "lock", std::string(5000, ' ')));
  fill();
  CAF_CHECK(cache.find("lock") != nullptr);
  CAF_CHECK(cache.find(shared) != nullptr);
  CAF_CHECK(cache.find("0") != nullptr);
}

/// A window of 1 MB, and commands that each copy a source of 2 MB.
struct copying_commands {
  void start(uint64_t id) {
    if (!window.must_wait(memory, 2 * mb)) {
      in_flight = window.reserve(memory, 2 * mb);
      return sent.push_back(id);
    }
    window.wait([this, id](const covey::request_failure* failure) {
      if (failure != nullptr)
        failed.push_back(id);
      else
        start(id);
    });
  }

  client_memory memory{std::make_shared<node_budget>(4 * mb, 1), mb};
  source_window window;
  source_window::reservation in_flight;
  ids sent;
  ids failed;
};

CAF_TEST(copies of sources count in the budget and take turns in order) {
  copying_commands x;
  for (uint64_t id : {1, 2, 3})
    x.start(id);
  x.window.resume(x.memory, 0);
  CAF_CHECK_EQUAL(x.sent, ids{1});
  CAF_CHECK_EQUAL(x.memory.held(), 2 * mb);
  CAF_CHECK(!x.window.must_wait(x.memory, source_window::small_bytes));
  x.in_flight = nullptr;
  x.start(4);
  for (int i = 0; i < 3; ++i) {
    x.window.resume(x.memory, 0);
    CAF_CHECK_EQUAL(x.memory.held(), 2 * mb);
    x.in_flight = nullptr;
  }
  CAF_CHECK_EQUAL(x.sent, (ids{1, 2, 3, 4}));
  CAF_CHECK_EQUAL(x.memory.held(), 0u);
}

CAF_TEST(a command fails once it has waited too long to copy its source) {
  copying_commands x;
  x.start(1);
  x.start(2);
  x.window.resume(x.memory, 11'000);
  x.start(3);
  CAF_CHECK(x.failed.empty());
  x.window.resume(x.memory, source_window::max_wait_ms + 1);
  CAF_CHECK_EQUAL(x.failed, ids{2});
  CAF_CHECK_EQUAL(x.sent, ids{1});
}

CAF_TEST(the commands of a departed client outlast a stall but have an end) {
  auto seconds_with_progress_every = [](uint32_t period) {
    departure_deadline deadline;
    uint32_t seconds = 0;
    while (!deadline.has_passed(seconds / period))
      ++seconds;
    return seconds;
  };
  CAF_CHECK_EQUAL(seconds_with_progress_every(UINT32_MAX),
                  departure_deadline::max_seconds_without_progress);
  for (uint32_t period : {1, 11, 21})
    CAF_CHECK_EQUAL(seconds_with_progress_every(period),
                    departure_deadline::max_seconds);
}

} // namespace client_limits_test
