// Tickets, and the reuse of a table's rows.

#define CAF_SUITE messages.request_table

#include "covey/messages/request_table.hpp"

#include <caf/test/unit_test.hpp>

#include <functional>

namespace request_table_test {

using covey::request_table;
using covey::ticket;

CAF_TEST(a ticket finds only its own request) {
  request_table<int> table;
  ticket first;
  *table.add(first) = 7;
  table.remove(first);
  CAF_CHECK(table.find({first.index, first.generation + 1}) == nullptr);
  ticket second;
  CAF_CHECK_EQUAL(*table.add(second), 0);
  CAF_CHECK_EQUAL(second.index, first.index);
  CAF_CHECK(table.find(first) == nullptr);
  table.remove(first);
  CAF_CHECK_EQUAL(table.size(), 1u);
}

CAF_TEST(rows are reused after more removals than memory is kept for) {
  constexpr uint32_t count = 10'000;
  request_table<uint32_t> table;
  for (int round = 0; round < 3; ++round) {
    for (uint32_t i = 0; i < count; ++i) {
      ticket t;
      auto* request = table.add(t);
      *request = t.index;
    }
    uint32_t found = 0;
    table.each([&](const ticket& t, uint32_t index) {
      found += index == t.index && index < count ? 1 : 0;
      table.remove(t);
    });
    CAF_CHECK_EQUAL(found, count);
    CAF_CHECK_EQUAL(table.size(), 0u);
  }
}

CAF_TEST(the destructor of a request may add others) {
  struct request {
    ~request() {
      if (on_end)
        on_end();
    }
    std::function<void()> on_end;
  };
  request_table<request> table;
  ticket first;
  ticket second;
  table.add(first)->on_end = [&] {
    table.add(second);
  };
  table.remove(first);
  CAF_CHECK_NOT_EQUAL(second.index, first.index);
  CAF_CHECK(table.find(second) != nullptr);
  CAF_CHECK_EQUAL(table.size(), 1u);
}

} // namespace request_table_test
