// Operations that need much CPU time, and scripts that are sent once.

#define CAF_SUITE core.long_operations

#include "covey/core/linearizable/shared_sources.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace long_operations_test {

using namespace covey::core;

namespace {

/// Each check of the meter finds that 10 ms have been used.
struct fixture : test::executor_fixture {
  fixture() {
    limits.cpu_us = [this] {
      ++checks;
      if (kills)
        has_killed = meter.kill_script() || has_killed;
      return checks * 10'000;
    };
    limits.operation_us = 1'000'000;
    context.meter = &meter;
    procedures = redis_data_procedures();
    procedures.add(
      row_procedure("script", [](database& db, const command_line& x) {
        db.context().meter->begin_script();
        for (int i = 0; i < std::stoi(std::string{x[2]}); ++i)
          test::call_on_rows(db, {"incr", std::string{x[1].substr(0, 1)}});
        return reply::integer(static_cast<int64_t>(x[1].size()));
      }));
    options.procedures = &procedures;
  }

  static command_list increments(size_t count) {
    return {command_mode::atomic, {}, {count, {"incr", "n"}}};
  }

  uint64_t checks = 0;
  bool kills = false;
  bool has_killed = false;
  work_limits limits;
  work_meter meter{limits};
  procedure_table procedures;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a small operation reads no clock) {
  run(increments(100));
  CAF_CHECK_EQUAL(checks, 0U);
}

CAF_TEST(a long operation is postponed without a trace and then runs once) {
  auto x = batch_of(increments(1000), {1, 2});
  CAF_CHECK(leader->run({1, 1}, x, context).value().empty());
  CAF_CHECK(meter.has_met_long_operation());
  CAF_CHECK_EQUAL(commit(), "");
  meter.begin_series(true);
  for (int copy = 0; copy < 2; ++copy)
    CAF_CHECK(run_batch(x).status == operation_status::ok);
  CAF_CHECK_EQUAL(call({"get", "n"}).text, "1000");
}

CAF_TEST(a pipeline stops before its long command) {
  command_list list{command_mode::pipeline,
                    {},
                    {{"incr", "n"}, {"script", "n", "1000"}, {"incr", "n"}}};
  CAF_CHECK_EQUAL(run_list(list).items.size(), 1U);
  CAF_CHECK_EQUAL(call({"get", "n"}).text, "1");
}

CAF_TEST(an operation over the limit is rolled back and names the setting) {
  meter.begin_series(true);
  auto result = run(increments(20'000));
  CAF_CHECK(result.status == operation_status::too_large);
  CAF_CHECK_NOT_EQUAL(result.bytes.find("limits.operation-cpu-ms"),
                      std::string::npos);
  CAF_CHECK(call({"get", "n"}).what == reply::kind::nil);
}

CAF_TEST(a script is rolled back exactly if its kill has succeeded) {
  meter.begin_series(true);
  kills = true;
  CAF_CHECK(run(increments(2000)).status == operation_status::ok);
  CAF_CHECK(!has_killed);
  size_t killed = 0;
  for (int count = 300; count < 800; count += 20) {
    has_killed = false;
    call({"del", "k"});
    auto result = call({"script", "k", std::to_string(count)});
    CAF_CHECK_EQUAL(result.is_error(), has_killed);
    CAF_CHECK_EQUAL(call({"get", "k"}).text,
                    has_killed ? "" : std::to_string(count));
    killed += has_killed ? 1 : 0;
  }
  CAF_CHECK(killed > 0 && killed < 25);
}

CAF_TEST(each command of a transaction has its own limit on reads) {
  context.limits.rows_read = 10;
  CAF_CHECK(run(increments(100)).status == operation_status::ok);
}

CAF_TEST(references to a source are not expanded) {
  meter.begin_series(true);
  limits.operation_us = UINT64_MAX;
  command_list list{command_mode::atomic, {}, {2000, {"script", "", "1"}}};
  list.commands[0][1].assign(100'000, 's');
  list.references.assign(2000, 1);
  list.references[0] = 0;
  CAF_CHECK_LESS(encode_operation(list).size(), 150'000U);
  const auto replies = run_list(list);
  CAF_CHECK_EQUAL(replies.items.at(1999).number, 100'000);
  CAF_CHECK_EQUAL(call({"get", "s"}).text, "2000");
  list.references[5] = 5;
  CAF_CHECK(run(list).status == operation_status::invalid);
}

CAF_TEST(the operations of a batch share their sources) {
  std::mt19937_64 random{1};
  std::vector<batch_item> items(200);
  for (auto& item : items) {
    command_list list;
    for (auto count = random() % 4; count > 0; --count)
      list.commands.push_back(
        {"script", std::string(10'000, static_cast<char>('a' + random() % 3)),
         std::to_string(random() % 3)});
    item.operation = encode_operation(list);
  }
  auto shared = items;
  share_sources(shared);
  size_t bytes = 0;
  std::string buffer;
  for (size_t i = 0; i < items.size(); ++i) {
    bytes += shared[i].operation.size();
    CAF_CHECK(expand_sources(shared, shared[i], buffer)
              == items[i].operation.view());
  }
  CAF_CHECK_LESS(bytes, 100'000U);
  shared.erase(shared.begin(), shared.end() - 1);
  shared[0].operation = std::string{"\x7f\x00\x05\x00\x01\x00", 6};
  CAF_CHECK(expand_sources(shared, shared[0], buffer).empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace long_operations_test
