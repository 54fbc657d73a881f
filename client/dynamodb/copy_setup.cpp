#include "covey/client/dynamodb/copy_setup.hpp"

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/dynamodb/stream_reader.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

/// A write that a Scan does not see may have a time before the Scan's start.
constexpr uint64_t replay_margin_ms = 300'000;
/// If covey has trimmed a part of that margin, the Scan waits for a new one.
constexpr uint64_t short_replay_margin_ms = 10'000;

constexpr const char* copy_again
  = "copy again into a new table, with --as and a new state file";

[[noreturn]] void refuse_copy(const std::string& why) {
  throw tool_error{why, tool_error::kind::rejected};
}

std::string stream_command(const remote_table& table, const char* setting) {
  return "aws dynamodb update-table --endpoint-url "
         + table.endpoint().urls.front() + " --region "
         + table.endpoint().region + " --table-name " + table.name()
         + " --stream-specification " + setting;
}

void require_stream(const copy_context& x) {
  const auto& view = x.definition.stream_view;
  if (x.definition.has_stream_of_items())
    return;
  // A new stream would lack the writes so far.
  if (x.opts.is_changes_only)
    refuse_copy(x.source.title()
                + " has no stream of new items, so its changes are unknown; "
                  "copy the whole table");
  auto enable = stream_command(
    x.source, "StreamEnabled=true,StreamViewType=NEW_AND_OLD_IMAGES");
  if (view.empty())
    refuse_copy(x.source.title()
                + " has no stream; enable one with: " + enable);
  refuse_copy("the stream of " + x.source.title() + " is " + view
              + ", which lacks the new items. Its consumers must move to a new "
                "stream; replace it with: "
              + stream_command(x.source, "StreamEnabled=false") + " && "
              + enable);
}

/// The region in an ARN is that of the request.
std::string label_of_stream(const std::string& arn) {
  return arn.substr(arn.rfind('/') + 1);
}

ddb::shard_listing enabled_stream(copy_context& x) {
  for (auto retries = x.source.endpoint().retries();;) {
    auto result = list_stream_shards(x.source.link(), x.definition.stream_arn);
    if (!result.is_enabling)
      return result;
    if (!retries.pause())
      throw tool_error{"the source's stream is not enabled yet; repeat the "
                       "command when it is"};
  }
}

bool has_trimmed_since(copy_context& x, const ddb::shard_listing& stream,
                       uint64_t time_ms) {
  if (time_ms + ddb::aws_stream_retention_ms < stream.date_ms)
    return true;
  if (!ddb::may_trim_early(x.definition.stream_arn))
    return false;
  for (const auto& shard : stream.shards) {
    auto response = x.source.link().call(
      "GetShardIterator", ddb::shard_iterator_request(x.definition.stream_arn,
                                                      shard.id, {}, time_ms));
    if (response.error_type == trimmed_records)
      return true;
  }
  return false;
}

uint64_t start_of_scanned_changes(copy_context& x,
                                  const ddb::shard_listing& stream) {
  if (!has_trimmed_since(x, stream, stream.date_ms - replay_margin_ms))
    return stream.date_ms - replay_margin_ms;
  x.say(
    "warning: the source's stream holds less than five minutes of changes, "
    "but must hold all that happen during the copy; free disk space, or raise "
    "dynamodb.stream-budget-mb or the table's tag covey:stream-mb");
  retry_schedule margin{std::chrono::milliseconds{short_replay_margin_ms}};
  while (margin.pause())
    continue;
  // Dates are rounded down.
  return stream.date_ms + 1000;
}

/// The time from which the stream has what the target's items lack.
uint64_t start_of_changes(copy_context& x) {
  auto stream = enabled_stream(x);
  const auto& opts = x.opts;
  if (!opts.is_changes_only && opts.export_path.empty())
    return start_of_scanned_changes(x, stream);
  const auto& text = opts.is_changes_only ? opts.since : x.state.export_time;
  auto time_ms = opts.is_changes_only && text.empty()
                   ? stream.created_ms
                   : parse_time(text, stream.date_ms).value_or(0);
  if (time_ms <= replay_margin_ms
      || time_ms > stream.date_ms + replay_margin_ms)
    throw tool_error{
      opts.is_changes_only
        ? "--since needs a past time, such as 2027-01-05T14:03:00Z or 2h"
        : "manifest-summary.json of the export has no valid exportTime",
      tool_error::kind::usage};
  std::string advice = opts.is_changes_only
                         ? "; give --since the time up to which the target is "
                           "current, or copy the whole table"
                         : "; export the table again";
  // The time of an export by Scan is rounded down.
  if (time_ms + 1000 <= stream.created_ms)
    refuse_copy("the source's stream lacks the changes from "
                + time_text(time_ms) + " until it was enabled at "
                + time_text(stream.created_ms) + advice);
  auto result = opts.since.empty() ? time_ms - replay_margin_ms : time_ms;
  if (has_trimmed_since(x, stream, result))
    refuse_copy("the source's stream no longer has all changes since "
                + time_text(result) + advice);
  if (opts.is_changes_only)
    x.say("the target must already have the changes from before "
          + time_text(time_ms));
  return result;
}

