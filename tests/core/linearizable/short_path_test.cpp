// The shortcuts of the executor, against the general code that they stand for.

#define CAF_SUITE core.short_path

#include "covey/core/linearizable/rows/head_scan.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace short_path_test {

using namespace covey::core;

namespace {

/// Has few different bytes, so that two results often share a prefix.
std::string similar_bytes(std::mt19937_64& random, size_t max_size) {
  std::string result(random() % (max_size + 1), 'a');
  for (auto& c : result)
    if (random() % 8 == 0)
      c = "\x00\x7f\x80\xff"[random() % 4];
  return result;
}

std::string random_pipeline(std::mt19937_64& random) {
  command_list x;
  x.waiter = random() % 300;
  x.watched.resize(random() % 2);
  x.commands.resize(random() % 5);
  for (auto& line : x.commands)
    for (auto words = random() % 16 == 0 ? 0 : 1 + random() % 3; words > 0;
         --words)
      line.push_back(random() % 2 == 0
                       ? std::string(min_shared_argument_bytes, 's')
                       : similar_bytes(random, 3));
  return encode_operation(x);
}

struct fixture : test::executor_fixture {
  fixture() {
    options.work.cpu_us = [] {
      return 0;
    };
    context.meter = &meter;
  }

  /// Returns how many of `count` items with the command have run.
  size_t run_items(const line& command, size_t count) {
    auto x = batch_of(command_list{command_mode::pipeline, {}, {command}});
    x.writes = false;
    x.items.assign(count, batch_item{x.items.front()});
    auto results = leader->run({1, 1}, x, context).value();
    size_t result = 0;
    for (byte_reader in{results}; in.ok() && in.remaining() > 0; ++result)
      read_result(in);
    return result;
  }

  work_meter meter{options.work};
  test::memory_rows nothing;
  leader_notes notes;
};

} // namespace

CAF_TEST(rows have the order of strings) {
  std::mt19937_64 random{1};
  for (int i = 0; i < 20'000; ++i) {
    auto x = similar_bytes(random, 30);
    auto y = x.substr(0, random() % 32) + similar_bytes(random, 10);
    row_name name{row_probe{y}};
    if (row_order{}(row_probe{x}, name) != (x < y)
        || row_order{}(name, row_probe{x}) != (y < x)
        || is_less_key(x, y) != (x < y))
      CAF_FAIL("pair " << i);
  }
}

CAF_TEST(a pipeline view accepts and reads what the full decoder does) {
  std::mt19937_64 random{1};
  pipeline_view view;
  std::vector<std::string> line;
  size_t references = 0;
  for (int i = 0; i < 20'000; ++i) {
    auto bytes = random_pipeline(random);
    if (i % 4 == 1)
      bytes[random() % std::min<size_t>(bytes.size(), 24)]
        = static_cast<char>(random() % 5);
    else if (i % 4 == 2)
      bytes[bytes.size() - 1 - random() % std::min<size_t>(bytes.size(), 12)]
        = static_cast<char>(random() % 5);
    else if (i % 16 == 3)
      bytes.resize(random() % (bytes.size() + 2));
    command_list x;
    auto is_valid
      = decode_into(x, bytes) && x.mode == command_mode::pipeline
        && std::count(x.commands.begin(), x.commands.end(), argument_list{})
             == 0;
    auto agrees = view.decode(bytes) == is_valid;
    if (agrees && is_valid)
      agrees = view.size() == x.commands.size() && view.waiter() == x.waiter;
    for (size_t j = 0; agrees && is_valid && j < view.size(); ++j) {
      auto reference = x.references.empty() ? 0 : x.references[j];
      if (reference != 0) {
        x.commands[j][1] = x.commands[reference - 1][1];
        ++references;
      }
      view.copy_command(j, line);
      agrees
        = line == x.commands[j] && view.is_reference(j) == (reference != 0);
    }
    if (!agrees)
      CAF_FAIL("pipeline " << i);
  }
  CAF_CHECK_GREATER(references, 100U);
}

CAF_TEST(only letters of a procedure name may differ in case) {
  const auto& table = redis_data_procedures();
  CAF_CHECK(table.find("oBjEcT|EnCoDiNg") != nullptr);
  CAF_CHECK(table.find("object\\encoding") == nullptr);
}

CAF_TEST_FIXTURE_SCOPE(short_path_tests, fixture)

CAF_TEST(small commands share a reading of the clock) {
  us_per_look = 1;
  CAF_CHECK_EQUAL(run_items({"get", "k"}, 640), 640U);
  CAF_CHECK_LESS(now_us, 40U);
  now_us = 0;
  command_list gets{command_mode::pipeline, {}, {640, {"get", "k"}}};
  CAF_CHECK_EQUAL(run_list(gets).items.size(), 640U);
  CAF_CHECK_LESS(now_us, 40U);
}

CAF_TEST(a late batch stops after one large command or some small ones) {
  call({"set", "large", std::string(512 << 10, 'v')});
  us_per_look = options.batch_us;
  CAF_CHECK_EQUAL(run_items({"bitcount", "large"}, 100), 1U);
  CAF_CHECK_LESS(run_items({"get", "k"}, 100), 40U);
}

CAF_TEST(a pipeline leaves nothing of a failure in later results) {
  command_list x{command_mode::pipeline,
                 {},
                 {{"set", "k", "v"},
                  {"set", std::string(context.limits.key_bytes + 1, 'k'), "v"},
                  {"get", "k"}}};
  auto result = run(x);
  CAF_CHECK(result.status == operation_status::ok && !result.version);
  auto replies = decode_reply(result.bytes).value().items;
  CAF_REQUIRE_EQUAL(replies.size(), 3U);
  CAF_CHECK(replies[1].is_error());
  CAF_CHECK_EQUAL(replies[2].text, "v");
}

CAF_TEST(a key is located again after a flush or a scan) {
  database db{nothing, {}, served(), notes};
  db.store_string("k", "old", 0);
  db.clear();
  CAF_CHECK(!db.find("k"));
  db.store_string("k", "new", 0);
  auto other_slot = context.slot_for("k") + 1;
  scan_heads(db,
             {row_key::place(other_slot, "k"), row_key::place(other_slot, "l")},
             false, [](std::string_view, std::string_view) {
               return true;
             });
  CAF_CHECK_EQUAL(db.find("k").value_or(key_head{}).value, "new");
}

CAF_TEST(the next operation checks the same key again) {
  call({"get", "key"});
  context.initial_range.end = context.slot_for("key");
  CAF_CHECK(call({"get", "key"}).is_error());
}

CAF_TEST(the fields of a new hash are not looked up in the store) {
  database db{nothing, {}, served(), notes};
  auto added
    = test::call_on_rows(db, {"hset", "h", "a", "1", "b", "2", "a", "3"});
  CAF_CHECK_EQUAL(added.number, 2);
  CAF_CHECK_EQUAL(nothing.lookups, 1U);
  CAF_CHECK_EQUAL(test::call_on_rows(db, {"hget", "h", "a"}).text, "3");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace short_path_test
