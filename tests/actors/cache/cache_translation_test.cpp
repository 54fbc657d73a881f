// What a cache makes of writes that a client has sent before.

#define CAF_SUITE actors.cache_translation

#include "covey/actors/cache/cache_translation.hpp"
#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/core/cache/cache_request.hpp"

#include <caf/test/unit_test.hpp>

namespace cache_translation_test {

using namespace covey;

CAF_TEST(a retried write has an unknown outcome unless it is a delete) {
  keyspace_scope scope;
  auto increment = core::encode(core::argument_list{"incrby", "k", "1"});
  for (auto op : {scope.put("k", "v"), scope.mutate("k", increment)}) {
    op.as<client_write>().repeated = true;
    CAF_CHECK(
      std::get<client_answer>(translate_for_cache(op, {})).maybe_written);
  }
  auto op = scope.put("k", std::nullopt);
  op.as<client_write>().repeated = true;
  auto sent = std::get<translated_cache_op>(translate_for_cache(op, {})).op;
  auto request = core::decode_cache_request(sent.payload());
  CAF_CHECK(request && request->what == core::cache_request::kind::remove);
}

} // namespace cache_translation_test
