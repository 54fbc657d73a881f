// The order in which the shards of a stream are read.

#define CAF_SUITE dynamodb.shard_tracker

#include "covey/core/dynamodb/client/shard_tracker.hpp"

#include <caf/test/unit_test.hpp>

namespace shard_tracker_test {

using namespace covey::core::dynamodb;
using kind = shard_advance::kind;

struct fixture {
  std::optional<std::string> list(std::vector<listed_shard> shards) {
    now_ms += 20'000;
    CAF_REQUIRE(tracker.begin_listing(now_ms));
    return tracker.end_listing({std::move(shards)}, now_ms);
  }

  /// Reads one page of the next shard, and returns its ID.
  std::string read(kind what, bool finishes = false) {
    now_ms += 1000;
    auto next = tracker.begin_read(now_ms);
    if (!next)
      return "none";
    next->from.is_finished = finishes;
    tracker.end_read({next->shard, what, next->from, now_ms}, now_ms);
    return next->shard;
  }

  uint64_t now_ms = 1;
  shard_tracker tracker{{}, {}, now_ms};
};

CAF_TEST_FIXTURE_SCOPE(shard_tracker_tests, fixture)

CAF_TEST(a shard waits for its parent in whatever order they are listed) {
  list({{"a", "b"}, {"b", "c", true}, {"c", "trimmed", true}});
  CAF_CHECK_EQUAL(read(kind::empty), "c");
  for (const auto* id : {"c", "b", "a"})
    CAF_CHECK_EQUAL(read(kind::old_records, true), id);
}

CAF_TEST(a shard is not read again before its page is handled) {
  list({{"a"}});
  CAF_CHECK(tracker.begin_read(now_ms));
  CAF_CHECK_EQUAL(read(kind::empty), "none");
}

CAF_TEST(a parent that is listed late still comes first) {
  list({{"a"}});
  read(kind::empty, true);
  CAF_CHECK(!list({{"a", "", true}, {"d", "c"}, {"c", "b", true}}));
  CAF_CHECK_EQUAL(read(kind::empty), "none");
  CAF_CHECK(!list({{"d", "c"}, {"c", "b", true}, {"b", "a", true}}));
  for (const auto* id : {"b", "c", "d"})
    CAF_CHECK_EQUAL(read(kind::empty, true), id);
}

CAF_TEST(a shard that vanishes unread is reported) {
  list({{"a"}});
  CAF_CHECK(!list({{"b", "a"}}));
  CAF_CHECK_EQUAL(read(kind::empty), "a");
  CAF_CHECK_EQUAL(list({{"b", "a"}}).value_or(""), "a");
}

CAF_TEST(a shard that came and went between two listings is reported) {
  list({{"a"}});
  read(kind::empty, true);
  list({{"c", "b"}});
  CAF_CHECK_EQUAL(list({{"c", "b"}}).value_or(""), "b");
}

CAF_TEST(finished shards are forgotten when the stream forgets them) {
  list({{"a", "", true}, {"b", "a", true}, {"c", "b"}});
  read(kind::empty, true);
  read(kind::empty, true);
  CAF_CHECK(!list({{"c", "b"}}));
  CAF_CHECK_EQUAL(tracker.position().shards.size(), 2U);
  CAF_CHECK_EQUAL(read(kind::empty), "c");
}

CAF_TEST(only a long run of empty pages makes a stream quiet) {
  list({{"a"}});
  read(kind::old_records);
  for (uint32_t i = 1; i < shard_tracker::empty_pages_at_end; ++i)
    read(kind::empty);
  list({{"a"}});
  CAF_CHECK_EQUAL(tracker.quiet_ms(), 0U);
  CAF_CHECK_EQUAL(tracker.position().read_ms(), 0U);
  read(kind::empty);
  read(kind::expiries);
  CAF_CHECK_GREATER(tracker.quiet_ms(), 20'000U);
  read(kind::recent_records);
  CAF_CHECK_EQUAL(tracker.quiet_ms(), 0U);
}

CAF_TEST(a stream is not quiet while a child is not listed yet) {
  list({{"a"}});
  read(kind::empty, true);
  list({{"a", "", true}});
  CAF_CHECK_EQUAL(tracker.quiet_ms(), 0U);
  CAF_CHECK(!tracker.has_ended());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace shard_tracker_test
