// The allocation-free containers, against those of the standard library.

#define CAF_SUITE core.containers

#include "covey/core/base/flat_set.hpp"
#include "covey/core/base/flat_table.hpp"
#include "covey/core/base/inline_bytes.hpp"
#include "covey/core/base/linked_queue.hpp"
#include "covey/core/base/ring_queue.hpp"
#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/base/slot_pool.hpp"
#include "covey/core/flow/byte_queue.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>
#include <map>
#include <random>
#include <string>

namespace containers_test {

using namespace covey::core;

constexpr uint64_t seeds = 20;
constexpr int steps = 3000;

CAF_TEST(a flat table behaves like a map) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    std::mt19937_64 random{seed};
    flat_table<std::string, 256> table;
    std::map<uint64_t, std::string> model;
    auto differences = 0;
    for (int step = 0; step < steps; ++step) {
      auto key = random() % (seed * seed + 1) << seed % 3 * 20;
      const auto* found = table.find(key);
      auto expected = model.find(key);
      differences
        += (found != nullptr ? *found : "absent")
               != (expected != model.end() ? expected->second : "absent")
             ? 1
             : 0;
      // Phases of growth and of shrinking alternate.
      if (random() % 4 >= (step / 500 % 2 == 0 ? 1U : 4U))
        table[key] = model[key] = std::to_string(step);
      else if (model.erase(key) != 0)
        table.erase(key);
      differences += table.size() != model.size() ? 1 : 0;
    }
    CAF_CHECK_EQUAL(differences, 0);
  }
}

CAF_TEST(a ring queue behaves like a deque) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    std::mt19937_64 random{seed};
    ring_queue<std::string, 256> queue;
    std::deque<std::string> model;
    auto differences = 0;
    for (int step = 0; step < steps; ++step) {
      if (model.empty() || random() % 5 < (step / 100 % 2 == 0 ? 3U : 1U)) {
        auto& added = queue.emplace_back();
        differences += added.empty() ? 0 : 1;
        added = model.emplace_back(std::to_string(step));
        auto i = random() % model.size();
        differences += queue[i] != model[i] ? 1 : 0;
      } else {
        differences += queue.pop_front() != model.front() ? 1 : 0;
        model.pop_front();
      }
      differences += queue.size() != model.size() ? 1 : 0;
    }
    CAF_CHECK_EQUAL(differences, 0);
  }
}

CAF_TEST(inline bytes keep contents of any length) {
  inline_bytes<4> x;
  for (auto size : {0U, 4U, 5U, 3U, 100U, 0U}) {
    std::string bytes(size, '\0');
    bytes.append(size > 4 ? "!" : "");
    x.assign(bytes);
    auto copy = x;
    CAF_CHECK_EQUAL(copy.str(), bytes);
    CAF_CHECK_EQUAL(copy.empty(), size == 0);
  }
}

CAF_TEST(a flat set is sorted and has no duplicates) {
  covey::core::flat_set<int> set;
  for (auto x : {3, 1, 3, 2})
    set.insert(x);
  set.erase(2);
  set.erase(7);
  CAF_CHECK(std::vector<int>(set.begin(), set.end()) == (std::vector{1, 3}));
}

CAF_TEST(shared bytes copy a small buffer and adopt a large one) {
  using covey::core::shared_bytes;
  for (auto size : {size_t{100}, shared_bytes::max_copied_bytes + 1}) {
    std::string buffer(size, 'x');
    const auto* memory = buffer.data();
    auto whole = shared_bytes::take(buffer);
    CAF_CHECK(buffer.empty());
    CAF_CHECK_EQUAL(whole.view().data() == memory, size > 100);
    CAF_CHECK_EQUAL(buffer.data() == memory, size == 100);
    auto part = whole.slice(whole.view().substr(10, 3));
    whole = {};
    CAF_CHECK_EQUAL(part.str(), "xxx");
    CAF_CHECK_EQUAL(part.buffer_size(), size);
  }
}

CAF_TEST(a byte queue keeps the borrowed bytes that were not consumed) {
  covey::core::byte_queue queue;
  std::string input = "abcdef";
  queue.borrow(input);
  CAF_CHECK(queue.view().data() == input.data());
  queue.consume(4);
  queue.keep_borrowed();
  input = "ghijkl";
  queue.borrow(input);
  queue.keep_borrowed();
  input = "......";
  CAF_CHECK_EQUAL(std::string{queue.view()}, "efghijkl");
}

CAF_TEST(a pool finds a slot only until its release) {
  using pool_type = slot_pool<pool_slot>;
  pool_type pool;
  for (int round = 0; round < 3; ++round) {
    std::vector<uint64_t> ids(pool_type::max_spare + 10);
    for (auto& id : ids)
      id = pool.take().id;
    size_t found = 0;
    for (auto id : ids) {
      pool.release(*pool.find(id));
      auto& next = pool.take();
      found += pool.find(id) != nullptr ? 1 : 0;
      pool.release(next);
    }
    pool.each([&found](const pool_slot&) {
      ++found;
    });
    CAF_CHECK_EQUAL(found, 0u);
    CAF_CHECK(pool.find(0) == nullptr);
  }
}

CAF_TEST(a linked queue puts another one in front) {
  struct letter {
    char name;
    letter* next = nullptr;
  };
  for (size_t split = 0; split <= 3; ++split) {
    letter all[] = {{'a'}, {'b'}, {'c'}, {'d'}};
    linked_queue<letter> front;
    linked_queue<letter> queue;
    for (size_t i = 0; i < 3; ++i)
      (i < split ? front : queue).push_back(all[i]);
    queue.prepend(front);
    queue.push_back(all[3]);
    std::string order;
    while (!queue.empty())
      order += queue.pop_front().name;
    CAF_CHECK_EQUAL(order, "abcd");
    CAF_CHECK(front.empty());
  }
}

CAF_TEST(reused strings never appear in a parsed command) {
  using covey::core::resp_parser;
  std::string_view commands[]
    = {"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "*0\r\nGET k\r\n"};
  for (auto command : commands)
    for (size_t split = 0; split < command.size(); ++split) {
      resp_parser parser{resp_parser::limits{}};
      parser.arguments = {"restore", "old key", "0", "old value"};
      auto first = command.substr(0, split);
      CAF_CHECK(parser.next(first) == resp_parser::outcome::more);
      auto rest = command.substr(split - first.size());
      CAF_CHECK(parser.next(rest) == resp_parser::outcome::command);
      CAF_CHECK(parser.arguments == (std::vector<std::string>{"GET", "k"}));
    }
}

} // namespace containers_test
