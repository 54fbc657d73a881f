// Large strings that are stored in pieces.

#define CAF_SUITE core.string_pieces

#include "covey/core/redis/hyperloglog.hpp"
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
      {"set", key, std::string(random() % 12'000, 's'), "keepttl", "get"},
      {"set", key, text, "ifeq", std::string(5000, 's')},
      {"getex", key, "px", "70"},
      {"pexpire", key, "60"},
      {"persist", key},
      {"pttl", key},
      {random() % 2 == 0 ? "incrby" : "incrbyfloat", key, "2"},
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
  commit();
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

CAF_TEST(commands on the key of a large value neither read nor log the value) {
  std::string value(1'000'000, 'x');
  call({"set", "k", value});
  call({"hset", "h", "field", value});
  commit();
  context.limits.bytes_read = 10'000;
  for (const auto& command :
       std::vector<line>{{"exists", "k"},
                         {"type", "k"},
                         {"ttl", "k"},
                         {"strlen", "k"},
                         {"getrange", "k", "500", "599"},
                         {"expire", "k", "90"},
                         {"persist", "k"},
                         {"setnx", "k", "v"},
                         {"bitpos", "k", "1"},
                         {"bitfield", "k", "incrby", "u8", "80000", "1"},
                         {"rename", "k", "other"},
                         {"del", "other"},
                         {"hexists", "h", "field"},
                         {"hstrlen", "h", "field"},
                         {"hsetnx", "h", "field", "v"},
                         {"hkeys", "h"},
                         {"hdel", "h", "field"}}) {
    CAF_CHECK_EQUAL(command[0] + (call(command).is_error() ? " fails" : ""),
                    command[0]);
    CAF_CHECK_LESS(commit().size(), 12'000U);
  }
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 0U);
}

CAF_TEST(bit counts and searches agree with a walk over the bits) {
  std::mt19937_64 random{2};
  std::string value(80'000, '\0');
  std::fill_n(value.begin() + 9000, 66'000, '\xff');
  for (int i = 0; i < 40; ++i)
    value[random() % value.size()] = static_cast<char>(random());
  call({"set", "k", value});
  auto bit_at = [&value](uint64_t i) {
    return static_cast<uint8_t>(value[i / 8]) >> (7 - i % 8) & 1;
  };
  for (int i = 0; i < 40; ++i) {
    auto first = random() % (8 * value.size());
    auto last = first + random() % (i % 2 == 0 ? 12 : 8 * value.size());
    int64_t ones = 0;
    std::array<int64_t, 2> found{-1, -1};
    for (auto bit = std::min(last + 1, 8 * value.size()); bit-- > first;) {
      ones += bit_at(bit);
      found.at(static_cast<size_t>(bit_at(bit))) = static_cast<int64_t>(bit);
    }
    auto from = std::to_string(first);
    auto to = std::to_string(last);
    CAF_CHECK_EQUAL(call({"bitcount", "k", from, to, "bit"}).number, ones);
    CAF_CHECK_EQUAL(call({"bitpos", "k", "0", from, to, "bit"}).number,
                    found[0]);
    CAF_CHECK_EQUAL(call({"bitpos", "k", "1", from, to, "bit"}).number,
                    found[1]);
  }
}

CAF_TEST(a sketch that is edited in place equals one that is unpacked) {
  hyperloglog model;
  for (int i = 0; i < 1500; ++i) {
    line command{"pfadd", "k"};
    auto changes = false;
    for (int k = 0; k < (i % 100 == 99 ? 100 : 1 + i % 3); ++k) {
      command.push_back(std::to_string(i * (k + 1)));
      changes = model.add(hyperloglog::update_for(command.back())) || changes;
    }
    CAF_REQUIRE_EQUAL(call(command).number, changes ? 1 : 0);
    if (i % 50 != 49)
      continue;
    CAF_REQUIRE(call({"get", "k"}).text == model.encode());
    CAF_REQUIRE_EQUAL(call({"pfcount", "k"}).number, model.count());
  }
  CAF_CHECK_EQUAL(call({"strlen", "k"}).number, 12'304);
}

CAF_TEST(large fields give the same replies as a whole hash) {
  std::mt19937_64 random{3};
  value_state model;
  for (int i = 0; i < 1500; ++i) {
    auto field = std::to_string(random() % 4);
    std::string value(random() % 2 * (random() % 40'000),
                      static_cast<char>(random() % 3));
    const std::vector<line> choices{{"hset", "h", field, value},
                                    {"hsetnx", "h", field, value},
                                    {"hdel", "h", field},
                                    {"hget", "h", field},
                                    {"hstrlen", "h", field},
                                    {"hgetall", "h"},
                                    {"hkeys", "h"},
                                    {"hscan", "h", "0"}};
    const auto& command = choices[random() % choices.size()];
    auto expected = test::call_on_value(command, model, {context.now_ms});
    CAF_REQUIRE(encode(call(command)) == encode(expected));
    if (random() % 10 != 0)
      continue;
    commit();
    finish_chores();
    // Backups read a collection in the same way.
    CAF_REQUIRE(!model.value || scanned_value(0) == *model.value);
  }
  call({"hdel", "h", "0", "1", "2", "3"});
  commit();
  finish_chores();
  CAF_CHECK_EQUAL(stored.count("d"), 0U);
}

CAF_TEST(a large field keeps its expiry and its value under a pin) {
  std::string value(50'000, 'x');
  call({"hset", "h", "large", value, "small", "v"});
  run(pin_request{5});
  auto before = scanned_value(0);
  call({"hset", "h", "large", std::string(30'000, 'y')});
  call({"hpexpire", "h", "10", "fields", "1", "large"});
  CAF_CHECK_EQUAL(call({"hstrlen", "h", "large"}).number, 30'000);
  CAF_CHECK(call({"hget", "h", "large"}).text == std::string(30'000, 'y'));
  context.now_ms += 10;
  CAF_CHECK_EQUAL(call({"hexists", "h", "large"}).number, 0);
  CAF_CHECK(scanned_value(5) == before);
}

CAF_TEST(
  restored functions stay in the head where the last release reads them) {
  run(restore_request{
    std::string{private_key}, std::string(6000, 'f'), 0, false, {}});
  commit();
  CAF_CHECK_EQUAL(stored.count("d"), 1U);
}

CAF_TEST(a field stays whole until the upgrade is finished) {
  context.features = {};
  call({"hset", "h", "field", std::string(50'000, 'x')});
  commit();
  CAF_CHECK_EQUAL(stored.count("d"), 2U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace string_pieces_test
