// What the comparison with Redis cannot see of streams: time, costs and items.

#define CAF_SUITE core.streams

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/streams/entry_id.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <iterator>
#include <sstream>

namespace streams_test {

using namespace covey::core;
using namespace std::string_literals;

namespace {

/// Counts reads, and fails the test at a scan.
struct counted_rows final : row_reader {
  explicit counted_rows(row_reader& x) : rows(x) {}

  std::optional<std::string_view> get(std::string_view key) override {
    ++reads;
    return rows.get(key);
  }
  void scan(std::string_view, std::string_view, const row_visitor&) override {
    CAF_FAIL("a command has scanned rows");
  }
  void scan_backwards(std::string_view, std::string_view,
                      const row_visitor&) override {
    CAF_FAIL("a command has scanned rows");
  }
  bool failed() const override {
    return false;
  }

  row_reader& rows;
  size_t reads = 0;
};

std::string text_of(const reply& x) {
  if (x.what == reply::kind::integer)
    return std::to_string(x.number);
  if (!x.has_items())
    return x.what == reply::kind::nil ? "nil" : x.text;
  std::string result;
  for (const auto& item : x.items)
    result += (result.empty() ? "" : " ") + text_of(item);
  return '(' + result + ')';
}

struct fixture : test::executor_fixture {
  static line words_of(const std::string& text) {
    std::istringstream in{text};
    return {std::istream_iterator<std::string>{in}, {}};
  }
  reply send(const std::string& text) {
    return call(words_of(text));
  }
  std::string say(const std::string& text) {
    return text_of(send(text));
  }
  /// The IDs are "1-0" and so on, from `first` on.
  void fill(int first, int count, const std::string& value = "v") {
    for (auto i = first; i < first + count; ++i)
      call({"xadd", "s", std::to_string(i), "f", value});
  }
  /// Returns the rows that `f` reads and writes. Its changes are dropped.
  template <class F>
  size_t rows_touched(F f) {
    commit();
    counted_rows rows{stored};
    leader_notes notes;
    database db{rows, decode_totals(*stored.get(row_key::totals)).value(),
                served(), notes};
    f(db);
    return rows.reads + db.changes().changes().size();
  }
  /// One part of the stream "s" as a value. Advances the cursor.
  std::string next_part(uint64_t& cursor, size_t max_items) {
    collection_part part{max_items};
    rows_touched([&](database& db) {
      cursor = read_part(db, db.find("s").value(), cursor, part);
    });
    return encode_items(part.sorted_items(), value_kind::stream);
  }
  operation_status restore(std::string part) {
    return run(restore_request{"copy", std::move(part), 0, true, "origin"})
      .status;
  }
  /// The `entries-read` and `lag` of the first group of "s".
  std::string progress() {
    auto fields = send("xinfo groups s").items.at(0).items;
    return text_of(fields.at(9)) + ' ' + text_of(fields.at(11));
  }
  /// Runs a command without keeping its changes, and returns its notifications.
  std::string events_of(const std::string& text) {
    std::string result;
    context.records_changes = true;
    rows_touched([&](database& db) {
      test::call_on_rows(db, words_of(text));
      for (const auto& x : db.notes().changes.items())
        result += x.label;
    });
    return result;
  }
  size_t element_rows() {
    commit();
    finish_chores();
    return stored.count(row_key::data(0) + 'e');
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(streams_tests, fixture)

CAF_TEST(IDs increase when the clock of a new leader is behind) {
  CAF_CHECK_EQUAL(say("xadd s * f v"), "1000000-0");
  CAF_CHECK_EQUAL(say("xtrim s maxlen 0"), "1");
  commit();
  context.now_ms = 5;
  elect();
  CAF_CHECK_EQUAL(say("xadd s * f v"), "1000000-1");
  context.now_ms = 1'000'001;
  CAF_CHECK_EQUAL(say("xadd s * f v"), "1000001-0");
}

CAF_TEST(idle times follow the clock and are never negative) {
  fill(1, 2);
  send("xgroup create s g 0");
  send("xreadgroup group g a count 1 streams s >");
  context.now_ms += 30;
  send("xreadgroup group g b streams s >");
  context.now_ms += 10;
  CAF_CHECK_EQUAL(say("xpending s g - + 9"), "((1-0 a 40 1) (2-0 b 10 1))");
  CAF_CHECK_EQUAL(say("xpending s g idle 11 - + 9"), "((1-0 a 40 1))");
  CAF_CHECK_EQUAL(say("xinfo consumers s g"),
                  "((name a pending 1 idle 40 inactive 40) "
                  "(name b pending 1 idle 10 inactive 10))");
  CAF_CHECK_EQUAL(say("xclaim s g c 41 1 2 justid"), "()");
  CAF_CHECK_EQUAL(say("xclaim s g c 40 1 2 idle 7 justid"), "(1-0)");
  CAF_CHECK_EQUAL(say("xautoclaim s g d 8 0"), "(0-0 ((2-0 (f v))) ())");
  CAF_CHECK_EQUAL(say("xpending s g - + 9"), "((1-0 c 7 1) (2-0 d 0 2))");
  context.now_ms -= 100;
  CAF_CHECK_EQUAL(say("xpending s g - + 1"), "((1-0 c 0 1))");
  CAF_CHECK_EQUAL(say("xautoclaim s g a 1 0"), "(0-0 () ())");
}

CAF_TEST(a read or claim that finds nothing creates its consumer once) {
  send("xgroup create s g $ mkstream");
  for (const auto* text : {"xreadgroup group g a streams s >",
                           "xclaim s g b 0 1", "xautoclaim s g c 0 0"}) {
    CAF_CHECK_EQUAL(events_of(text), "txgroup-createconsumer");
    send(text);
    CAF_CHECK_EQUAL(events_of(text), "");
  }
  CAF_CHECK_EQUAL(send("xinfo consumers s g").items.size(), 3U);
  context.disk_full = true;
  CAF_CHECK_EQUAL(say("xreadgroup group g d streams s >"), "nil");
}

CAF_TEST(a retry after waiting replies as the first attempt would) {
  const std::string retry = "xreadgroup|blocked group g a block 0 streams s >";
  CAF_CHECK_EQUAL(say(retry), "NOGROUP No such key 's' or consumer group 'g' "
                              "in XREADGROUP with GROUP option");
  send("set s text");
  CAF_CHECK_EQUAL(say(retry).substr(0, 9), "WRONGTYPE");
  send("del s");
  send("xgroup create s g $ mkstream");
  CAF_CHECK_EQUAL(events_of(retry), "");
  fill(1, 1001);
  CAF_CHECK_EQUAL(send(retry).items.at(1).items.size(), 1001U);
}

CAF_TEST(the lag leaves out unread entries that a trim has deleted) {
  fill(1, 5);
  send("xgroup create s g 0");
  send("xreadgroup group g a count 1 streams s >");
  CAF_CHECK_EQUAL(progress(), "1 4");
  send("xtrim s maxlen 2");
  CAF_CHECK_EQUAL(progress(), "1 2");
  send("xreadgroup group g a count 1 streams s >");
  CAF_CHECK_EQUAL(progress(), "4 1");
  fill(6, 1);
  send("xtrim s maxlen 0");
  CAF_CHECK_EQUAL(progress(), "4 0");
}

CAF_TEST(the lag is unknown until the group has passed a deleted entry) {
  fill(1, 4);
  send("xgroup create s g 0");
  send("xreadgroup group g a count 1 streams s >");
  send("xdel s 2");
  CAF_CHECK_EQUAL(progress(), "1 nil");
  send("xreadgroup group g a streams s >");
  CAF_CHECK_EQUAL(progress(), "4 0");
}

CAF_TEST(the last ID cannot be set below a deleted entry) {
  fill(1, 3);
  send("xdel s 2 3");
  CAF_CHECK_EQUAL(say("xsetid s 2"),
                  "ERR The ID specified in XSETID is "
                  "smaller than current max_deleted_entry_id");
  CAF_CHECK_EQUAL(say("xsetid s 3"), "OK");
}

CAF_TEST(the error for a missing ID names the command) {
  CAF_CHECK_EQUAL(say("xreadgroup group g a streams s t >"),
                  "ERR Unbalanced 'xreadgroup' list of streams: for each "
                  "stream key an ID or '>' must be specified.");
}

CAF_TEST(a command on one entry of a long stream touches few rows) {
  fill(1, 5000);
  send("xgroup create s g 0");
  send("xreadgroup group g a count 4000 streams s >");
  for (const auto* text :
       {"xadd s maxlen ~ 4990 * f v", "xadd s maxlen 5000 * f v",
        "xrange s 2500 + count 1", "xrevrange s + - count 1", "xdel s 2500",
        "xread count 1 streams s 2500", "xack s g 2500", "xpending s g",
        "xreadgroup group g a count 1 streams s >", "xclaim s g b 0 2500",
        "xreadgroup group g a count 1 streams s 2500", "xinfo stream s",
        "xpending s g 2500 + 1 a", "xautoclaim s g b 0 2500 count 1",
        "xinfo groups s", "xgroup delconsumer s g a", "xgroup destroy s g",
        "xtrim s maxlen 0"}) {
    auto rows = rows_touched([&](database& db) {
      CAF_CHECK(!test::call_on_rows(db, words_of(text)).is_error());
    });
    if (rows > 30)
      CAF_FAIL(text << " touches " << rows << " rows");
  }
}

CAF_TEST(approximate trimming deletes hundreds up to a limit) {
  fill(1, 10'500);
  CAF_CHECK_EQUAL(say("xtrim s maxlen ~ 10401"), "0");
  CAF_CHECK_EQUAL(say("xtrim s maxlen ~ 5 limit 30"), "30");
  CAF_CHECK_EQUAL(say("xtrim s maxlen ~ 5"), "10000");
  CAF_CHECK_EQUAL(say("xtrim s minid ~ 10290"), "200");
  CAF_CHECK_EQUAL(say("xtrim s maxlen ~ 0"), "270");
}

CAF_TEST(large deletions fit the limit on rows and leave nothing behind) {
  fill(1, 1);
  auto rows_of_one_entry = element_rows();
  fill(2, 2999);
  for (const auto* group : {"g", "h"}) {
    call({"xgroup", "create", "s", group, "0"});
    call(
      {"xreadgroup", "group", group, "a", "count", "9", "streams", "s", ">"});
    call({"xreadgroup", "group", group, "b", "streams", "s", ">"});
  }
  context.limits.rows_written = 200;
  CAF_CHECK_EQUAL(say("xgroup destroy s h"), "1");
  CAF_CHECK_EQUAL(say("xgroup delconsumer s g b"), "2991");
  CAF_CHECK_EQUAL(say("xpending s g"), "(9 1-0 9-0 ((a 9)))");
  CAF_CHECK_EQUAL(say("xgroup delconsumer s g a"), "9");
  CAF_CHECK_EQUAL(say("xclaim s g a 0 7 force justid"), "(7-0)");
  CAF_CHECK(send("xtrim s maxlen 1500").is_error());
  CAF_CHECK_EQUAL(say("xtrim s maxlen 1"), "2999");
  element_rows();
  CAF_CHECK_EQUAL(say("xpending s g"), "(1 7-0 7-0 ((a 1)))");
  CAF_CHECK_EQUAL(say("xrange s - +"), "((3000-0 (f v)))");
  send("xgroup destroy s g");
  CAF_CHECK_EQUAL(element_rows(), rows_of_one_entry);
  send("xdel s 3000");
  CAF_CHECK_EQUAL(element_rows(), 0U);
  CAF_CHECK_EQUAL(say("type s"), "stream");
  fill(4000, 40);
  send("xgroup create s g 0");
  send("del s");
  CAF_CHECK_EQUAL(element_rows(), 0U);
}

CAF_TEST(a reader gets a large backlog in several replies) {
  fill(1, 9, std::string(900'000, 'v'));
  send("xgroup create s g 0");
  auto count_of = [this](const std::string& text) {
    return send(text).items.at(1).items.size();
  };
  CAF_CHECK_EQUAL(count_of("xread streams s 0"), 5U);
  CAF_CHECK_EQUAL(count_of("xreadgroup group g a streams s >"), 5U);
  CAF_CHECK_EQUAL(count_of("xreadgroup group g a streams s >"), 4U);
  CAF_CHECK_EQUAL(count_of("xreadgroup group g a streams s 0"), 5U);
  fill(10, 10'001);
  CAF_CHECK_EQUAL(count_of("xread streams s 9"), 10'000U);
  CAF_CHECK_EQUAL(count_of("xread streams s t u v w 9 0 0 0 0"), 8000U);
}

CAF_TEST(a command reads a limited number of fields) {
  line wide{"xadd", "s", "*"};
  wide.resize(wide.size() + 700'000);
  for (int i = 0; i < 3; ++i)
    call(wide);
  CAF_CHECK(say("xrange s - +").find("smaller COUNT") != std::string::npos);
}

CAF_TEST(a command visits a limited number of pending entries) {
  fill(1, 300);
  send("xgroup create s g 0");
  send("xreadgroup group g a streams s >");
  context.limits.rows_read = 200;
  CAF_CHECK(send("xpending s g idle 1 - + 1").is_error());
  CAF_CHECK_EQUAL(say("xpending s g idle 1 - 200 1"), "()");
}

CAF_TEST(every change of a group changes the version of the key) {
  fill(1, 3);
  for (const auto* text :
       {"xgroup create s g 0", "xgroup createconsumer s g a",
        "xreadgroup group g a streams s >", "xreadgroup group g b streams s 0",
        "xclaim s g b 0 1", "xclaim s g b 0 9 lastid 9", "xdel s 2",
        "xclaim s g b 0 2", "xautoclaim s g a 0 0", "xack s g 1",
        "xgroup setid s g 0", "xgroup delconsumer s g b", "xsetid s 9",
        "xgroup destroy s g", "xtrim s maxlen 0"})
    if (!run(command_list{command_mode::atomic, {}, {words_of(text)}}).version)
      CAF_FAIL(text << " has not stored the key");
}

CAF_TEST(a stream is restored from small and repeated parts) {
  fill(1, 70);
  const std::string long_name(5000, 'n');
  for (const auto& group : {"g"s, ""s, "a\0b"s, long_name}) {
    call({"xgroup", "create", "s", group, "2", "entriesread", "2"});
    for (const auto& consumer : {"c"s, ""s, long_name}) {
      context.now_ms += 7;
      call({"xreadgroup", "group", group, consumer, "count", "13", "streams",
            "s", ">"});
    }
  }
  send("xgroup create s unused $");
  send("xdel s 5 70");
  send("xclaim s g other 0 4 retrycount 300");
  for (size_t max_items : {1U, 7U, 1000U}) {
    send("del copy");
    uint64_t cursor = 0;
    do {
      auto part = next_part(cursor, max_items);
      if (restore(part) != operation_status::ok
          || restore(part) != operation_status::ok)
        CAF_FAIL("a part was refused");
    } while (cursor != 0);
    CAF_CHECK(say("xinfo stream copy full count 0")
              == say("xinfo stream s full count 0"));
  }
  for (const auto& row : stored.rows)
    if (row.first.size() > 64)
      CAF_FAIL("a row key has " << row.first.size() << " bytes");
}

CAF_TEST(parts skip no entry of a stream that changes between them) {
  fill(1, 9);
  uint64_t cursor = 0;
  restore(next_part(cursor, 4));
  send("xtrim s minid 3");
  restore(next_part(cursor, 2));
  send("xtrim s minid 8");
  fill(10, 1);
  restore(next_part(cursor, 9));
  CAF_CHECK_EQUAL(cursor, 0U);
  CAF_CHECK_EQUAL(say("xlen copy"), "8");
  CAF_CHECK_EQUAL(say("xadd copy 10-* f v"), "10-1");
}

CAF_TEST(malformed items are refused) {
  using item = std::pair<std::string, std::string>;
  auto id = streams::to_key({5, 0});
  const std::vector<item> valid{{"a", id + id + '\1'},
                                {'e' + id, "\2\1f\1v"},
                                {"g\1g", id + '\0'},
                                {"h\1gc", "\7"},
                                {"p\1g" + id, "\7\1c"}};
  auto status_of = [this](const std::vector<item>& items) {
    send("del copy");
    return restore(
      encode_items({items.begin(), items.end()}, value_kind::stream));
  };
  CAF_CHECK(status_of(valid) == operation_status::ok);
  auto is_refused = [&](size_t i, const item& replacement) {
    auto items = valid;
    items[i] = replacement;
    return status_of(items) == operation_status::invalid;
  };
  for (size_t i = 0; i < valid.size(); ++i) {
    const auto& [field, value] = valid[i];
    CAF_CHECK(is_refused(i, {field + 'x', value}));
    CAF_CHECK(is_refused(i, {field.substr(0, field.size() - 1), value}));
    CAF_CHECK(is_refused(i, {field, value + 'x'}));
    CAF_CHECK(is_refused(i, {field, value.substr(0, value.size() - 1)}));
  }
  CAF_CHECK(is_refused(1, {'e' + streams::to_key({5, 1}), valid[1].second}));
  CAF_CHECK(is_refused(1, {'e' + streams::to_key({0, 0}), valid[1].second}));
  CAF_CHECK(is_refused(1, {'e' + id, "\1\1f"}));
  CAF_CHECK(is_refused(4, {"z\1g", "\7"}));
  CAF_CHECK(status_of({valid[1]}) == operation_status::invalid);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace streams_test
