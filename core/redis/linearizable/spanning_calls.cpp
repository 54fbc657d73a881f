#include "covey/core/redis/linearizable/spanning_calls.hpp"

#include "covey/core/redis/key_by_key.hpp"
#include "covey/core/redis/linearizable/borrowed_values.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/value_command.hpp"

#include <algorithm>

namespace covey::core::spanning {

namespace {

/// Lets the further calls of a part exceed the size quota, as the operation
/// may.
constexpr std::string_view drain_command = "quota|drain";

reply begin_draining(database& db, const command_line&) {
  db.notes().is_draining = true;
  return {};
}

/// SORT with BY or GET.
bool reads_by_pattern(const command_spec& spec, const command_line& line) {
  return spec.has(command_flag::reads_patterns)
         && std::any_of(line.begin() + 2, line.end(), [](std::string_view x) {
              return x.find('*') != std::string_view::npos;
            });
}

/// Most writes reply with a number, and a nil ends most loops.
reply usual_reply(const command_spec& spec) {
  return spec.writes && !spec.has(command_flag::takes_elements)
           ? reply::integer(0)
           : reply{};
}

reply run_key_by_key(const command_spec& spec, database& db,
                     const command_line& line,
                     const std::vector<std::string_view>& keys) {
  if (spec.sets_pairs() && line.size() % 2 == 0)
    return wrong_arity(spec.name);
  if (spec.has(command_flag::needs_absent_keys))
    for (auto key : keys)
      if (kind_of_key(db, key, std::nullopt))
        return reply::integer(0);
  // MSETNX may name a key twice, so each key gets a plain MSET.
  static const auto mset
    = command_spec{"mset", -3, command_flag::write, on_rows::mset, {1, -1, 2}}
        .notifies("$set");
  std::vector<reply> replies;
  for (const auto& own : lines_by_key(spec, line.copy()))
    replies.push_back(on_rows::run(spec.sets_pairs() ? mset : spec, db, own));
  return join_replies(spec, replies.data(), replies.size());
}

} // namespace

reply call(database& db, std::string_view key,
           const std::vector<std::string>& line, reply guess) {
  const auto& context = db.context();
  auto& remote = *context.remote;
  auto slot = context.slot_for(key);
  auto goes_on = db.count_read(0);
  if (goes_on && db.notes().is_draining && context.over_quota != nullptr)
    goes_on
      = remote.call(slot, {std::string{drain_command}, std::string{key}}, {})
          .has_value();
  auto result
    = goes_on ? remote.call(slot, line, std::move(guess)) : std::nullopt;
  // A guess can send a script into an endless loop.
  if (remote.has_guessed() && context.meter != nullptr)
    context.meter->end_soon();
  if (remote.has_exceeded_limits())
    db.fail(operation_status::too_large, too_many_remote_calls_text());
  else if (!result)
    db.fail(operation_status::leaves_partition, {});
  return std::move(result).value_or(reply{});
}

std::optional<value_kind> kind_of_key(database& db, std::string_view key,
                                      std::optional<value_kind> guess) {
  if (!is_remote(db, key)) {
    std::string_view unused;
    auto head = db.find(key, unused);
    return head ? std::optional{head->kind} : std::nullopt;
  }
  auto name = call(db, key, {"type", std::string{key}},
                   reply::status(guess ? to_string(*guess) : "none"))
                .text;
  for (uint8_t i = 0; i <= static_cast<uint8_t>(value_kind::stream); ++i)
    if (auto kind = static_cast<value_kind>(i); name == to_string(kind))
      return kind;
  return std::nullopt;
}

std::optional<reply> run(const command_spec& spec, database& db,
                         const command_line& line) {
  auto keys = spec.keys_in(line);
  if (keys.empty() || spec.has(command_flag::script | command_flag::publishes))
    return std::nullopt;
  if (reads_by_pattern(spec, line))
    return run_on_borrowed_values(spec, db, line);
  auto partition_of = [&context = db.context()](std::string_view key) {
    return context.remote->partition_of(context.slot_for(key));
  };
  auto is_together = std::all_of(
    keys.begin() + 1, keys.end(),
    [&partition_of, first = partition_of(keys.front())](std::string_view key) {
      return partition_of(key) == first;
    });
  if (is_together && is_remote(db, keys.front()))
    return call(db, keys.front(), line.copy(), usual_reply(spec));
  if (is_together || spec.has(command_flag::reaches_keys))
    return std::nullopt;
  return runs_key_by_key(spec) ? run_key_by_key(spec, db, line, keys)
                               : run_on_borrowed_values(spec, db, line);
}

void add_spanning_commands(std::vector<command_spec>& out) {
  out.emplace_back(drain_command, 2, command_flag::hidden, begin_draining);
  add_borrowing_commands(out);
}

} // namespace covey::core::spanning
