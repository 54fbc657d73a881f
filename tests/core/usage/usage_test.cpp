#define CAF_SUITE core.usage

#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/usage/partition_ledger.hpp"
#include "covey/core/usage/quota_rules.hpp"
#include "covey/core/usage/record_ledger.hpp"
#include "covey/core/usage/usage_collector.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace usage_test {

using namespace covey::core;

epoch make_epoch(uint32_t members) {
  epoch result;
  result.id = {1, 1};
  result.cluster = "test";
  for (uint32_t i = 1; i <= members; ++i) {
    auto& m = result.members.emplace_back();
    m.id = {i, i};
    m.name = "n" + std::to_string(i);
    m.host = "127.0.0.1";
    m.port = static_cast<uint16_t>(7000 + i);
    m.rack = "r1";
    m.data_centre = "dc1";
  }
  for (const auto* name : {"a", "b", "c"}) {
    auto& ks = result.keyspaces.emplace_back();
    ks.name = name;
    ks.replication = {3, {}};
  }
  return result;
}

keyspace_usage total_of(const epoch& x, const std::vector<data_count>& counts) {
  usage_collector collector;
  for (uint64_t now_ms : {0, 1000, 2000})
    for (size_t m = 0; m < counts.size(); ++m)
      collector.add(static_cast<member_index>(m),
                    {{keyspace_id("a"), counts[m], 2}}, now_ms);
  auto totals = collector.totals(x, 2000).value_or(usage_list{{}});
  return totals.front();
}

constexpr uint64_t megabyte = 1 << 20;

record_usage usage_of_value(uint64_t bytes, uint64_t stamp,
                            uint64_t expires_at_ms, uint64_t emptied_us = 0) {
  record x;
  auto& s = x.siblings.emplace_back();
  s.stamp = stamp;
  s.expires_at_ms = expires_at_ms;
  return usage_of(x, bytes, emptied_us);
}

CAF_TEST(a ledger is exact although records change during its scans) {
  std::mt19937_64 random{7};
  std::map<std::string, record_usage> rows;
  record_ledger ledger;
  uint64_t passes = 0;
  for (uint64_t turn = 0; turn < 20'000; ++turn) {
    auto now_s = 1 + turn / 100;
    auto key = std::to_string(random() % 200);
    // No record, a tombstone, a value that expires, or one that stays.
    auto kind = random() % 4;
    record_usage next{kind == 0 ? 0 : 1 + random() % 99,
                      kind < 2    ? 0
                      : kind == 2 ? now_s + random() % 5
                                  : UINT64_MAX};
    ledger.apply({1, key.size(), key < ledger.cursor(), rows[key], next});
    rows[key] = next;
    if (auto i = rows.lower_bound(ledger.cursor()); i != rows.end()) {
      ledger.add_scanned(i->first, {1, i->first.size(), true, {}, i->second});
    } else {
      ledger.end_scan();
      ++passes;
    }
    auto count = ledger.count(1, {1, 1, 1, 1}, now_s);
    data_count expected;
    for (const auto& [name, x] : rows)
      if (ledger.has_counts() || name < ledger.cursor()) {
        expected.keys += x.expiry_s > now_s ? 1 : 0;
        (x.expiry_s > now_s ? expected.bytes : expected.garbage_bytes)
          += x.bytes;
      }
    if (count.keys != expected.keys || count.bytes != expected.bytes
        || count.garbage_bytes != expected.garbage_bytes)
      CAF_FAIL("wrong count in turn " << turn);
  }
  CAF_CHECK_GREATER(passes, 10U);
}

CAF_TEST(a scan corrects a count that has drifted) {
  record_ledger ledger;
  ledger.restore({});
  ledger.apply({1, 0, false, {}, {900, UINT64_MAX}});
  ledger.add_scanned("k", {1, 0, true, {}, {100, UINT64_MAX}});
  CAF_CHECK_EQUAL(ledger.count(1, {1}, 0).bytes, 900U);
  ledger.end_scan();
  CAF_CHECK_EQUAL(ledger.count(1, {1}, 0).bytes, 100U);
}

CAF_TEST(only the wanted slots count) {
  record_tally tally;
  tally.add(0, {100, UINT64_MAX}, 1);
  tally.add(2, {300, UINT64_MAX}, 1);
  CAF_CHECK(!tally.count({1, 0, 1}).is_estimate);
  CAF_CHECK_EQUAL(tally.count({0, 1, 1}).bytes, 300U);
  CAF_CHECK_EQUAL(tally.count({1}).bytes, 100U);
}

