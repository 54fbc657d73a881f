// Ordered keyspaces: boundaries, scans and splits between keys.

#define CAF_SUITE core.ordered

#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/core/cluster/changes/keyspace_fixture.hpp"

#include <random>
#include <set>

namespace ordered_test {

using namespace covey::core;
using key_list = std::vector<std::string>;

namespace {

struct ordered_keyspace : test::keyspace_fixture {
  ordered_keyspace() : keyspace_fixture(true) {}

  operation_result read_page(const key_span& keys, bool is_reverse,
                             uint32_t limit = 0) {
    range_request x{{}, keys, is_reverse, limit};
    x.page.max_bytes = 1000;
    return run_on(is_reverse ? partition_before(ks(), keys.end)
                             : partition_with_key(ks(), keys.first),
                  x);
  }
  /// Ends early at a lock.
  key_list scan(key_span keys, bool is_reverse, uint32_t limit = 0) {
    key_list result;
    while (auto page
           = decode_page_result(read_page(keys, is_reverse, limit).bytes)) {
      CAF_CHECK(limit == 0 || page->entries.size() <= limit);
      for (const auto& x : page->entries)
        result.push_back(x.first);
      if (page->next_slot != 0)
        break;
      if (is_reverse)
        keys.end = page->next_after_key;
      else
        keys.first = page->next_after_key + '\0';
    }
    return result;
  }
  void allow_automatic_splits(uint32_t ops) {
    alter_keyspace change;
    change.name = "default";
    change.splits = {splits_change::mode::automatic, 1, ops};
    decide(change);
  }
};

std::string random_key(std::mt19937_64& random) {
  constexpr std::string_view alphabet{"\0a{}\xff", 5};
  std::string result(1 + random() % 4, '\0');
  for (auto& c : result)
    c = alphabet[random() % alphabet.size()];
  return result;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(ordered_tests, ordered_keyspace)

CAF_TEST(scans agree with a sorted set while partitions split and merge) {
  std::mt19937_64 random{1};
  std::set<std::string> model;
  for (int round = 0; round < 150; ++round) {
    for (int i = 0; i < 4; ++i) {
      call({"sadd", *model.insert(random_key(random)).first, "x"});
      auto doomed = random_key(random);
      CAF_CHECK_EQUAL(call({"del", doomed}).number,
                      static_cast<int64_t>(model.erase(doomed)));
    }
    const auto& added = ks().layout.added;
    if (added.size() > 8)
      merge(added[random() % added.size()].id);
    else if (try_to_decide(begin_split{"default", {}, {}, random_key(random)})
               .empty())
      publish();
    key_span keys{round % 3 == 0 ? "" : random_key(random),
                  round % 2 == 0 ? "" : random_key(random)};
    key_list expected;
    std::copy_if(model.begin(), model.end(), std::back_inserter(expected),
                 [&](const auto& key) {
                   return keys.has(key);
                 });
    auto limit = static_cast<uint32_t>(random() % 4);
    CAF_CHECK(scan(keys, false, limit) == expected);
    CAF_CHECK(scan(keys, true, limit)
              == key_list(expected.rbegin(), expected.rend()));
    for (const auto& key : model)
      CAF_REQUIRE_EQUAL(partition_with_key(ks(), key).id,
                        partition_with_key(ks(), group_of_key(key)).id);
  }
  size_t heads = 0;
  for (auto id : group_ids(ks()))
    heads += sides.at(id).stored.count(row_key::data(0) + 'h');
  CAF_CHECK_EQUAL(heads, model.size());
  CAF_CHECK_GREATER(ks().layout.merges, 20U);
  CAF_CHECK_EQUAL(encode(decode_epoch(encode(now)).value_or(epoch{})),
                  encode(now));
}

CAF_TEST(a scan seeks to its range) {
  for (int i = 1000; i < 3000; ++i)
    call({"set", std::to_string(i), "x"});
  auto& rows = sides.at(0).stored;
  for (auto is_reverse : {false, true}) {
    rows.scanned_rows = 0;
    CAF_CHECK_EQUAL(scan(keys_with_prefix("200"), is_reverse).size(), 10U);
    CAF_CHECK_LESS(rows.scanned_rows, 20U);
  }
}

CAF_TEST(a scan stops at the lock of an absent key) {
  split_after("m");
  call({"set", "a", "1"});
  call({"set", "c", "1"});
  auto running
    = begin({{}, {test::put_step("b", "1"), test::put_step("x", "1")}});
  run_steps(2);
  CAF_CHECK(scan({}, false) == key_list{"a"});
  CAF_CHECK(scan({"", "m"}, true) == key_list{"c"});
  CAF_CHECK(read_page({"n"}, false).status == operation_status::locked);
  result_of(running);
  CAF_CHECK_EQUAL(scan({}, true).size(), 4U);
}

CAF_TEST(a partition refuses a key or a route from before its split) {
  auto old = partition_with_key(ks(), "x");
  split_after("m");
  command_list set{command_mode::atomic, {}, {{"set", "x", "1"}}};
  CAF_CHECK(run_on(old, set).status == operation_status::wrong_range);
  CAF_CHECK(run_on(partition_with_key(ks(), "m"), set).status
            == operation_status::invalid);
  CAF_CHECK_NOT_EQUAL(try_to_decide(begin_split{"default", {}, {}, "m"}), "");
  CAF_CHECK_NOT_EQUAL(try_to_decide(begin_split{"default", {}, 5}), "");
}

CAF_TEST(a partition splits at the key that halves its size) {
  allow_automatic_splits(max_split_ops);
  for (int i = 100; i < 200; ++i)
    call({"hset", "k" + std::to_string(i), "f",
          std::string(i < 120 ? 40'000 : 10'000, 'x')});
  do_chores(0);
  auto report = sides.at(0).leader->report_splits();
  CAF_CHECK(report.advice.key > "k117" && report.advice.key < "k122");
  decide(
    automatic_split(now, ks(), 0, report, {}).split.value_or(begin_split{}));
  publish();
  CAF_CHECK_EQUAL(scan({}, false).size(), 100U);
}

CAF_TEST(load splits between two busy keys but not within a tag) {
  allow_automatic_splits(10);
  auto advice_for = [this](const key_list& keys) {
    for (size_t i = 0; i < 2500; ++i) {
      pass(10);
      call({"get", keys[i % 2]});
    }
    return sides.at(0).leader->report_splits().load.advice.key;
  };
  CAF_CHECK_EQUAL(advice_for({"a", "b"}), boundary_after("a"));
  CAF_CHECK_EQUAL(advice_for({"{t}a", "{t}b"}), "");
}

CAF_TEST(splits reuse the labels that have been free for long) {
  for (const auto* key : {"b", "d", "f"})
    split_after(key);
  merge(1);
  auto reload = [this] {
    now = decode_epoch(encode(now)).value_or(epoch{});
  };
  now.keyspaces.at(0).layout.targets_founded = slot_count - 5;
  reload();
  merge(2);
  reload();
  key_list keys{"a", "c", "e", "g", "i"};
  for (const auto& key : keys)
    call({"set", key, key});
  split_after("b");
  split_after("h");
  // Label 2 has only just been freed, and label 3 is in use.
  CAF_CHECK(group_ids(ks())
            == (std::vector<uint32_t>{0, slot_count + 1, 3, slot_count + 4}));
  CAF_CHECK(range_of_partition(ks(), slot_count + 1)
            == (partition_bounds{1, 3}));
  CAF_CHECK(ks().layout.skipped_labels.empty());
  reload();
  CAF_CHECK(scan({}, false) == keys);
  merge(slot_count + 4);
  CAF_CHECK_EQUAL(call({"get", "i"}).text, "i");
}

CAF_TEST(a label is in the future until its split is published) {
  CAF_CHECK(!is_future_label(ks(), 0) && is_future_label(ks(), 1));
  decide(begin_split{"default", {}, {}, "m"});
  CAF_CHECK(is_future_label(ks(), 1) && is_future_label(ks(), 2));
  publish();
  CAF_CHECK(!is_future_label(ks(), 1));
  merge(1);
  CAF_CHECK(!is_future_label(ks(), 1) && is_future_label(ks(), 2));
}

CAF_TEST(the longest boundaries fit into the logged settings) {
  for (auto first : {'a', 'z'})
    split_after(std::string(1000, first));
  decide(begin_split{"default", {}, {}, std::string(1000, 'm')});
  auto settings = settings_of(ks(), 1, now.id);
  test::memory_rows rows;
  rows.apply(effects_of(settings));
  auto logged = read_settings(rows).split;
  CAF_CHECK(logged.is_ordered && logged.keys.end == settings.split.keys.end);
  CAF_CHECK_EQUAL(logged.split_key.size(), max_boundary_bytes);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace ordered_test
