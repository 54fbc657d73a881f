// Which repaired rows reach the table.

#define CAF_SUITE consensus.row_patcher

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/actors/linearizable/row_patcher.hpp"

#include <caf/test/unit_test.hpp>

namespace row_patcher_test {

using namespace covey;

namespace {

std::string put_of(const char* key) {
  std::string effects;
  core::append_effect(effects, key, "newer");
  return effects;
}

} // namespace

CAF_TEST(a patch omits the rows that entries have changed until its step) {
  row_patcher patcher;
  patcher.watch(1, "a", "z");
  patcher.note(1, put_of("b"));
  patcher.note(2, put_of("c"));
  patcher.submit({{"b", "old"}, {"c", "good"}, {"d", std::nullopt}}, {});
  patcher.note(1, put_of("d"));
  storage::upkeep_step step;
  patcher.join(step);
  CAF_REQUIRE(step.patch && step.patch->rows.size() == 1);
  CAF_CHECK(step.patch->rows.at(partition_key::row(1, "c")) == "good");
  CAF_CHECK(!patcher.is_idle());
  patcher.finish();
  CAF_CHECK(patcher.is_idle());
}

CAF_TEST(a discarded space gets no patch) {
  row_patcher patcher;
  patcher.watch(1, "a", "z");
  patcher.submit({{"b", "good"}}, {});
  patcher.discard(1);
  storage::upkeep_step step;
  patcher.join(step);
  CAF_CHECK(!step.patch && patcher.is_idle());
}

} // namespace row_patcher_test