void create_target(copy_context& x) {
  auto tags = x.source.tags(x.definition.arn);
  auto plan = ddb::plan_table_copy(x.definition, x.target.name(),
                                   tags.value_or(ddb::tag_list{}));
  if (!tags)
    plan.left_out.emplace_back("the tags, which cannot be read");
  x.target.create(plan.request);
  x.say("created " + x.target.title() + " in region "
        + x.target.endpoint().region);
  std::string list;
  for (const auto& feature : plan.left_out)
    list += feature + ", ";
  x.say("not copied: " + list
        + "any settings of backups, auto scaling and access");
}

/// The copies that led from today's target to today's source, by state file.
std::map<std::string, copy_state> opposite_copies(const copy_context& x,
                                                  const std::string& target) {
  std::map<std::string, copy_state> result;
  for (const auto& [path, other] : copy_states_beside(x.file.path()))
    if (other.source == target && other.target == x.definition.identity)
      result.emplace(path, other);
  return result;
}

/// Whether the source's stream is the one that it had at a switch to it.
bool has_stream_since_switch(const copy_context& x, const std::string& target) {
  auto copies = opposite_copies(x, target);
  return std::any_of(copies.begin(), copies.end(), [&x](const auto& other) {
    return label_of_stream(other.second.target_stream_arn)
           == label_of_stream(x.definition.stream_arn);
  });
}

/// Compares --changes-only with the copies that led the other way.
void check_way_back(const copy_context& x,
                    const ddb::table_definition& target) {
  auto copies = opposite_copies(x, target.identity);
  for (const auto& [path, other] : copies)
    if (other.reached != copy_state::step::finished)
      refuse_copy(
        "the copy in '" + path
        + "' leads the other way, and its writes would replace newer "
          "items of its source; run it with --finish first, or delete "
          "that file if it is abandoned");
  if (!copies.empty() && x.opts.since.empty()
      && !has_stream_since_switch(x, target.identity))
    refuse_copy("the stream of " + x.source.title()
                + " has not been enabled ever since the switch, so it may lack "
                  "changes; copy the whole table, or give --since the time up "
                  "to which the target is current");
}

void check_new_target(copy_context& x, const ddb::table_definition& target) {
  // A name may be an ARN. Without an ID, the identity is only a time.
  if (target.identity == x.definition.identity
      && (!target.id.empty() || x.target.name() == x.source.name()))
    refuse_copy("the source and the target are the same table; check --from "
                "and --to, or name the target with --as");
  if (!ddb::has_same_keys(target, x.definition))
    refuse_copy(x.target.title()
                + " has another primary key than the source; name another "
                  "table with --as");
  if (x.opts.is_changes_only)
    check_way_back(x, target);
  else if (x.target.has_items())
    refuse_copy(x.target.title() + " has items, and there is no state file '"
                + x.file.path()
                + "'. To resume a copy, use its directory or --state. If the "
                  "source was copied from this table, add --changes-only. Only "
                  "if its items are not needed, delete the table");
  const auto& names = target.index_names;
  for (const auto& index : x.definition.index_names)
    if (std::find(names.begin(), names.end(), index) == names.end())
      x.say("warning: the target lacks the index " + index);
  if (!x.opts.is_changes_only && !target.stream_view.empty())
    x.say("warning: the target's stream is already enabled, and gets a record "
          "for each copied item; start its consumers at LATEST after --finish, "
          "and before the applications");
}

} // namespace

export_listing list_source_export(const copy_context& x) {
  auto result = list_export_files({x.opts.export_path});
  if (!result.error.empty())
    throw tool_error{result.error, tool_error::kind::usage};
  auto has_counts = std::all_of(result.files.begin(), result.files.end(),
                                [](const export_file& file) {
                                  return file.items.has_value();
                                });
  if (!has_counts || result.export_time.empty())
    throw tool_error{"--export needs the directory of a whole export, with "
                     "manifest-summary.json and manifest-files.json",
                     tool_error::kind::usage};
  const auto& id = x.definition.id;
  if (!result.table_id.empty() && !id.empty() && result.table_id != id)
    refuse_copy("'" + x.opts.export_path
                + "' is an export of another table than " + x.source.title()
                + "; load it with 'covey import --table'");
  return result;
}

