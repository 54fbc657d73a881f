// The change feed at a partition's leader.

#define CAF_SUITE core.feed

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/linearizable/feed_waits.hpp"
#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace feed_test {

using namespace covey::core;

namespace {

using lines = std::vector<std::string>;
using request_kind = feed_request::kind;

/// As in "write k old>new".
std::string describe(const feed_record& x) {
  constexpr std::array kinds{"write", "remove", "expiry", "flush"};
  std::string result
    = x.is_new ? "create" : kinds.at(static_cast<size_t>(x.what));
  for (auto word : {x.key, x.command})
    if (!word.empty())
      result.append(" ").append(word);
  if (x.old_value || x.value)
    result.append(" ")
      .append(x.old_value.value_or(""))
      .append(">")
      .append(x.value.value_or(""));
  return x.omits_values ? result + " omitted" : result;
}

struct fixture : test::executor_fixture {
  fixture() {
    add_key_commands();
    context.feed.content = feed_content::both;
  }

  static feed_request request(request_kind what, feed_position after) {
    return {what, after, 0, {}, {}, 1000};
  }
  feed_page page_of(const feed_request& x) {
    auto result = run(x);
    if (result.status != operation_status::ok)
      CAF_FAIL(result.bytes);
    return decode_feed_page(result.bytes).value();
  }
  feed_position locate() {
    return page_of(request(request_kind::locate, {})).position;
  }
  bool is_lost(feed_position x) {
    return run(request(request_kind::read, x)).status
             == operation_status::cursor_lost
           && run(request(request_kind::wait, x)).status
                == operation_status::cursor_lost;
  }
  /// Reads from `cursor` to the end.
  template <class F>
  void follow(F f, const std::string& key = {},
              const std::string& prefix = {}) {
    for (feed_page page; !page.is_at_end; cursor = page.position) {
      page = page_of({request_kind::read, cursor, 0, key, prefix, 1000});
      if (!page.for_each(f))
        CAF_FAIL("a page is malformed");
    }
  }
  lines news(const std::string& key = {}, const std::string& prefix = {}) {
    lines result;
    follow(
      [&](const feed_position&, const feed_record& x) {
        result.push_back(describe(x));
      },
      key, prefix);
    return result;
  }
  void atomically(std::vector<line> commands) {
    run(command_list{command_mode::atomic, {}, std::move(commands)});
  }
  size_t feed_bytes() const {
    size_t result = 0;
    for (const auto& [key, value] : stored.rows)
      result += key.front() == row_key::feed_chunks.front() ? value.size() : 0;
    return result;
  }

  feed_position cursor;
};

/// A feed whose range the test changes.
struct log_fixture {
  log_fixture() {
    context.era = 7;
    context.now_ms = 1'000'000;
    context.feed.content = feed_content::keys;
    context.feed.retention_s = 10;
    rows.emplace(stored, 0);
  }

  feed_log& log() {
    return rows->feed();
  }
  void elect() {
    log().flush();
    stored.apply(rows->seal(1));
    rows.emplace(stored, 0);
  }
  void write() {
    feed_record x;
    x.key = "k";
    x.version = {context.era, 1};
    x.time_ms = context.now_ms;
    log().follow_settings(context);
    log().append(x);
  }
  void split(uint32_t slot) {
    log().mark_split(context, slot);
    context.end_slot = slot;
  }
  void merge(uint32_t end_slot) {
    CAF_REQUIRE(log().prepare_merge(context));
    log().mark_merge(context, context.end_slot, end_slot, source_end);
    context.end_slot = end_slot;
  }
  feed_page read(feed_position after) {
    const auto& state = log().flush();
    database db{rows->reader(), rows->totals(), context, rows->notes()};
    auto page
      = read_feed_page(db, state, fixture::request(request_kind::read, after));
    CAF_REQUIRE(db.status() == operation_status::ok);
    return page;
  }

