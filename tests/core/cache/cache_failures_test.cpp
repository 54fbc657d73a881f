// What a cache does with items after failed writes.

#define CAF_SUITE core.cache_failures

#include "covey/core/base/hash.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/cache/cached_item.hpp"
#include "covey/core/cache/failed_writes.hpp"
#include "covey/core/memcached/operation.hpp"

#include <caf/test/unit_test.hpp>

namespace cache_failures_test {

using namespace covey::core;
using kind = memcached::operation::kind;

namespace {

struct fixture {
  bool run(kind what, bool has_failed = false) {
    cached_item item{log, {"k", hash64("k")}, {}, {5000, 5000}, {has_failed}};
    memcached::operation op{what, "1"};
    if (what == kind::touch)
      op.ttl = 60;
    std::string buffer;
    return execute(op, item, buffer).what == memcached::status::ok;
  }

  item_log log{1 << 16, 1};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cache_failures_tests, fixture)

CAF_TEST(a failed write removes only what it would have replaced) {
  for (auto what : {kind::set, kind::remove, kind::increment, kind::append,
                    kind::add, kind::touch}) {
    run(kind::set);
    run(what, true);
    CAF_CHECK_EQUAL(run(kind::get), what == kind::add || what == kind::touch);
  }
}

CAF_TEST(a long key does not make a failed write an unconditional removal) {
  std::string write(8192 + 100, 'w');
  auto is_kept = [&write](size_t key_bytes) {
    auto bytes = invalidation_of(write, key_bytes);
    return decode_cache_request(bytes).value().payload == write;
  };
  CAF_CHECK(is_kept(8192));
  CAF_CHECK(!is_kept(10));
}

CAF_TEST(too many failed writes empty their keyspace on the owner) {
  failed_writes writes;
  for (int i = 0; i < 20; ++i)
    writes.add(3,
               {7, 0, "key", std::string(failed_writes::max_bytes / 8, 'x')});
  auto taken = writes.take(3, 100);
  CAF_REQUIRE_EQUAL(taken.size(), 8U);
  CAF_CHECK(taken.front().key.empty() && taken.front().keyspace == 7);
  CAF_CHECK(writes.owners().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace cache_failures_test
