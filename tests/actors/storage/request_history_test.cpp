// Executed requests are stored with their transaction.

#define CAF_SUITE actors.request_history

#include "covey/actors/storage/request_history.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace request_history_test {

using namespace covey;

CAF_TEST_FIXTURE_SCOPE(request_history_tests, test::shard_parts_fixture)

CAF_TEST(only committed requests are remembered and reloaded) {
  engine.fail_commits(1);
  for (uint64_t id : {1, 2})
    transaction.run([&] {
      metadata.history.requests().remember({{1, id}, {7, id}, 5, false});
      return status::ok;
    });
  request_history loaded{context};
  CAF_REQUIRE(loaded.load(transaction.session()));
  for (auto* history : {&metadata.history, &loaded}) {
    CAF_CHECK(!history->requests().find({1, 1}));
    CAF_CHECK(history->requests().find({1, 2}));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace request_history_test
