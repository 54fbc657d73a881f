// Subscriptions, their limits, and surveys of several tables.

#define CAF_SUITE core.subscription_table

#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/pubsub/subscription_survey.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace subscription_table_test {

using namespace covey::core;

CAF_TEST(the pattern index finds what a search of all patterns finds) {
  std::mt19937 random{1};
  auto draw = [&](std::string_view letters) {
    std::string result(random() % 5, ' ');
    for (auto& c : result)
      c = letters[random() % letters.size()];
    return result;
  };
  subscription_table table;
  for (auto i = 0; i < 2'000; ++i) {
    table.add(random() % 20, channel_kind::pattern, draw("aab*?[]\\"));
    if (i % 50 == 0)
      table.remove_client(random() % 20);
    auto channel = draw("aab*");
    std::set<std::string> expected;
    std::set<std::string> found;
    for (const auto& entry : table.all(channel_kind::pattern))
      if (bounded_glob{}.matches(entry.first, channel))
        expected.insert(entry.first);
    for (const auto& match : table.matches(channel, false))
      found.insert(match.entry->first);
    CAF_REQUIRE(found == expected);
  }
}

CAF_TEST(shard channels are separate from channels and patterns) {
  subscription_table table;
  table.add(1, channel_kind::plain, "a");
  table.add(1, channel_kind::pattern, "*");
  table.add(2, channel_kind::shard, "a");
  CAF_CHECK_EQUAL(table.matches("a", false).size(), 2U);
  CAF_CHECK_EQUAL(table.matches("a", true).size(), 1U);
  table.remove(2, channel_kind::plain, "a");
  table.remove_client(1);
  CAF_CHECK(table.matches("a", false).empty());
  CAF_CHECK(!table.contains(1) && table.contains(2));
}

CAF_TEST(wildcards are limited and become available again) {
  subscription_table table;
  auto pattern = [](size_t i) {
    return std::to_string(i) + std::string(512, '?');
  };
  size_t count = 0;
  while (table.add(1, channel_kind::pattern, pattern(count)))
    ++count;
  CAF_CHECK_EQUAL(count, subscription_quota::max_wildcard_bytes / 8 * 7 / 512);
  CAF_CHECK(table.add(2, channel_kind::pattern, pattern(0)));
  table.remove_client(1);
  CAF_CHECK(table.add(2, channel_kind::pattern, pattern(count)));
}

CAF_TEST(no client or user can take all wildcards) {
  subscription_table table;
  size_t patterns = 0;
  auto fill = [&](uint64_t client, const char* user) {
    auto before = patterns;
    for (size_t size : {512, 1})
      while (table.add(client, channel_kind::pattern,
                       std::to_string(patterns) + std::string(size, '?'), user))
        ++patterns;
    return patterns - before;
  };
  fill(1, "greedy");
  CAF_CHECK_GREATER(fill(2, "greedy"), 0U);
  for (uint64_t client = 3; client < 20; ++client)
    fill(client, "greedy");
  CAF_CHECK_EQUAL(fill(20, "greedy"), 0U);
  CAF_CHECK(
    table.add(21, channel_kind::pattern, std::string(1000, '?'), "app"));
}

CAF_TEST(memory is limited) {
  subscription_table table;
  std::string name(1'024, 'x');
  uint64_t client = 0;
  while (table.add(client, channel_kind::plain, name))
    ++client;
  CAF_CHECK_LESS(client * name.size(), subscription_quota::max_bytes);
  CAF_CHECK(table.add(client + 1, channel_kind::plain, name, "other"));
  table.remove_client(client + 1);
  table.remove_client(0);
  CAF_CHECK(table.add(client, channel_kind::plain, name));
}

CAF_TEST(a survey adds subscribers and counts each name once) {
  std::array<subscription_table, 2> tables;
  for (auto& table : tables) {
    table.add(1, channel_kind::plain, "a");
    table.add(1, channel_kind::pattern, "a*");
  }
  tables[1].add(1, channel_kind::plain, "b");
  auto ask = [&](std::vector<std::string> line) {
    subscription_survey survey{std::move(line)};
    for (const auto& table : tables)
      survey.add(survey.report(table));
    return survey.result();
  };
  auto counts = ask({"pubsub", "numsub", "a", "a", "c"}).items;
  CAF_CHECK_EQUAL(counts.at(1).number, 2);
  CAF_CHECK_EQUAL(counts.at(3).number, 2);
  CAF_CHECK_EQUAL(counts.at(5).number, 0);
  CAF_CHECK_EQUAL(ask({"pubsub", "channels"}).items.size(), 2U);
  CAF_CHECK_EQUAL(ask({"pubsub", "channels", "b*"}).items.size(), 1U);
  CAF_CHECK_EQUAL(ask({"pubsub", "numpat"}).number, 1);
  CAF_CHECK(ask({}).is_error());
}

} // namespace subscription_table_test
