// Large strings that are stored in pieces.

#define CAF_SUITE core.string_pieces

#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace string_pieces_test {

using namespace covey::core;

namespace {

struct fixture : test::executor_fixture {
  fixture() {
    procedures = redis_data_procedures();
    procedures.add(row_procedure("rename", on_rows::rename));
    procedures.add(row_procedure("copy", on_rows::copy));
    options.procedures = &procedures;
  }

  std::string scanned_value(uint64_t pin) {
    page_request all;
    all.snapshot = pin;
    return decode_page_result(run(all).bytes)
      .value()
      .entries.at(0)
      .second.value.value();
  }

  procedure_table procedures;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(pieces give the same replies as whole values) {
  std::mt19937_64 random{1};
  std::map<std::string, value_state> model;
  auto near_a_border = [&random] {
    return static_cast<int64_t>(random() % 12 * 4096 + random() % 5) - 2;
  };
  context.limits.value_bytes = 50'000;
  size_t most_rows = 0;
  for (int i = 0; i < 10'000; ++i) {
    auto key = std::to_string(random() % 3);
    auto at = std::to_string(near_a_border());
    auto bit = std::to_string(8 * near_a_border()
                              + static_cast<int64_t>(random() % 8));
    auto from_end = std::to_string(-near_a_border());
    std::string text(random() % 3 * 3000 + random() % 3,
                     static_cast<char>(random() % 3));
    const std::vector<line> choices{
      {"setbit", key, bit, std::to_string(random() % 3)},
      {"getbit", key, bit},
      {"setrange", key, at, text},
      {"append", key, text},
      {"getrange", key, at, from_end},
      {"getrange", key, from_end, at},
      {"strlen", key},
      {"get", key},
      {"bitcount", key},
      {"bitpos", key, "1"},
      {"bitfield", key, "incrby", "u16", bit, "77"},
      {"getset", key, std::string(random() % 40'000, 'g')},
      {"pexpire", key, "60"},
      {"persist", key},
      {"pttl", key},
      {"incr", key},
      {random() % 2 == 0 ? "del" : "type", key},
      {"sadd", key, "member"}};
    const auto& command = choices[random() % choices.size()];
    auto& state = model[key];
    if (state.expires_at_ms != 0 && state.expires_at_ms <= context.now_ms)
      state = {};
    auto expected
      = test::call_on_value(command, state, {context.now_ms, 50'000});
    CAF_REQUIRE(encode(call(command)) == encode(expected));
    context.now_ms += random() % 2;
    if (random() % 5 == 0)
      commit();
    if (random() % 50 == 0)
      finish_chores();
    most_rows = std::max(most_rows, stored.count("d"));
  }
  CAF_CHECK_GREATER(most_rows, 20U);
  call({"del", "0", "1", "2"});
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d") + stored.count("g"), 0U);
}

CAF_TEST(a partial write reads and writes one piece) {
  call({"set", "k", std::string(1'000'000, 'x')});
  call({"setbit", "k", "0", "1"});
  commit();
  context.limits.bytes_read = 20'000;
  for (const auto& command :
       {line{"setbit", "k", "4000000", "1"},
        line{"setrange", "k", "700000", "text"}, line{"append", "k", "end"}}) {
    CAF_CHECK(!call(command).is_error());
    CAF_CHECK_LESS(commit().size(), 4500U);
  }
  CAF_CHECK_EQUAL(call({"getrange", "k", "699999", "700004"}).text, "xtextx");
  CAF_CHECK_EQUAL(call({"strlen", "k"}).number, 1'000'003);
}

CAF_TEST(a partial write does not bring back an expired value) {
  call({"set", "k", std::string(20'000, 'x'), "px", "10"});
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"append", "k", "new"}).number, 3);
}

CAF_TEST(pieces can be renamed and copied and read through a pin) {
  call({"setrange", "a", "100000", "old"});
  auto value = call({"get", "a"}).text;
  call({"rename", "a", "b"});
  finish_chores();
  run(pin_request{5});
  call({"setrange", "b", "99999", "newer"});
  call({"setrange", "b", "0", "first"});
  CAF_CHECK(scanned_value(5) == value);
  call({"copy", "b", "c"});
  call({"del", "b"});
  finish_chores();
  CAF_CHECK(scanned_value(5) == value);
  CAF_CHECK(scanned_value(0)
            == value.replace(0, 5, "first").replace(99'999, 4, "newer"));
}

CAF_TEST(a full disk refuses to fill the holes of a string) {
  call({"setbit", "k", "800000", "1"});
  context.disk_full = true;
  CAF_CHECK(call({"setbit", "k", "7", "1"}).is_error());
  CAF_CHECK_EQUAL(call({"setbit", "k", "800000", "0"}).number, 1);
  CAF_CHECK_EQUAL(call({"del", "k"}).number, 1);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace string_pieces_test
