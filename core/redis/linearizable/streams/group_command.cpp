// XGROUP.

#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

namespace covey::core::streams {

namespace {

struct group_options {
  bool creates_stream = false;
  std::optional<uint64_t> entries_read;
};

reply parse_group_options(const command_line& line, bool creates,
                          group_options& out) {
  for (size_t i = 5; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "mkstream" && creates) {
      out.creates_stream = true;
      continue;
    }
    if (option != "entriesread" || ++i == line.size())
      return subcommand_syntax_error("XGROUP", line);
    auto count = to_integer(line[i]);
    if (!count || *count < -1)
      return reply::error(count
                            ? "ERR value for ENTRIESREAD must be positive or -1"
                            : not_an_integer);
    out.entries_read.reset();
    if (*count >= 0)
      out.entries_read = static_cast<uint64_t>(*count);
  }
  return {};
}

reply stream_required(const stream_key& key) {
  return key.wrong_type_or(reply::error(
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE "
    "you may want to use the MKSTREAM option to create an empty stream "
    "automatically."));
}

reply group_required(const stream_key& key, const command_line& line) {
  return key.has_stream() ? no_such_group(line) : stream_required(key);
}

reply create_group(database& db, const command_line& line) {
  group_options options;
  if (auto error = parse_group_options(line, true, options); error.is_error())
    return error;
  stream_key key{db, line[2]};
  if (key.has_wrong_type() || (!key.has_stream() && !options.creates_stream))
    return stream_required(key);
  if (line.size() > 8)
    return subcommand_syntax_error("XGROUP", line);
  key.create_if_missing();
  auto id = line[4] == "$" ? key->state.last_id : parse_id(line[4]);
  if (!id)
    return reply::error(invalid_id);
  if (!consumer_group::create(*key, line[3], {*id, options.entries_read}))
    return reply::error("BUSYGROUP Consumer Group name already exists");
  key.store();
  return reply::ok();
}

reply set_group_id(database& db, const command_line& line) {
  group_options options;
  if (auto error = parse_group_options(line, false, options); error.is_error())
    return error;
  stream_key key{db, line[2]};
  auto* group = key.open_group(line[3]);
  if (group == nullptr)
    return group_required(key, line);
  if (line.size() > 7)
    return subcommand_syntax_error("XGROUP", line);
  auto id = line[4] == "$" ? key->state.last_id : parse_bound(line[4]);
  if (!id)
    return reply::error(invalid_id);
  group->state = {*id, options.entries_read};
  key.store();
  return reply::ok();
}

reply destroy_group(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  if (!key.has_stream())
    return stream_required(key);
  if (!consumer_group::destroy(*key, line[3]))
    return reply::integer(0);
  key.store();
  return reply::integer(1);
}

reply create_consumer(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  auto* group = key.open_group(line[3]);
  if (group == nullptr)
    return group_required(key, line);
  if (group->consumers().find(line[4]))
    return reply::integer(0);
  group->see_consumer(line[4], db.context().now_ms);
  key.store();
  return reply::integer(1);
}

reply delete_consumer(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  auto* group = key.open_group(line[3]);
  if (group == nullptr)
    return group_required(key, line);
  auto pending = group->remove_consumer(line[4]);
  if (pending)
    key.store();
  return count_reply(pending.value_or(0));
}

} // namespace

reply xgroup(database& db, const command_line& line) {
  static const std::vector<subcommand> table{
    {"xgroup|create", -5, create_group,
     "CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]"},
    {"xgroup|createconsumer", 5, create_consumer,
     "CREATECONSUMER key group consumer"},
    {"xgroup|delconsumer", 5, delete_consumer,
     "DELCONSUMER key group consumer"},
    {"xgroup|destroy", 4, destroy_group, "DESTROY key group"},
    {"xgroup|setid", -5, set_group_id,
     "SETID key group id|$ [ENTRIESREAD count]"}};
  return run_subcommand("XGROUP", table, db, line);
}

} // namespace covey::core::streams
