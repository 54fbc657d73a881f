// The invariants of a partition's prepared parts.

#define CAF_SUITE core.intent_table

#include "covey/tests/core/failed_check.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace intent_table_test {

using namespace covey::core;
using test::fails_check;

namespace {

struct one_intent {
  one_intent() {
    table.add({{id}, 0, {"k"}}, 0);
  }
  void commit() {
    table.commit(id, {part_address{}}, {{}, {0, slot_count}}, 0);
  }

  part_id id{{1, 2}, 0};
  test::memory_rows stored;
  leader_rows rows{stored, 0};
  intent_table table{rows, 0};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(intent_table_tests, one_intent)

CAF_TEST(a part is prepared once) {
  CAF_CHECK(fails_check("find(x.header.id) == nullptr", [this] {
    table.add({{id}, 0, {"other"}}, 0);
  }));
}

CAF_TEST(a part is committed once) {
  commit();
  CAF_CHECK(fails_check("!stored.is_committed()", [this] {
    commit();
  }));
}

CAF_TEST(a part holds its locks until it is committed or removed) {
  rows.notes().locks.unlock({"k"});
  CAF_CHECK(fails_check("is_locked", [this] {
    commit();
  }));
  CAF_CHECK(fails_check("is_locked", [this] {
    table.remove(id);
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace intent_table_test