  const feed_position source_end{9, 123};
  test::memory_rows stored;
  execution_context context{{}, {0, slot_count}};
  std::optional<leader_rows> rows;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(leader, fixture)

CAF_TEST(each kind of change has a record) {
  call({"set", "a", "1"});
  call({"incr", "a"});
  call({"hset", "h", "f", "v"});
  commit();
  call({"rename", "a", "b"});
  auto renamed = news();
  std::sort(renamed.begin() + 3, renamed.end());
  CAF_CHECK_EQUAL(renamed, (lines{"create a >1", "write a 1>2", "create h hset",
                                  "create b >2", "remove a 2>"}));
  call({"hdel", "h", "f"});
  call({"pexpire", "b", "10"});
  context.now_ms += 10;
  finish_chores();
  call({"set", "c", "3"});
  call({"flushdb"});
  CAF_CHECK_EQUAL(news(), (lines{"remove h hdel", "write b 2>2", "expiry b 2>",
                                 "create c >3", "flush"}));
}

CAF_TEST(the settings choose the values) {
  call({"set", "a", "0"});
  context.feed.content = feed_content::new_values;
  call({"set", "a", "1"});
  context.feed.content = feed_content::keys;
  call({"set", "a", "2"});
  CAF_CHECK_EQUAL(news(), (lines{"create a >0", "write a >1", "write a"}));
}

CAF_TEST(an operation records only its net effect) {
  call({"set", "old", "1", "px", "10"});
  news();
  context.now_ms += 10;
  atomically({{"set", "gone", "1"}, {"del", "gone"}, {"set", "old", "2"}});
  CAF_CHECK_EQUAL(news(), (lines{"expiry old 1>", "create old >2"}));
  atomically(
    {{"set", "x", "1"}, {"flushdb"}, {"incr", "old"}, {"incr", "old"}});
  call({"get", "old"});
  call({"set", "old", "3", "nx"});
  atomically({{"set", "y", "1"}, {"set", std::string(2000, 'k'), "1"}});
  CAF_CHECK_EQUAL(news(), (lines{"flush", "create old >2"}));
}

CAF_TEST(a filter passes its keys and flushes) {
  call({"set", "user:1", "1"});
  call({"set", "user:10", "2"});
  call({"set", "other", "3"});
  call({"flushdb"});
  CAF_CHECK_EQUAL(news("user:1"), (lines{"create user:1 >1", "flush"}));
  cursor = {};
  CAF_CHECK_EQUAL(news({}, "user:"),
                  (lines{"create user:1 >1", "create user:10 >2", "flush"}));
}

CAF_TEST(reading resumes after any record) {
  for (int i = 0; i < 6; ++i) {
    call({"incr", "n"});
    if (i == 2)
      commit();
  }
  std::vector<feed_position> positions;
  follow([&](const feed_position& at, const feed_record&) {
    positions.push_back(at);
  });
  CAF_REQUIRE_EQUAL(positions.size(), 6U);
  for (size_t i = 0; i < positions.size(); ++i) {
    cursor = positions[i];
    CAF_CHECK_EQUAL(news().size(), 5 - i);
  }
}

CAF_TEST(replaying the feed gives the keys after elections and expiry) {
  std::mt19937_64 random{1}; // NOLINT(cert-msc32-c,cert-msc51-cpp)
  std::map<std::string, std::string, std::less<>> copy;
  auto apply = [&](const feed_position&, const feed_record& x) {
    if (x.what == feed_record::kind::flush)
      return copy.clear();
    auto old = copy.extract(std::string{x.key});
    if (old.empty() != x.is_new || (old && old.mapped() != x.old_value))
      CAF_FAIL("the feed has a gap before a record of " << std::string{x.key});
    if (x.what == feed_record::kind::write)
      copy.emplace(x.key, x.value.value());
  };
  auto key = [&] {
    return "k" + std::to_string(random() % 8);
  };
  auto command = [&] {
    auto n = std::to_string(random() % 30'000);
    std::vector<line> all{{"set", key(), n},         {"append", key(), n},
                          {"del", key(), key()},     {"rename", key(), key()},
                          {"setrange", key(), n, n}, {"pexpire", key(), "20"},
                          {"copy", key(), key()},    {"get", key()}};
    return random() % 100 == 0 ? line{"flushdb"} : all[random() % all.size()];
  };
  for (int round = 0; round < 300; ++round) {
    for (auto n = random() % 8; n > 0; --n)
      atomically({command(), command()});
    context.now_ms += random() % 10;
    if (random() % 5 == 0)
      elect();
    finish_chores();
    follow(apply);
    commit();
    for (int i = 0; i < 8; ++i) {
      auto name = "k" + std::to_string(i);
      auto found = copy.find(name);
      if (encode(call({"get", name}))
          != encode(found != copy.end() ? reply::bulk(found->second) : reply{}))
        CAF_FAIL("the copy of " << name << " differs in round " << round);
    }
  }
  CAF_CHECK_GREATER(feed_bytes(), 1'000'000U);
}

CAF_TEST(old records are trimmed and their cursors are lost) {
  context.feed.retention_s = 10;
  auto start = locate();
  call({"set", "a", "1"});
  auto after_first = locate();
  context.now_ms += 9000;
  call({"set", "a", "2"});
  finish_chores();
  CAF_CHECK(!is_lost(start));
  context.now_ms += 3000;
  commit();
  elect();
  finish_chores();
  CAF_CHECK(is_lost(start));
  cursor = after_first;
  CAF_CHECK_EQUAL(news(), lines{"write a 1>2"});
  context.now_ms += 1'000'000;
  finish_chores();
  CAF_CHECK_EQUAL(feed_bytes(), 0U);
  // A reader that has everything never loses its place.
  call({"del", "a"});
  CAF_CHECK_EQUAL(news(), lines{"remove a 2>"});
}

CAF_TEST(trimming keeps up with writes of any size) {
  context.feed.max_mb = 1;
  for (size_t writes : {1, 300}) {
    std::vector<line> commands;
    for (size_t i = 0; i < writes; ++i)
      commands.push_back(
        {"set", "k" + std::to_string(i), std::string(20'000, 'v')});
    for (size_t entry = 0; entry < 5 + 100 / writes; ++entry) {
      atomically(commands);
      leader->do_chores(context, 0);
      commit();
      CAF_REQUIRE_LESS(feed_bytes(), 1'100'000U);
    }
    CAF_CHECK_GREATER(feed_bytes(), 900'000U);
  }
}

CAF_TEST(turning the feed off deletes it and loses its cursors) {
  call({"set", "a", "1"});
  auto before = locate();
  commit();
  context.feed = {};
  CAF_CHECK(run(request(request_kind::read, {})).status
            == operation_status::invalid);
  finish_chores();
  CAF_CHECK_EQUAL(feed_bytes(), 0U);
  context.feed.content = feed_content::keys;
  CAF_CHECK(is_lost(before));
  // A write closes the feed even if no chore has run.
  before = locate();
  context.feed = {};
  call({"set", "a", "2"});
  context.feed.content = feed_content::keys;
  call({"set", "a", "3"});
  CAF_CHECK(is_lost(before));
  CAF_CHECK_EQUAL(news(), lines{"write a"});
}

CAF_TEST(forced recovery loses the cursors beyond the surviving records) {
  call({"set", "a", "1"});
  auto survivor = locate();
  commit();
  call({"set", "a", "2"});
  auto beyond = locate();
  ++context.era;
  elect();
  CAF_CHECK(is_lost(beyond));
  call({"set", "a", "3"});
  call({"set", "a", "4"});
  CAF_CHECK(is_lost(beyond));
  cursor = survivor;
  CAF_CHECK_EQUAL(news(), (lines{"write a 1>3", "write a 3>4"}));
}

CAF_TEST(a pin has the position of its instant) {
  auto position_of = [&](uint64_t pin) {
    return feed_request{request_kind::locate, {}, pin, {}, {}, 0};
  };
  call({"set", "a", "1"});
  run(pin_request{5});
  call({"set", "a", "2"});
  run(pin_request{5});
  commit();
  elect();
  cursor = page_of(position_of(5)).position;
  CAF_CHECK_EQUAL(news(), lines{"write a 1>2"});
  context.feed = {};
  run(pin_request{6});
  context.feed.content = feed_content::keys;
  run(pin_request{6});
  CAF_CHECK(run(position_of(6)).status == operation_status::invalid);
  CAF_CHECK(run(position_of(7)).status == operation_status::invalid);
}

CAF_TEST(a large operation spans partial pages and omits values) {
  std::vector<line> commands;
  for (int i = 0; i < 20; ++i)
    commands.push_back({"set", std::to_string(i), std::string(1 << 20, 'v')});
  atomically(commands);
  size_t values = 0;
  size_t omitted = 0;
  for (feed_page page; !page.is_at_end;) {
    page = page_of(request(request_kind::read, page.position));
    CAF_CHECK_NOT_EQUAL(page.is_partial, page.is_at_end);
    page.for_each([&](const feed_position&, const feed_record& x) {
      values += x.value ? 1 : 0;
      omitted += x.omits_values ? 1 : 0;
    });
  }
  CAF_CHECK_EQUAL(values, 16U);
  CAF_CHECK_EQUAL(omitted, 4U);
}

CAF_TEST(a delete on a full disk is recorded without its value) {
  call({"set", "a", "1"});
  context.disk_full = true;
  CAF_CHECK_EQUAL(call({"del", "a"}).number, 1);
  CAF_CHECK_EQUAL(news(), (lines{"create a >1", "remove a omitted"}));
}

CAF_TEST(records count toward the size of an operation) {
  context.limits.bytes_written = 10'000;
  line mset{"mset"};
  for (int i = 0; i < 5; ++i)
    mset.insert(mset.end(), {std::string(1000, 'k') + std::to_string(i), "v"});
  CAF_CHECK(call(mset).is_error());
  CAF_CHECK_EQUAL(news(), lines{});
  context.feed = {};
  CAF_CHECK(!call(mset).is_error());
}

CAF_TEST(the next record wakes a waiting member once) {
  context.sender = 3;
  auto start = locate();
  CAF_CHECK(page_of(request(request_kind::wait, start)).is_at_end);
  call({"get", "a"});
  CAF_CHECK(leader->take_feed_waiters().empty());
  call({"set", "a", "1"});
  CAF_CHECK(leader->take_feed_waiters() == std::set<uint32_t>{3});
  auto page = page_of(request(request_kind::wait, start));
  CAF_CHECK(!page.is_at_end && page.records.empty() && page.position == start);
  call({"set", "a", "2"});
  CAF_CHECK(leader->take_feed_waiters().empty());
}

CAF_TEST(a damaged chunk fails reads of the feed only) {
  call({"set", "a", "1"});
  commit();
  stored.rows.lower_bound(row_key::feed_chunks)->second.pop_back();
  CAF_CHECK(run(request(request_kind::read, {})).status
            == operation_status::storage_failed);
  CAF_CHECK(!call({"set", "a", "2"}).is_error());
}

CAF_TEST(trimming starts a new feed at a chunk that it cannot decode) {
  call({"set", "a", "1"});
  auto position = locate();
  commit();
  stored.rows.lower_bound(row_key::feed_chunks)->second.clear();
  context.now_ms += uint64_t{2} * 86'400'000;
  finish_chores();
  CAF_CHECK(is_lost(position));
  call({"set", "b", "1"});
  CAF_CHECK(news() == lines{"create b >1"});
}

CAF_TEST(a flush of an ordered partition has the bounds of its keys) {
  context.split.is_ordered = true;
  context.split.keys = {"b", "m"};
  call({"set", "c", "1"});
  cursor = locate();
  call({"flushdb"});
  auto before = cursor;
  CAF_CHECK_EQUAL(news("c"), lines{"flush b >m"});
  cursor = before;
  CAF_CHECK_EQUAL(news("m"), lines{});
  auto page = page_of(request(request_kind::locate, {}));
  CAF_CHECK(page.is_ordered && page.first_key == "b" && page.end_key == "m");
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(merges, log_fixture)

CAF_TEST(a feed is silent a retention after its last opening record or mark) {
  auto becomes_silent_in_time = [&] {
    context.now_ms += 9999;
    auto was_silent = log().is_silent(context);
    ++context.now_ms;
    return !was_silent && log().is_silent(context);
  };
  CAF_CHECK(log().is_silent(context) && !log().last_position());
  log().follow_settings(context);
  CAF_CHECK(becomes_silent_in_time());
  write();
  CAF_CHECK(!log().is_silent(context));
  elect();
  CAF_CHECK(becomes_silent_in_time());
  split(50);
  CAF_CHECK(becomes_silent_in_time());
  merge(70);
  CAF_CHECK(becomes_silent_in_time());
  CAF_CHECK(log().last_position() == read({}).position);
  write();
  context.feed = {};
  CAF_CHECK(log().is_silent(context));
}

CAF_TEST(preparing a merge trims up to the last split mark in bounded steps) {
  for (int i = 0; i < 1500; ++i) {
    write();
    log().flush();
  }
  // Labels have no order.
  split(3);
  split(9);
  auto mark = log().last_position();
  write();
  CAF_CHECK(!log().prepare_merge(context));
  elect();
  CAF_CHECK(log().prepare_merge(context) && log().prepare_merge(context));
  CAF_CHECK(log().flush().trimmed == mark);
  CAF_CHECK_EQUAL(rows->reader().get(feed_chunk_key(1, mark)).has_value(),
                  false);
  auto page = read({});
  CAF_CHECK(page.end_slot == 9 && page.is_at_end && !page.records.empty());
}

CAF_TEST(a merge mark wakes waiters and ends a page) {
  write();
  split(50);
  auto before = log().last_position();
  write();
  log().add_waiter(3);
  merge(70);
  CAF_CHECK(log().take_woken() == std::set<uint32_t>{3});
  write();
  split(50);
  elect();
  auto page = read(before);
  CAF_CHECK(page.merged_slot == 50 && page.merged_end_slot == 70
            && page.merged_position == source_end);
  CAF_CHECK(!page.is_at_end && page.split_slot == 0);
  page = read(page.position);
  CAF_CHECK(page.is_at_end && page.split_slot == 50 && page.merged_slot == 0);
  CAF_CHECK_EQUAL(read({}).end_slot, 70U);
}

CAF_TEST(a merge mark outlasts the retention until a record follows) {
  write();
  split(50);
  auto before = log().last_position();
  merge(70);
  context.now_ms += 20'000;
  log().trim(context, 50);
  CAF_CHECK_EQUAL(read(before).merged_slot, 50U);
  auto page = read({});
  CAF_CHECK(page.merged_slot == 0 && page.end_slot == 70 && page.is_at_end);
  write();
  log().flush();
  context.now_ms += 20'000;
  CAF_CHECK_EQUAL(log().trim(context, 50), 2U);
  CAF_CHECK_EQUAL(read({}).end_slot, 70U);
}

CAF_TEST(a merge that was not prepared closes the feed) {
  write();
  split(50);
  log().mark_merge(context, 50, 70, source_end);
  CAF_CHECK(!log().last_position());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a wait ends with a notice or at its time limit) {
  feed_waits waits;
  const partition_id first{1, 0};
  const partition_id second{1, 1};
  feed_page page;
  page.is_at_end = true;
  waits.add(first, 1, 100);
  waits.add(second, 2, 100);
  waits.add(first, 3, 100);
  waits.add(first, 4, 100);
  CAF_CHECK(waits.begin(first, 1, &page) && waits.begin(second, 2, &page));
  CAF_CHECK(!waits.begin(first, 4, nullptr));
  auto woken = waits.wake(first);
  CAF_CHECK(woken.size() == 1 && woken[0].first == 1
            && !woken[0].second.is_at_end);
  // The notice has overtaken this response.
  CAF_CHECK(!waits.begin(first, 3, &page) && !page.is_at_end);
  CAF_CHECK(waits.expire(99).empty());
  auto expired = waits.expire(100);
  CAF_CHECK(expired.size() == 1 && expired[0].second.is_at_end);
}

CAF_TEST(epochs and logs store the settings) {
  epoch first;
  first.id = {1, 1};
  first.cluster = "test";
  first.members.push_back(test::make_member("n1"));
  auto& ks = first.keyspaces.emplace_back();
  ks.name = "default";
  ks.replication.total = 1;
  alter_keyspace change;
  change.name = ks.name;
  change.feed = {feed_content::both, max_feed_retention_s, max_feed_mb};
  CAF_CHECK(!make_next(first, change).next);
  ks.policy = conflict_policy::linearizable;
  auto on = make_next(first, change).next.value();
  const auto& altered = on.keyspaces.front();
  CAF_CHECK(decode_epoch(encode(on)).value().keyspaces.front().feed
            == altered.feed);
  auto settings = settings_of(altered, 0, {UINT64_MAX, UINT64_MAX});
  settings.default_ttl_s = max_default_ttl_s;
  auto effects = effects_of(settings);
  CAF_CHECK_LESS_OR_EQUAL(effects.size(), max_settings_effects_bytes);
  test::memory_rows rows;
  rows.apply(effects);
  CAF_CHECK(read_settings(rows).feed == altered.feed);
  change.feed = {{}, {}, 5};
  CAF_CHECK(!make_next(first, change).next);
}

} // namespace feed_test
