// A storage shard that is written to in slots of the test's choice.

#pragma once

#include "covey/tests/actors/storage/trees_fixture.hpp"

namespace covey::test {

/// Of those that these tests write to; the first is 0.
inline constexpr uint16_t last_slot = 3;

struct slots_fixture : trees_fixture {
  replica_op in_slot(replica_op op, uint16_t slot) {
    op.slot = slot;
    return op;
  }
  void put_in(uint16_t slot, const std::string& key) {
    ask({in_slot(operation(replica_verb::put, key, "v"), slot)});
    CAF_REQUIRE(!asker.answers.empty());
    CAF_REQUIRE(asker.answers[0].kind == answer_kind::committed);
  }
  void fill(uint16_t slot, size_t keys) {
    std::vector<replica_op> ops;
    for (size_t i = 0; i < keys; ++i)
      ops.push_back(in_slot(
        operation(replica_verb::put, "key " + std::to_string(i), "v"), slot));
    ask(std::move(ops));
    CAF_REQUIRE_EQUAL(asker.answers.size(), keys);
  }
  /// Until nothing is left to read.
  void finish() {
    for (auto i = 0; i < 1000 && unready() > 0; ++i) {
      tick();
      answer_read();
    }
    do
      tick();
    while (answer_read());
    CAF_REQUIRE_EQUAL(unready(), 0u);
  }
  std::string row_of(uint16_t slot) {
    auto session = config.engine->open_session();
    std::string_view value;
    auto found = session->get(storage::system_table,
                              storage::tree_row(0, group(), slot), value);
    return found == storage::status::ok ? std::string{value} : "none";
  }
};

} // namespace covey::test
