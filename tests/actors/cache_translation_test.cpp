// What a cache makes of writes that a client has sent before.

#define CAF_SUITE actors.cache_translation

#include "covey/actors/cache/cache_translation.hpp"
#include "covey/actors/frontend/keyspace_scope.hpp"
#include "covey/core/cache/cache_request.hpp"

#include <caf/test/unit_test.hpp>

namespace cache_translation_test {

using namespace covey;

CAF_TEST(a retried put removes the item instead of storing its value again) {
  using kind = core::cache_request::kind;
  for (auto is_retry : {false, true}) {
    auto op = keyspace_scope{}.put("k", "v");
    op.deadline_us = 900;
    op.as<client_write>().begin_by_us = 300;
    op.as<client_write>().repeated = is_retry;
    auto sent = std::get<translated_cache_op>(translate_for_cache(op, {})).op;
    auto request = core::decode_cache_request(sent.payload());
    CAF_CHECK(request
              && request->what == (is_retry ? kind::remove : kind::put));
    CAF_CHECK_EQUAL(sent.deadline_us, 300U);
  }
}

CAF_TEST(a retried increment does not run and has an unknown outcome) {
  auto op = keyspace_scope{}.mutate(
    "k", core::encode(core::argument_list{"incrby", "k", "1"}));
  op.as<client_write>().repeated = true;
  CAF_CHECK(std::get<client_answer>(translate_for_cache(op, {})).maybe_written);
}

} // namespace cache_translation_test
