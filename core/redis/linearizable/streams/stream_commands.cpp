#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"

namespace covey::core::streams {

stream_key::stream_key(database& db, std::string_view name)
  : db_(db), name_(name), old_(db.find(name)) {
  if (old_ && old_->kind == value_kind::stream)
    stream_.emplace(db, *old_);
}

void stream_key::create_if_missing() {
  if (!stream_)
    stream_.emplace(db_, db_.new_collection(value_kind::stream));
}

consumer_group* stream_key::open_group(std::string_view name) {
  auto number = stream_ ? stream_->groups().find(name) : std::nullopt;
  return number ? &group_.emplace(*stream_, *number) : nullptr;
}

reply stream_key::wrong_type_or(reply otherwise) const {
  return has_wrong_type() ? reply::error(wrong_kind) : std::move(otherwise);
}

bool stream_key::add_idle_consumer(std::string_view name) {
  const auto& context = db_.context();
  if (context.disk_full || context.is_far_over_quota || context.read_only
      || group_->consumers().find(name))
    return false;
  group_->see_consumer(name, context.now_ms);
  return true;
}

void stream_key::store() {
  if (group_)
    group_->save();
  auto& changes = db_.notes().changes.items();
  auto earlier = changes.size();
  db_.store(name_, stream_->save(), old_);
  // The last change may instead say that there were too many to record.
  if (group_ && group_->has_new_consumer() && changes.size() > earlier
      && changes.back().label.empty())
    changes.back().label = "txgroup-createconsumer";
}

reply run_subcommand(std::string_view command,
                     const std::vector<subcommand>& table, database& db,
                     const command_line& line) {
  auto name = lower(line[1]);
  auto full_name = lower(command) + '|' + name;
  for (const auto& x : table)
    if (x.name == full_name)
      return on_rows::run(
        command_spec{x.name, x.arity, 0, x.run}.notifies(xgroup_events), db,
        line);
  if (name != "help")
    return reply::error("ERR unknown subcommand '"
                        + std::string{line[1].substr(0, 128)} + "'. Try "
                        + std::string{command} + " HELP.");
  if (line.size() != 2)
    return wrong_arity(full_name);
  auto result = reply::array();
  for (const auto& x : table)
    result.items.push_back(
      reply::status(std::string{command}.append(" ").append(x.usage)));
  return result;
}

reply subcommand_syntax_error(std::string_view command,
                              const command_line& line) {
  return reply::error(
    "ERR unknown subcommand or wrong number of arguments for '"
    + std::string{line[1].substr(0, 128)} + "'. Try " + std::string{command}
    + " HELP.");
}

reply no_such_group(const command_line& line) {
  return reply::error("NOGROUP No such consumer group '" + std::string{line[3]}
                      + "' for key name '" + std::string{line[2]} + "'");
}

reply count_reply(uint64_t x) {
  return reply::integer(static_cast<int64_t>(x));
}

uint64_t idle_ms(const database& db, uint64_t since_ms) {
  auto now_ms = db.context().now_ms;
  return now_ms > since_ms ? now_ms - since_ms : 0;
}

void add_stream_commands(std::vector<command_spec>& out) {
  constexpr key_positions after_subcommand{2, 2, 1};
  add_entry_commands(out);
  add_read_commands(out);
  add_pending_commands(out);
  out.insert(out.end(),
             {{"xgroup", -2, command_flag::write, xgroup, after_subcommand},
              {"xinfo", -2, command_flag::read, xinfo, after_subcommand}});
}

} // namespace covey::core::streams