void begin_copy(copy_context& x) {
  const auto& opts = x.opts;
  auto& state = x.state;
  if (opts.follows || opts.finishes || opts.is_changes_only)
    require_stream(x);
  // A missing right must not show only when the writers have stopped.
  x.source.ttl_attribute();
  if (!opts.export_path.empty())
    state.export_time = list_source_export(x).export_time;
  else if (!opts.is_changes_only)
    state.segments.resize(opts.segments);
  auto has_target = opts.is_changes_only || x.target.find().has_value();
  if (has_target)
    check_new_target(x, x.target.describe());
  if (x.definition.has_stream_of_items()) {
    state.stream_arn = x.definition.stream_arn;
    state.position.since_ms = start_of_changes(x);
  }
  if (!has_target) {
    create_target(x);
    // Another command may have created the table first.
    check_new_target(x, x.target.describe());
  }
  if (opts.is_changes_only)
    state.reached = copy_state::step::following;
  state.source = x.definition.identity;
  state.target = x.target.describe().identity;
  x.file.write(state);
  x.say("the progress is saved in '" + x.file.path() + "'");
}

void check_resumed_copy(copy_context& x) {
  const auto& state = x.state;
  auto target = x.target.find();
  if (state.source != x.definition.identity || !target
      || state.target != target->identity)
    refuse_copy("'" + x.file.path() + "' belongs to a copy "
                + (state.source != x.definition.identity
                     ? "from another table than " + x.source.title()
                     : "to another table than today's " + x.target.title())
                + "; delete the file to begin a new copy, or check --state");
  if (state.reached == copy_state::step::copying
      && state.export_time
           != (x.opts.export_path.empty() ? ""
                                          : list_source_export(x).export_time))
    refuse_copy("the copy began with another --export; repeat the first "
                "command, or "
                + std::string{copy_again});
  if (x.opts.is_changes_only && state.reached == copy_state::step::copying)
    refuse_copy("the copy of the items is incomplete; omit --changes-only");
  if (!x.opts.follows && !x.opts.finishes)
    return;
  if (state.stream_arn.empty())
    refuse_copy("the copy began without a stream, so it lacks later changes; "
                "enable one, and "
                + std::string{copy_again});
  if (state.reached != copy_state::step::finished)
    check_source_stream(x);
}

void check_source_stream(copy_context& x) {
  if (label_of_stream(x.source.describe().stream_arn)
      != label_of_stream(x.state.stream_arn))
    refuse_copy("the stream of " + x.source.title()
                + " was disabled during the copy, so changes are missing; "
                  "enable one, and "
                + copy_again);
}

bool may_lack_earlier_changes(copy_context& x) {
  const auto& state = x.state;
  auto has_copied_items = !state.segments.empty() || !state.export_time.empty();
  // With --since, the replay may begin after the switch.
  if (!has_copied_items
      && (!has_stream_since_switch(x, state.target)
          || state.position.since_ms > enabled_stream(x).created_ms))
    return true;
  // covey 0.5 trims at a stream's size limit without telling the reader.
  const auto& arn = state.stream_arn;
  if (!ddb::may_trim_early(arn))
    return false;
  auto stream = list_stream_shards(x.source.link(), arn);
  return std::any_of(
    stream.shards.begin(), stream.shards.end(),
    [&x, &arn](const ddb::listed_shard& shard) {
      auto request = ddb::shard_iterator_request(arn, shard.id, {},
                                                 x.state.position.since_ms);
      return x.source.link().call("GetShardIterator", request).error_type
             == "ValidationException";
    });
}

void activate_target(copy_context& x) {
  auto ttl = x.source.ttl_attribute();
  if (!ttl.empty() && x.target.ttl_attribute() != ttl) {
    x.target.enable_ttl(ttl);
    x.say("enabled the target's TTL on " + ttl);
  }
  const auto& view = x.definition.stream_view;
  auto target = x.target.describe();
  if (target.identity != x.state.target)
    refuse_copy(x.target.title() + " was replaced during the copy; "
                + copy_again);
  x.state.target_stream_arn = target.stream_arn;
  if (view.empty() || target.stream_view == view)
    return;
  if (!target.stream_view.empty())
    return x.say("warning: the target's stream stays " + target.stream_view
                 + ", while the source's is " + view);
  x.state.target_stream_arn = x.target.enable_stream(view);
  x.say("enabled the target's stream");
}

} // namespace covey::client