CAF_TEST(an expiry time is rounded up by a small part of its TTL) {
  CAF_CHECK_EQUAL(usage_of_value(1, 4'000'000, 4500).expiry_s, 5U);
  auto late_s = usage_of_value(1, 1, 86'400'000).expiry_s - 86'400;
  CAF_CHECK_LESS_OR_EQUAL(late_s, 86'400U / 256);
}

CAF_TEST(emptying a keyspace needs a scan only if a newer value came first) {
  for (uint64_t stamp : {10, 11}) {
    record_ledger ledger;
    ledger.restore({});
    ledger.apply({1, 0, false, {}, usage_of_value(100, stamp, 0)});
    ledger.set_emptied(1, 10);
    auto count = ledger.count(1, {1}, 0);
    CAF_CHECK(count.keys == 0 && count.garbage_bytes == 100);
    CAF_CHECK_EQUAL(ledger.needs_scan(), stamp == 11);
  }
}

CAF_TEST(garbage counts against a quota beyond an allowance) {
  auto total = [](uint64_t keys, uint64_t bytes, uint64_t garbage_bytes) {
    data_count result{keys, bytes, 0, true};
    result.garbage_bytes = garbage_bytes;
    return result;
  };
  // After a restart, the tombstones of deleted data do not fill the quota.
  CAF_CHECK_EQUAL(size_charge{}.update(total(1, 5, 30 * megabyte), 10), 5U);
  size_charge charge;
  charge.update(total(0, 0, 0), 10);
  CAF_CHECK_EQUAL(charge.update(total(1, 5, 10 * megabyte), 10), 5U);
  CAF_CHECK_EQUAL(charge.update(total(1, 5, 20 * megabyte), 10),
                  10 * megabyte + 5);
  CAF_CHECK_EQUAL(charge.update(total(1, 5, 20 * megabyte), 0), 5U);
  // Small keys far beyond the quota become larger tombstones.
  charge.update(total(megabyte, 50 * megabyte, 0), 10);
  charge.update(total(megabyte / 2, 25 * megabyte, 40 * megabyte), 10);
  CAF_CHECK_EQUAL(charge.update(total(0, 0, 80 * megabyte), 10), 0U);
  // The larger allowance ends with their purge.
  charge.update(total(0, 0, 0), 10);
  CAF_CHECK_EQUAL(charge.update(total(0, 0, 20 * megabyte), 10), 10 * megabyte);
}

CAF_TEST(the partitions share the size quota as the limit of their feeds) {
  keyspace ks;
  ks.partitions = 4;
  ks.feed.content = feed_content::both;
  CAF_CHECK_EQUAL(settings_of(ks, 0, {}).feed.max_mb, ks.feed.max_mb);
  ks.quota.max_mb = 100;
  CAF_CHECK_EQUAL(settings_of(ks, 0, {}).feed.max_mb, 25U);
  ks.quota.max_mb = 1;
  CAF_CHECK_EQUAL(settings_of(ks, 0, {}).feed.max_mb, 1U);
}

struct no_rows : row_reader {
  std::optional<std::string_view> get(std::string_view) override {
    return std::nullopt;
  }
  void scan(std::string_view, std::string_view, const row_visitor&) override {}
  void scan_backwards(std::string_view, std::string_view,
                      const row_visitor&) override {}
  bool failed() const override {
    return false;
  }
};

/// Loads and stores the ledger in each call, as the write-out does.
struct partition {
  void write(const std::string& key, std::optional<std::string> value) {
    partition_ledger ledger{rows};
    ledger.note(rows, key, value);
    rows.put(key, std::move(value));
    rows.put(std::string{partition_ledger_row}, ledger.encode());
  }
  void set_keys(uint64_t keys) {
    write(std::string{row_key::totals},
          encode(partition_totals{1, 0, 0, keys}));
  }
  bool scan(uint64_t budget) {
    partition_ledger ledger{rows};
    auto step = ledger.scan(rows, budget);
    rows.put(std::string{partition_ledger_row}, ledger.encode());
    return step.ends_pass;
  }
  partition_size size(bool shares_elements = false) {
    return partition_ledger{rows}.size(0, shares_elements);
  }

  no_rows nothing;
  row_layer rows{nothing};
};

CAF_TEST(the size of a partition is exact although rows change during scans) {
  std::mt19937_64 random{7};
  partition x;
  x.set_keys(1000);
  std::map<std::string, uint64_t> sizes;
  uint64_t bytes = 0;
  uint64_t passes = 0;
  for (int turn = 0; turn < 3000; ++turn) {
    auto name = std::to_string(random() % 50);
    auto key = turn % 2 == 0 ? row_key::head(0, 0, name)
                             : row_key::elements(0, 1) + name;
    std::optional<std::string> value;
    if (random() % 3 != 0)
      value.emplace(random() % 300, 'v');
    bytes -= sizes[key];
    bytes += sizes[key] = value ? key.size() + value->size() : 0;
    x.write(key, value);
    if (turn > 100 && x.scan(work_of_seek + 3))
      ++passes;
    if (x.size().bytes != (passes > 0 ? bytes : 0))
      CAF_FAIL("wrong size in turn " << turn);
  }
  CAF_CHECK_GREATER(passes, 10U);
}

CAF_TEST(a dropped range is subtracted once whatever follows a crash) {
  partition x;
  x.set_keys(1);
  auto prefix = row_key::elements(0, 1);
  x.write(row_key::head(0, 0, "k"), "head");
  CAF_REQUIRE(x.scan(1'000'000));
  auto kept = x.size().bytes;
  for (const auto* name : {"a", "b", "c"})
    x.write(prefix + name, "element");
  for (const auto& end :
       {prefix + 'b', prefix_end(prefix), prefix_end(prefix)}) {
    partition_ledger ledger{x.rows};
    ledger.note_drop(x.rows, prefix, end);
    x.rows.put(std::string{partition_ledger_row}, ledger.encode());
  }
  CAF_CHECK_EQUAL(x.size().bytes, kept);
  x.write(prefix + 'a', std::nullopt);
  CAF_CHECK_EQUAL(x.size().bytes, kept);
  CAF_REQUIRE(x.scan(1'000'000));
  CAF_CHECK_EQUAL(x.size().bytes, kept);
}

CAF_TEST(removed keys stop counting before their rows are deleted) {
  partition x;
  x.scan(1000);
  for (const auto* key : {"a", "b", "c", "d"})
    x.write(row_key::head(0, 0, key), std::string(91, 'v'));
  // Deleting cannot remove a result that is kept for retries, so none counts.
  x.write(std::string{row_key::requests}, std::string(9, 'r'));
  x.set_keys(1);
  CAF_CHECK(x.size().keys == 1 && x.size().bytes == 100);
  x.write(row_key::elements(0, 1), std::string(986, 'e'));
  CAF_CHECK_EQUAL(x.size(true).bytes, 600U);
  x.set_keys(0);
  CAF_CHECK_EQUAL(x.size().bytes, 0U);
}

CAF_TEST(a write that bypasses the ledger of a partition voids it) {
  partition x;
  x.scan(1000);
  x.set_keys(1);
  CAF_CHECK(partition_ledger{x.rows}.has_count());
  x.rows.put(std::string{row_key::totals},
             encode(partition_totals{2, 0, 0, 1}));
  CAF_CHECK(!partition_ledger{x.rows}.is_active());
}

CAF_TEST(each partition counts once however many replicas report it) {
  auto x = make_epoch(4);
  x.keyspaces[0].policy = conflict_policy::linearizable;
  x.keyspaces[0].partitions = 2;
  auto of = [](std::vector<partition_size> sizes, uint64_t layout = 0) {
    return data_count{0, 0, 0, false, false, std::move(sizes), layout};
  };
  // One replica lags, and partition 2 is the target of a pending split.
  auto total = total_of(x, {of({{0, 9, 900}, {2, 5, 500}}), of({{0, 50, 5000}}),
                            of({{0, 9, 900}, {1, 1, 10}})})
                 .data;
  CAF_CHECK(total.is_complete && total.keys == 10 && total.bytes == 910);
  total = total_of(x, {of({{0, 9, 900}}), of({{1, 1, 10}}, 1)}).data;
  CAF_CHECK(!total.is_complete && total.bytes == 900);
}

CAF_TEST(a missing member does not inflate a keyspace with hash tags) {
  auto x = make_epoch(4);
  x.keyspaces[0].hash_tags = true;
  data_count with_the_big_slot{1, 900, slot_count * 3 / 4};
  CAF_CHECK_EQUAL(total_of(x, {3, with_the_big_slot}).data.bytes, 900U);
  CAF_CHECK_EQUAL(total_of(x, {2, {1, 900, slot_count}}).data.bytes, 900U);
}

CAF_TEST(the last complete total bridges a gap of a minute) {
  held_total total;
  total.update({9, 900, 0, true}, 1000);
  CAF_CHECK_EQUAL(total.update({4, 400}, 60'000).bytes, 900U);
  CAF_CHECK_EQUAL(total.update({20, 2000}, 60'000).bytes, 2000U);
  CAF_CHECK_EQUAL(total.update({4, 400}, 61'000).bytes, 400U);
}

CAF_TEST(the report of a silent member stops counting) {
  auto x = make_epoch(3);
  auto report = [](uint64_t bytes) {
    return usage_list{{keyspace_id("a"), {1, bytes, slot_count}}};
  };
  usage_collector collector;
  collector.add(1, report(900), 0);
  CAF_CHECK(!collector.totals(x, 0));
  std::vector<uint64_t> sizes;
  for (uint64_t now_ms = 2000; now_ms <= 4000; now_ms += 2000) {
    collector.add(0, report(100), now_ms);
    auto totals = collector.totals(x, now_ms).value_or(usage_list(2));
    sizes.push_back(totals[0].data.bytes);
    CAF_CHECK(!totals[1].data.is_complete);
  }
  CAF_CHECK(sizes == std::vector<uint64_t>({500, 100}));
}

CAF_TEST(a report survives its encoding and is refused when it is cut off) {
  auto bytes = encode_usage(
    usage_list{{7, {1, 2, 3, false, true, {{6, 7, 8}}, 9, 11}, 4, true, 5}});
  CAF_CHECK_EQUAL(encode_usage(decode_usage(bytes).value_or(usage_list{})),
                  bytes);
  for (size_t size = 0; size < bytes.size(); ++size)
    CAF_CHECK(!decode_usage(bytes.substr(0, size)));
  CAF_CHECK(decode_usage(bytes + "later fields"));
}

CAF_TEST(a split leaves its source the lowest keys of its tables) {
  partition x;
  x.scan(1000);
  std::vector<std::string> rows;
  for (auto table : {'\x81', '\x82', '\x83'})
    for (auto key : {'a', 'b'})
      rows.push_back(
        row_key::head(0, 0, std::string{"{\x80\x80\x80\x80"} + table + key));
  for (const auto& row : rows)
    x.write(row, std::string(100 - row.size(), 'v'));
  x.set_keys(3);
  auto tables = x.size().tables;
  CAF_REQUIRE_EQUAL(tables.size(), 3U);
  CAF_CHECK(tables[0].bytes == 200 && tables[1].bytes == 100
            && tables[2].bytes == 0);
  for (const auto& row : rows)
    x.write(row, std::nullopt);
  CAF_CHECK(x.size().tables.empty());
}

CAF_TEST(tables have the sizes of the median replica and the rates of all) {
  auto x = make_epoch(4);
  auto& ks = x.keyspaces.front();
  ks.policy = conflict_policy::linearizable;
  ks.partitions = 1;
  ks.layout.is_ordered = true;
  ks.table_max_rate = "Orders=100,*=5";
  keyspace_usage lagging{keyspace_id("a")};
  lagging.data.partitions = {{0, 1, 10}};
  auto row = lagging;
  // The second table has been deleted.
  row.data.partitions = {{0, 9, 90, {{1, 2, 30, "Orders"}, {2, 3, 40}}}};
  row.table_rates[1] = {7, true};
  usage_collector collector;
  for (uint64_t now_ms : {0, 2000})
    for (member_index m = 0; m < 4; ++m)
      collector.add(
        m, decode_usage(encode_usage({m == 0 ? lagging : row})).value(),
        now_ms);
  auto total
    = decode_usage(encode_usage(collector.totals(x, 2000).value()))->front();
  CAF_REQUIRE_EQUAL(total.data.tables.size(), 1U);
  auto table = total.data.tables.front();
  CAF_CHECK(table.name == "Orders" && table.items == 2 && table.bytes == 30);
  auto rate = total.table_rates[1];
  CAF_CHECK(rate.rate == 21 && rate.is_throttled
            && rate.member_millirate == 33'333);
  held_total held;
  held.update(total.data, 0);
  CAF_CHECK_EQUAL(held.update({9, 900}, 1000).tables.size(), 1U);
}

CAF_TEST(only an ordered keyspace leaves streams out of its total) {
  auto x = make_epoch(1);
  auto& ks = x.keyspaces[0];
  ks.policy = conflict_policy::linearizable;
  ks.partitions = 1;
  keyspace_usage row{keyspace_id("a")};
  // The second table has been deleted.
  row.data.partitions
    = {{0, 9, 900, {{1, 2, 30, "Orders", {}, 500}, {2, 0, 0, "", {}, 300}}}};
  row.is_stream_trimmed = row.table_rates[1].is_stream_trimmed = true;
  usage_collector collector;
  for (uint64_t now_ms : {0, 2000})
    collector.add(0, decode_usage(encode_usage({row})).value(), now_ms);
  CAF_CHECK(collector.totals(x, 2000)->front().data.bytes == 900);
  ks.layout.is_ordered = true;
  auto total
    = decode_usage(encode_usage(collector.totals(x, 2000).value()))->front();
  CAF_CHECK(total.data.bytes == 100 && total.data.stream_bytes == 800);
  CAF_CHECK_EQUAL(total.data.tables.at(0).stream_bytes, 500U);
  CAF_CHECK(total.is_stream_trimmed && total.table_rates[1].is_stream_trimmed);
}

CAF_TEST(a report has the parts of each table) {
  keyspace_usage row;
  row.data.tables = {{1, 2, 30, "Orders", {{0, 2, 10}, {4, 1, 5}}}};
  auto report = decode_usage(encode_usage({row})).value();
  CAF_CHECK(report.at(0).data.tables.at(0).parts.at(1).bytes == 5);
}

CAF_TEST(a listed table does not get the default quota) {
  keyspace ks;
  ks.table_max_mb = "Orders=0,*=50";
  ks.table_max_rate = "Orders=7";
  table_quota_list quotas{ks};
  CAF_CHECK(quotas.of("Orders") == (keyspace_quota{0, 7}));
  CAF_CHECK(quotas.of("Other") == (keyspace_quota{50, 0}));
}

CAF_TEST(busy members divide what the others leave of the rate) {
  constexpr auto unlimited = UINT64_MAX;
  CAF_CHECK_EQUAL(rate_per_member(600, {}), 600);
  CAF_CHECK_EQUAL(rate_per_member(600, {0, 100, 30}), 570);
  CAF_CHECK_EQUAL(rate_per_member(600, {unlimited, 20, unlimited}), 290);
  CAF_CHECK_EQUAL(rate_per_member(600, {unlimited, 500, unlimited}), 200);
}

CAF_TEST(a sender gets the rate and a burst by refusals or by pauses) {
  constexpr uint64_t second_ns = 1'000'000'000;
  for (auto can_pause : {false, true}) {
    uint64_t admitted = 0;
    uint64_t refused = 0;
    uint64_t paid_ns = 0;
    for (uint64_t now_ns = 0; now_ns < 20 * second_ns; now_ns += 100'000) {
      auto turn = take_from_rate(paid_ns, now_ns, 500, can_pause);
      ++(turn ? admitted : refused);
      if (turn) {
        paid_ns = turn->paid_until_ns;
        now_ns += turn->pause_ns;
      }
    }
    CAF_CHECK(admitted >= 10'490 && admitted <= 10'510);
    CAF_CHECK_EQUAL(refused == 0, can_pause);
  }
  CAF_CHECK(!take_from_rate(6 * second_ns, 0, 500, true));
}

CAF_TEST(a scan is fast only while a count is missing) {
  scan_pace pace{320'000};
  uint64_t now_us = 1'000'000;
  auto work_per_s = [&](uint64_t seconds, bool is_urgent, bool ends_pass) {
    uint64_t work = 0;
    for (uint64_t i = 0; i < seconds * 10; ++i, now_us += 100'000)
      for (; pace.is_due(now_us, is_urgent); work += 8000)
        pace.finish({8000, ends_pass}, now_us);
    return work / seconds;
  };
  CAF_CHECK_EQUAL(work_per_s(100, true, false) / 10'000, 32U);
  CAF_CHECK_EQUAL(work_per_s(500, false, false), 0U);
  CAF_CHECK_EQUAL(work_per_s(1000, false, false) / 1000, 10U);
  // One more step ends the pass, and the next begins hours later.
  CAF_CHECK_EQUAL(work_per_s(8000, false, true), 1U);
}

CAF_TEST(an epoch keeps a quota) {
  auto x = make_epoch(3);
  auto plain = epoch_hash(x);
  x.keyspaces[1].quota = {10, 20};
  CAF_CHECK_NOT_EQUAL(epoch_hash(x), plain);
  auto decoded = decode_epoch(encode(x)).value_or(make_epoch(3));
  CAF_CHECK(decoded.keyspaces[1].quota == x.keyspaces[1].quota);
}

} // namespace usage_test
