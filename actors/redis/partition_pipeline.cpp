#include "covey/actors/redis/partition_pipeline.hpp"

#include "covey/actors/redis/pubsub_hub.hpp"
#include "covey/actors/redis/scripts.hpp"
#include "covey/core/changes/partition_placement.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::reply;

/// Of the commands in one request, unless a single one is larger.
constexpr size_t max_pipeline_request_bytes = 1 << 20;

size_t line_bytes(const std::vector<std::string>& line) {
  size_t result = 0;
  for (const auto& argument : line)
    result += argument.size() + 1;
  return result;
}

} // namespace

const core::keyspace* linearizable_keyspace(const redis_host& host,
                                            size_t database) {
  const auto* ks = host.view().find_keyspace(host.databases()[database]);
  return ks != nullptr && ks->is_linearizable() ? ks : nullptr;
}

bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments) {
  if (!spec.runs_on_rows() || spec.has(flag::exclusive | flag::publishes))
    return false;
  for (size_t i = 3; spec.has(flag::db_option) && i < arguments.size(); ++i)
    if (core::lower(arguments[i]) == "db")
      return false;
  return true;
}

void slot_check::add(std::string_view key) {
  auto slot = has_one_partition_ ? uint16_t{0} : core::slot_of(key, true);
  if (!slot_)
    key_ = key;
  crosses_slots_ = crosses_slots_ || slot_.value_or(slot) != slot;
  slot_ = slot;
}

reply slot_check::error() const {
  return crosses_slots_ ? reply::error(
           "CROSSSLOT Keys in request don't hash to the same slot")
                        : reply{};
}

reply prepare_for_leader(const redis_call& call, const core::command_spec& spec,
                         std::vector<std::string>& arguments) {
  if (!spec.has(flag::script))
    return {};
  if (!resolve_script(spec, arguments, call.host.scripts()))
    return reply::error(no_such_script);
  auto may_flush = call.client.rights->has(core::keyspace_right::admin,
                                           call.client.database);
  arguments.front()
    = spec.writes && !may_flush ? eval_without_flush : spec.single_key_form;
  return {};
}

void partition_pipeline::add(redis_call call, const core::keyspace& ks) {
  slot_check keys{ks};
  for (auto key : call.spec->keys_in(call.arguments))
    keys.add(key);
  auto error = keys.error();
  // Refused here, so that it does not fail the reads that share its request.
  if (ks.read_only && call.spec->writes)
    error = reply::error("READONLY keyspace " + ks.name + " is read-only");
  if (!error.is_error())
    error = prepare_for_leader(call, *call.spec, call.arguments);
  if (error.is_error()) {
    call.done(std::move(error));
    return;
  }
  auto [entry, is_idle]
    = lanes_.try_emplace(core::partition_of(ks, keys.slot()));
  auto& to = entry->second;
  to.key = keys.key();
  if (is_idle) {
    to.keyspace = core::keyspace_id(ks.name);
    to.slot = keys.slot();
    unsent_.push_back(entry->first);
  }
  to.commands.push_back(
    {std::move(call.arguments), std::move(call.done), call.spec->writes});
}

void partition_pipeline::flush(redis_host& host) {
  for (auto partition : std::exchange(unsent_, {}))
    send_next(host, partition);
}

void partition_pipeline::send_next(redis_host& host, uint32_t partition) {
  auto& from = lanes_.at(partition);
  core::operation operation;
  auto& lines = std::get<core::command_list>(operation).commands;
  auto writes = false;
  size_t bytes = 0;
  for (auto& x : from.commands) {
    bytes += line_bytes(x.line);
    if (!lines.empty() && bytes > max_pipeline_request_bytes)
      break;
    writes = writes || x.writes;
    lines.push_back(std::move(x.line));
  }
  std::vector<client_op> ops;
  ops.push_back(operation_factory{from.keyspace, {}}.at_leader(
    from.key, from.slot, operation, writes));
  // The leader may stop early, and the rest must then be sent again.
  for (size_t i = 0; i < lines.size(); ++i)
    from.commands[i].line = std::move(lines[i]);
  host.ask(std::move(ops), [self = shared_from_this(), &host, partition,
                            sent = lines.size()](auto& answers) {
    auto events = take_events(answers.front());
    host.pubsub().dispatch(self->lanes_.at(partition).keyspace,
                           std::move(events),
                           [self, &host, partition, sent,
                            response = std::move(answers.front())]() mutable {
                             self->complete(host, partition, sent, response);
                           });
  });
}

void partition_pipeline::complete(redis_host& host, uint32_t partition,
                                  size_t sent, client_answer& response) {
  auto& commands = lanes_.at(partition).commands;
  auto replies = core::decode_reply(response.reply).value_or(reply{}).items;
  auto maybe_written = response.maybe_written;
  // A reply may start further commands, which join this lane.
  for (size_t i = 0; i < (replies.empty() ? sent : replies.size()); ++i) {
    auto x = std::move(commands.front());
    commands.pop_front();
    response.maybe_written = maybe_written && x.writes;
    x.done(replies.empty() ? error_of(response) : std::move(replies[i]));
  }
  if (commands.empty())
    lanes_.erase(partition);
  else
    send_next(host, partition);
}

} // namespace covey::redis
