// DUMP, RESTORE and MEMORY USAGE in leaderless keyspaces.

#include "covey/core/redis/linearizable/dump_commands.hpp"

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/core/redis/rdb/payload.hpp"

namespace covey::redis {

namespace {

using core::reply;

void dump_value(redis_call& call) {
  auto key = call.arguments[1];
  read(std::move(call), std::move(key),
       [](const row&, const core::command_call& x) {
         const auto& value = x.state.value;
         return value ? reply::bulk(core::rdb::encode_payload(*value))
                      : reply{};
       });
}

void restore_value(redis_call& call) {
  const auto& line = call.arguments;
  core::restore_options options;
  core::restored_value value;
  auto error = parse_restore_options(line, options);
  if (!error.is_error())
    error = parse_restored_value(line, options, call.host.date_ms(), value);
  if (auto why = core::leaderless_refusal(value.packed); !why.empty())
    error = reply::error("ERR " + why);
  if (error.is_error()) {
    call.done(std::move(error));
    return;
  }
  core::value_state next{std::move(value.packed), value.expires_at_ms};
  std::optional<core::value_state> expected;
  if (!options.replaces)
    expected.emplace();
  call.keyspace().store(
    line[1], next, expected, [done = std::move(call.done)](const reply& x) {
      done(x.what == reply::kind::nil ? reply::error(core::key_is_busy) : x);
    });
}

/// The size of the key and of its record, which includes all siblings.
void memory_usage(redis_call& call) {
  size_t samples = 0;
  if (auto error = core::parse_memory_usage(call.arguments, samples);
      error.is_error()) {
    call.done(std::move(error));
    return;
  }
  call.keyspace().read(
    call.arguments[2],
    [bytes = call.arguments[2].size(),
     done = std::move(call.done)](const client_answer& a) {
      if (a.code != errc::none)
        done(error_of(a.failure()));
      else if (a.values.empty() || a.entries.empty())
        done(reply{});
      else
        done(reply::integer(
          static_cast<int64_t>(bytes + a.entries.front().record.size())));
    },
    read_form::latest_and_record);
}

} // namespace

void add_dump_commands(command_rows& out) {
  namespace rows = core::on_rows;
  out.push_back(
    row{"dump", 2, flag::returns_reads, dump_value, core::one_key}.with(
      rows::dump));
  // MIGRATE sends the second form if Redis runs in cluster mode.
  for (const auto* name : {"restore", "restore-asking"})
    out.push_back(row{name, -4, flag::write, restore_value, core::one_key}
                    .with(rows::restore)
                    .notifies("grestore"));
  out.push_back(
    row{"memory", -2, flag::read, memory_usage, {2, 2, 1}}.with(rows::memory));
}

} // namespace covey::redis
