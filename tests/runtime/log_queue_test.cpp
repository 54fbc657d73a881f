// A log's queue in front of a pipe or a file that takes nothing.

#define CAF_SUITE runtime.log_queue

#include "covey/runtime/log_queue.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <fcntl.h>
#include <poll.h>
#include <sstream>
#include <unistd.h>

namespace log_queue_test {

using covey::runtime::log_queue;

namespace {

std::string notice(uint64_t dropped) {
  return "dropped " + std::to_string(dropped) + '\n';
}

struct fixture {
  static constexpr uint64_t line_count = 2 * log_queue::max_bytes / 1000;

  fixture() {
    CAF_REQUIRE_EQUAL(::pipe(ends.data()), 0);
  }
  ~fixture() {
    ::close(ends[0]);
  }

  static void overfill(log_queue& queue) {
    for (uint64_t i = 0; i < line_count; ++i) {
      queue.push("line " + std::to_string(i) + std::string(1000, ' ') + '\n');
      queue.settle();
    }
  }

  std::string read_until(const std::string& end) {
    std::string result;
    std::array<char, 65536> bytes{};
    while (result.size() < end.size()
           || result.compare(result.size() - end.size(), end.size(), end)) {
      pollfd readable{ends[0], POLLIN, 0};
      CAF_REQUIRE_EQUAL(::poll(&readable, 1, 60'000), 1);
      auto count = ::read(ends[0], bytes.data(), bytes.size());
      CAF_REQUIRE(count > 0);
      result.append(bytes.data(), static_cast<size_t>(count));
    }
    return result;
  }

  /// Checks that each line is present or counted at its place.
  static void check_complete(const std::string& text, uint64_t dropped) {
    std::istringstream in{text};
    uint64_t next = 0;
    uint64_t reported = 0;
    std::string kind;
    for (uint64_t number = 0; in >> kind >> number;) {
      CAF_REQUIRE(kind == "dropped" || number == next);
      next += kind == "dropped" ? number : 1;
      reported += kind == "dropped" ? number : 0;
    }
    CAF_CHECK_EQUAL(next, line_count);
    CAF_CHECK_EQUAL(reported, dropped);
  }

  std::array<int, 2> ends{};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(log_queue_tests, fixture)

CAF_TEST(an unread pipe blocks no caller and every line is accounted for) {
  log_queue queue{ends[1], notice};
  overfill(queue);
  CAF_CHECK(queue.dropped() > 0);
  queue.push("fatal" + std::string(2000, '!') + '\n', true);
  check_complete(read_until("!\n"), queue.dropped());
}

CAF_TEST(draining returns without a reader and keeps the last lines) {
  log_queue queue{ends[1], notice};
  overfill(queue);
  queue.push("fatal!\n", true);
  queue.drain();
  auto text = read_until("!\n");
  CAF_CHECK(text.size() < log_queue::max_bytes / 2);
  check_complete(text, queue.dropped());
}

CAF_TEST(lines that a full disk refuses are reported without a further line) {
  log_queue queue{::open("/dev/full", O_WRONLY), notice};
  for (int i = 0; i < 3; ++i)
    queue.push("lost\n");
  while (queue.dropped() < 3)
    queue.drain();
  queue.redirect(ends[1]);
  CAF_CHECK_EQUAL(read_until("\n"), "dropped 3\n");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace log_queue_test
