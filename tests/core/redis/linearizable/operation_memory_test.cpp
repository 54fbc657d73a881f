// The memory of operations: limits while a reply is built, and large ones.

#define CAF_SUITE core.operation_memory

#include "covey/core/redis/linearizable/dump_commands.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace operation_memory_test {

using namespace covey::core;

namespace {

/// Each collection has 400 elements of 1 KB, and there are as many strings.
struct fixture : test::executor_fixture {
  static constexpr size_t element_count = 400;

  fixture() {
    procedures = redis_data_procedures();
    for (const auto& spec : port_commands)
      procedures.add(procedure_of(spec));
    options.procedures = &procedures;
    for (size_t i = 0; i < element_count; ++i) {
      auto element = std::to_string(i) + std::string(1000, 'e');
      call({"hset", "hash", std::to_string(i), element});
      call({"sadd", "set", element});
      call({"rpush", "list", element});
      call({"geoadd", "zset", "1", "1", element});
      call({"xadd", "stream", "*", "field", element});
      call({"set", element, "v"});
    }
    call({"set", "string", std::string(1000, 's')});
    commit();
    limits.cpu_us = [] {
      return uint64_t{0};
    };
    limits.small_bytes = 100'000;
  }

  static line with_strings(line command) {
    command.resize(element_count, "string");
    return command;
  }
  /// Runs the command after a write, which a failure must undo.
  operation_result run_after_write(const line& command) {
    return run(
      command_list{command_mode::atomic, {}, {{"incr", "n"}, command}});
  }

  static reply sunion(database& db, const command_line& x) {
    return on_rows::combine(set_operation::union_of, db, x);
  }

  /// Only the Redis port registers these.
  const std::vector<command_spec> port_commands{
    {"mget", -2, command_flag::returns_reads, on_rows::mget},
    {"keys", 2, command_flag::returns_reads, on_rows::keys},
    {"dump", 2, command_flag::returns_reads, on_rows::dump},
    {"bitop", -4, command_flag::write, on_rows::bitop},
    {"copy", -3, command_flag::write, on_rows::copy},
    {"sunion", -2, command_flag::read, sunion}};
  const std::vector<line> whole_reads{{"hgetall", "hash"},
                                      {"smembers", "set"},
                                      {"lrange", "list", "0", "-1"},
                                      {"zrange", "zset", "0", "-1"},
                                      {"xrange", "stream", "-", "+"},
                                      {"keys", "*"},
                                      {"dump", "hash"},
                                      {"dump", "list"},
                                      with_strings({"mget"})};
  procedure_table procedures;
  work_limits limits;
  work_meter meter{limits};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(a read stops as soon as its reply is too large) {
  for (const auto& command : whole_reads) {
    context.limits.bytes_returned = 450'000;
    context.limits.bytes_read = 256 << 20;
    CAF_CHECK(!call(command).is_error());
    // A command that went on reading would reach the second limit first.
    context.limits.bytes_returned = 20'000;
    context.limits.bytes_read = 200'000;
    CAF_CHECK_EQUAL(run_after_write(command).bytes,
                    reply_too_large_text(context.limits));
  }
  CAF_CHECK(call({"get", "n"}).what == reply::kind::nil);
}

CAF_TEST(a command that holds too many elements fails without an effect) {
  auto commands = whole_reads;
  commands.insert(commands.end(), {{"hkeys", "hash"},
                                   {"sunion", "set", "set"},
                                   {"srandmember", "set", "-100"},
                                   {"spop", "set", "400"},
                                   {"zunionstore", "to", "1", "zset"},
                                   {"georadius", "zset", "1", "1", "1", "km"},
                                   {"sort", "list", "alpha", "store", "to"},
                                   {"sort", "list", "by", "nosort"},
                                   {"copy", "stream", "to"},
                                   with_strings({"bitop", "or", "to"})});
  context.limits.bytes_held = 100'000;
  for (const auto& command : commands)
    CAF_CHECK_NOT_EQUAL(run_after_write(command).bytes.find("memory limit"),
                        std::string::npos);
  transaction gets{{}, {element_count, {key_step::kind::get, "string"}}};
  CAF_CHECK(run(gets).status == operation_status::too_large);
  CAF_CHECK_EQUAL(call({"exists", "n", "to"}).number, 0);
  CAF_CHECK_EQUAL(call({"scard", "set"}).number, 400);
}

CAF_TEST(a command may read more than it may hold) {
  context.limits.bytes_held = context.limits.bytes_returned = 10'000;
  CAF_CHECK(call({"lpos", "list", "absent"}).what == reply::kind::nil);
  CAF_CHECK_EQUAL(call({"keys", "str*"}).items.size(), 2U);
  CAF_CHECK_EQUAL(call(with_strings({"exists"})).number, 399);
}

CAF_TEST(a large operation is postponed without a trace until it has memory) {
  context.meter = &meter;
  const std::vector<std::vector<line>> large{
    {{"hgetall", "hash"}},
    {200, {"get", "string"}},
    {{"set", "to", std::string(200'000, 'v')}}};
  for (auto commands : large) {
    commands.insert(commands.begin(), {"incr", "n"});
    auto x = batch_of(command_list{command_mode::atomic, {}, commands});
    meter.begin_series(true);
    CAF_CHECK(leader->run({1, 1}, x, context).value().empty());
    CAF_CHECK(meter.has_postponed_large_operation());
    CAF_CHECK_EQUAL(commit(), "");
    meter.begin_series(true, true);
    CAF_CHECK(run_batch(x).status == operation_status::ok);
    commit();
  }
  meter.begin_series(false);
  CAF_CHECK_EQUAL(call({"get", "n"}).text, "3");
  CAF_CHECK(!meter.has_met_long_operation());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace operation_memory_test
