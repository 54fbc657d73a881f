// Hashes and sets as bytes, and their commands.

#define CAF_SUITE core.collection

#include "covey/core/redis/value_command.hpp"
#include "covey/core/values/collection.hpp"
#include "covey/tests/core/redis/redis_calls.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace collection_test {

using namespace covey::core;

namespace {

std::string run(value_state& state, std::vector<std::string> arguments,
                uint64_t random = 1) {
  arguments.insert(arguments.begin() + 1, "key");
  command_context context;
  context.random = random;
  auto x = test::call_on_value(arguments, state, context);
  std::string result;
  for (const auto& item : x.items)
    result += (result.empty() ? "" : " ")
              + (item.what == reply::kind::integer ? std::to_string(item.number)
                                                   : item.text);
  return x.what == reply::kind::integer ? std::to_string(x.number)
                                        : result + x.text;
}

} // namespace

CAF_TEST(bytes are those of the format) {
  std::string expected{"\x00\xc0\x7e\x59\xfe\x1d\x01\x01\x01"
                       "a"
                       "\x01"
                       "1",
                       12};
  CAF_CHECK_EQUAL(encode_items({{"a", "1"}}, value_kind::hash), expected);
  CAF_CHECK(kind_of(expected) == value_kind::hash);
  auto items = decode_items(expected, value_kind::hash);
  CAF_REQUIRE(items.has_value());
  CAF_CHECK_EQUAL(*find_item(*items, "a"), "1");
  CAF_CHECK(!decode_items(expected, value_kind::set));
  CAF_CHECK(kind_of("text") == value_kind::string);
  CAF_CHECK(kind_of(expected.substr(0, 6)) == value_kind::string);
  // Whatever is damaged is refused, or is another collection.
  for (size_t i = 7; i < expected.size(); ++i) {
    CAF_CHECK(!decode_items(expected.substr(0, i), value_kind::hash));
    auto damaged = expected;
    damaged[i] = '\xff';
    decode_items(damaged, value_kind::hash);
  }
}

CAF_TEST(any string can be packed) {
  auto hash = encode_items({{"a", "1"}}, value_kind::hash);
  auto list = encode_items({{"a", "1"}}, value_kind::list);
  CAF_CHECK(kind_of(list) == value_kind::list);
  for (auto text : {hash, list, encode_items({}, value_kind::hash)})
    for (int depth = 0; depth < 3; ++depth) {
      auto packed = pack_string(text);
      CAF_CHECK(kind_of(packed) == value_kind::string);
      CAF_CHECK_EQUAL(unpack_string(packed), text);
      text = packed;
    }
}

CAF_TEST(values of earlier releases are read as before) {
  auto hash = encode_items({{"a", "1"}}, value_kind::hash);
  CAF_CHECK_EQUAL(unpack_string(hash), hash);
  for (auto kind : {'\0', '\3', '\4', '\5', '\6'}) {
    auto text = hash;
    text[6] = kind;
    CAF_CHECK(kind_of(text) == value_kind::string);
    CAF_CHECK_EQUAL(pack_string(text), text);
    CAF_CHECK_EQUAL(unpack_string(text), text);
  }
}

CAF_TEST(changes are those that were asked for) {
  std::mt19937 random{7};
  std::map<std::string, std::string> expected;
  std::optional<std::string> value;
  for (int i = 0; i < 2'000; ++i) {
    auto items = decode_items(value, value_kind::hash).value();
    std::map<std::string, std::optional<std::string>> wanted;
    for (auto n = random() % 4; n > 0; --n)
      wanted[std::to_string(random() % 20)]
        = random() % 3 == 0 ? std::nullopt
                            : std::optional{std::to_string(random())};
    item_changes changes;
    for (const auto& [field, held] : wanted) {
      changes[field]
        = held ? std::optional<std::string_view>{*held} : std::nullopt;
      if (held)
        expected[field] = *held;
      else
        expected.erase(field);
    }
    auto next = changed(items, changes);
    CAF_REQUIRE_EQUAL(next.size(), expected.size());
    for (const auto& [field, held] : expected)
      CAF_REQUIRE(find_item(next, field) != nullptr
                  && *find_item(next, field) == held);
    value = encode_items(next, value_kind::hash);
  }
}

CAF_TEST(hashes) {
  value_state x;
  CAF_CHECK_EQUAL(run(x, {"hset", "b", "2", "a", "1", "b", "3"}), "2");
  CAF_CHECK_EQUAL(run(x, {"hgetall"}), "a 1 b 3");
  CAF_CHECK_EQUAL(run(x, {"hincrby", "a", "41"}), "42");
  CAF_CHECK_EQUAL(run(x, {"hdel", "b", "c"}), "1");
  CAF_CHECK_EQUAL(run(x, {"type"}), "hash");
  CAF_CHECK_EQUAL(run(x, {"get"}).substr(0, 9), "WRONGTYPE");
  CAF_CHECK_EQUAL(run(x, {"sadd", "m"}).substr(0, 9), "WRONGTYPE");
  CAF_CHECK_EQUAL(run(x, {"hdel", "a"}), "1");
  CAF_CHECK(!x.value);
}

CAF_TEST(sets) {
  value_state x;
  CAF_CHECK_EQUAL(run(x, {"sadd", "c", "a", "b", "a"}), "3");
  CAF_CHECK_EQUAL(run(x, {"sadd", "a"}), "0");
  CAF_CHECK_EQUAL(run(x, {"smembers"}), "a b c");
  CAF_CHECK_EQUAL(run(x, {"srandmember", "5"}), "a b c");
  std::map<std::string, int> drawn;
  for (uint64_t i = 0; i < 3'000; ++i)
    ++drawn[run(x, {"srandmember"}, i)];
  for (const auto& [member, times] : drawn)
    CAF_CHECK(times > 800);
  CAF_CHECK_EQUAL(run(x, {"spop", "1", "2"}), "ERR syntax error");
  CAF_CHECK_EQUAL(run(x, {"srandmember", "1", "2"}), "ERR syntax error");
  CAF_CHECK_EQUAL(run(x, {"spop", "2"}).size(), 3u);
  CAF_CHECK_EQUAL(run(x, {"scard"}), "1");
  run(x, {"spop"});
  CAF_CHECK(!x.value);
}

} // namespace collection_test
