// The Bloom filter never excludes a stored key.

#define CAF_SUITE actors.key_filter

#include "covey/actors/storage/key_filter.hpp"
#include "covey/tests/actors/storage/shard_parts_fixture.hpp"

namespace key_filter_test {

using namespace covey;

namespace {

struct fixture : test::shard_parts_fixture {
  void rebuild() {
    filter.take(scan_table(filter.next_query().value()));
  }
  bool usable_after_load(bool clean_shutdown) {
    key_filter loaded{context};
    loaded.load(transaction, clean_shutdown);
    return loaded.excludes("absent");
  }

  key_filter& filter = metadata.filter;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(key_filter_tests, fixture)

CAF_TEST(a rebuild includes keys written during its scan) {
  CAF_REQUIRE(store(key_of("before"), record_of("v")) == status::ok);
  auto page = scan_table(filter.next_query().value());
  filter.add("during");
  CAF_CHECK(!filter.excludes("absent"));
  filter.take(page);
  CAF_CHECK(filter.excludes("absent"));
  CAF_CHECK(!filter.excludes(key_of("before")));
  CAF_CHECK(!filter.excludes("during"));
}

CAF_TEST(a saved filter is used once and only after a clean shutdown) {
  rebuild();
  CAF_REQUIRE(filter.save(transaction) == status::ok);
  CAF_CHECK(usable_after_load(true));
  CAF_CHECK(!usable_after_load(true));
  CAF_REQUIRE(filter.save(transaction) == status::ok);
  CAF_CHECK(!usable_after_load(false));
}

CAF_TEST(the filter is rebuilt when most of its keys are deleted) {
  rebuild();
  for (int i = 0; i < 12'000; ++i)
    filter.add(std::to_string(i));
  filter.rebuild_if_stale(6'000);
  CAF_CHECK(!filter.next_query());
  filter.rebuild_if_stale(0);
  rebuild();
  CAF_CHECK(filter.excludes("1"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace key_filter_test
