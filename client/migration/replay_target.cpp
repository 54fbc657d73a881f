#include "covey/client/migration/replay_target.hpp"

#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/redis/migration/held_fields.hpp"
#include "covey/core/redis/migration/key_pager.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace covey::client {

namespace {

using core::migration::import_phase;
using core::migration::marker_key;
using core::migration::probe_key;
using core::migration::source_position;

constexpr const char* take_over_script = R"(
if redis.call('EXISTS', KEYS[1]) == 1 then
  redis.call('SETRANGE', KEYS[1], 0, ARGV[1])
end
return redis.call('GET', KEYS[1]))";

/// As `released_expiry`. Counts the held keys, and those that have expired.
/// With ARGV[3], also lists the hashes.
constexpr const char* release_script = R"(
local hold, now = tonumber(ARGV[1]), tonumber(ARGV[2])
local released, expired, hashes = 0, 0, {}
for _, key in ipairs(KEYS) do
  if ARGV[3] and redis.call('TYPE', key).ok == 'hash' then
    table.insert(hashes, key)
  end
  local at = redis.call('PEXPIRETIME', key)
  if at > hold and at < 2 * hold then
    redis.call('PEXPIREAT', key, string.format('%.0f', at - hold))
    released = released + 1
    if at - hold <= now then expired = expired + 1 end
  end
end
return {released, expired, hashes})";

/// The same for one page of a hash's fields. Returns the next cursor.
constexpr const char* release_fields_script = R"(
local hold, key = tonumber(ARGV[1]), KEYS[1]
local page = redis.call('HSCAN', key, ARGV[2], 'COUNT', 500, 'NOVALUES')
local fields = page[2]
if #fields == 0 then return page[1] end
local times = redis.call('HPEXPIRETIME', key, 'FIELDS', #fields, unpack(fields))
for i, at in ipairs(times) do
  if at > hold and at < 2 * hold then
    local time = string.format('%.0f', at - hold)
    redis.call('HPEXPIREAT', key, time, 'FIELDS', 1, fields[i])
  end
end
return page[1])";

void release_fields(target_port& port, uint64_t database,
                    const std::vector<std::string>& hashes) {
  std::vector<redis_command> scripts;
  scripts.reserve(hashes.size());
  for (const auto& key : hashes)
    scripts.push_back({"EVAL", release_fields_script, "1", key,
                       std::to_string(core::migration::expiry_hold_ms), "0"});
  while (!scripts.empty()) {
    auto cursors = port.require(database, scripts);
    auto sent = std::exchange(scripts, {});
    for (size_t i = 0; i < cursors.size(); ++i)
      if (const auto& cursor = cursors[i].text; cursor != "0")
        scripts.emplace_back(std::move(sent[i])).back() = cursor;
  }
}

/// FUNCTION cannot share a transaction with the marker, but may be repeated.
void apply_function(target_port& port, uint64_t database,
                    core::migration::replayed_write& x) {
  auto sent = std::exchange(x.effect, {}).commands;
  // Another shard, or an interrupted run, may have deleted the library.
  for (const auto& answer : port.run(database, sent))
    if (answer.is_error()
        && (sent.front().size() < 2 || sent.front()[1] != "DELETE"))
      x.effect.loss = answer.text;
}

/// No marker guards the writes of a snapshot, and their process checks its
/// markers only twice a second. Waits until it adds no more keys.
void await_earlier_load(target_port& port,
                        const std::map<uint64_t, uint64_t>& databases,
                        import_report& report) {
  constexpr std::chrono::seconds quiet_time{2};
  auto count_keys = [&] {
    int64_t sum = 0;
    for (const auto& [database, port_database] : databases)
      for (const auto& x : port.require(port_database, {{"DBSIZE"}}))
        sum += x.number;
    return sum;
  };
  retry_schedule limit;
  for (auto keys = count_keys(); report.ok();) {
    std::this_thread::sleep_for(quiet_time);
    if (auto before = std::exchange(keys, count_keys()); before == keys)
      return;
    if (!limit.next_attempt())
      report.stop("another process keeps writing to the keyspaces; stop it, "
                  "and repeat the command");
  }
}

/// Whether the database has any key besides the marker and the probe.
bool has_data(target_port& port, uint64_t database) {
  auto size = port.require(database, {{"DBSIZE"}});
  auto count = size.empty() ? 0 : size.front().number;
  if (count == 0 || count > 2)
    return count > 0;
  auto found = false;
  port.scan(database, [&](const std::vector<std::string>& keys) {
    for (const auto& key : keys)
      found = found || (key != marker_key && key != probe_key);
  });
  return found;
}

/// Whether the import of the marker puts `database` into `keyspace`.
bool maps_database(const core::migration::import_marker& x, uint64_t database,
                   const std::string& keyspace) {
  auto names = core::migration::decode_mapping(x.mapping);
  return names && names->keyspace_of(database) == keyspace;
}

std::string mapping_conflict(const std::string& keyspace,
                             const core::migration::import_marker& x) {
  return "keyspace " + keyspace
         + " has an unfinished import with the databases " + x.mapping
         + "; use the same options, or empty its keyspaces";
}

/// The source is a running server, and not one of several shards.
bool is_whole_server(const core::migration::import_marker& x) {
  return x.shards.size() == 1 && x.shards.front().is_copied();
}

bool has_partition_rules(const wire::KeyspaceStatus& x) {
  return x.partitions() != 1 || !x.splits().empty();
}

bool can_replay_into(const wire::KeyspaceStatus& x) {
  return is_linearizable(x) && x.default_ttl_s() == 0;
}

/// Stops the import unless one MULTI block can have the marker and any keys,
/// and the marker stays.
bool check_marker_rules(const wire::KeyspaceStatus& x, import_report& report) {
  if (has_partition_rules(x) && !x.transactions())
    report.stop(
      "a keyspace with several partitions or splits needs transactions across "
      "them to replay writes; run 'covey keyspace alter "
        + x.name() + " --transactions on'",
      exits::usage);
  else if (evicts_keys(x))
    report.stop("keyspace " + x.name()
                  + " could evict the import's position and its keys; run "
                    "'covey keyspace alter "
                  + x.name()
                  + " --eviction noeviction --max-mb 0', and set both again "
                    "after the import",
                exits::usage);
  return report.ok();
}

/// Notes the errors among `replies`, one for each command, as losses of their
/// writes, whose commands it removes. Returns true if there were any.
bool note_refusals(std::vector<core::migration::replayed_write>& writes,
                   const target_port::replies& replies) {
  auto found = false;
  size_t next = 0;
  for (auto& x : writes)
    for (auto n = x.effect.commands.size(); n > 0; --n, ++next)
      if (next < replies.size() && replies[next].is_error()) {
        const auto& error = replies[next].text;
        x.effect = {{}, error.substr(0, error.find(", with args"))};
        found = true;
      }
  return found;
}

} // namespace

replay_target::replay_target(const import_arguments& opts, client& kv,
                             const database_map& map, import_report& report)
  : port(opts, kv, report), opts_(opts), kv_(kv), map_(map), report_(report) {
  // The highest bit gives the number 19 digits.
  state_.owner = std::to_string(kv.new_request_id().high >> 2 | 1ULL << 62);
  state_.mapping = core::migration::encode_mapping(map.names());
}

std::optional<replay_target::marker>
replay_target::read_marker(const std::string& name) {
  if (!report_.ok())
    return std::nullopt;
  auto how = with_long_timeout(opts_.request);
  how.keyspace = name;
  auto found = with_retries([&] {
    return kv_.get(marker_key, how);
  });
  if (!found.ok() && found.code != errc::permission_denied)
    report_.stop("cannot read keyspace " + name + ": " + found.text,
                 exit_code(found.code));
  return core::migration::decode_marker(
    found.values.empty() ? std::string{} : found.values.front());
}

void replay_target::check_new_mapping(const marker& x) {
  auto before = map_.with(core::migration::decode_mapping(x.mapping).value_or(
    database_map::mapping{}));
  // An incomplete copy starts again, so it has missed nothing.
  for (auto database : before.names().skipped)
    if (!map_.is_skipped(database) && x.copied_shards() > 0)
      report_.stop("the unfinished import has left out database "
                     + std::to_string(database) + "; add --skip-database "
                     + std::to_string(database) + ", or empty its keyspaces",
                   exits::usage);
  // The first write to a database leaves a marker or stops the import. The
  // options for a database without a marker may therefore still change.
  for (const auto& [database, status] : before.all()) {
    const auto& name = status->name();
    if (!can_replay_into(*status) || map_.names().keyspace_of(database) == name)
      continue;
    if (auto other = read_marker(name);
        other && maps_database(*other, database, name))
      report_.stop(mapping_conflict(name, *other), exits::usage);
  }
}

std::optional<import_phase> replay_target::find() {
  std::vector<marker> all;
  for (const auto& [database, status] : map_.all()) {
    const auto& name = status->name();
    auto x = can_replay_into(*status) ? read_marker(name) : std::nullopt;
    if (!x)
      continue;
    // New options reach the markers of one import after its new owner.
    auto is_other_import = !all.empty() && all.front().mapping != x->mapping
                           && all.front().owner != x->owner;
    if (is_other_import || !maps_database(*x, database, name))
      report_.stop(mapping_conflict(name, *x), exits::usage);
    if (x->mapping != state_.mapping)
      check_new_mapping(*x);
    check_marker_rules(*status, report_);
    found_[database] = name;
    former_owners_.insert(x->owner);
    all.push_back(std::move(*x));
  }
  auto whole = core::migration::combine_markers(all);
  if (!whole)
    return std::nullopt;
  state_.shards = whole->shards;
  return whole->phase;
}

void replay_target::take_markers(std::vector<marker>& all) {
  for (const auto& [database, name] : found_) {
    if (claimed_.count(database) > 0)
      continue;
    auto number = port.find_database(name);
    if (!number)
      return;
    auto stored = port.require(
      *number, {{"EVAL", take_over_script, "1", marker_key, state_.owner}});
    auto x = core::migration::decode_marker(
      stored.empty() ? std::string{} : stored.front().text);
    if (!x)
      return report_.stop("another covey import has just finished");
    auto& to = claimed_[database]
      = {*number, has_partition_rules(*map_.all().at(database)),
         stored.front().text};
    for (size_t i = 0; i < x->shards.size(); ++i)
      to.applied[i] = x->shards[i].applied;
    to.has_unread_replies = x->has_unread_replies;
    all.push_back(std::move(*x));
  }
}

void replay_target::take_over() {
  std::vector<marker> all;
  take_markers(all);
  // The other process may have claimed a keyspace since the first search. It
  // can now write to no further one.
  if (!all.empty() && report_.ok() && find())
    take_markers(all);
  state_ = core::migration::combine_markers(all).value_or(state_);
  state_.mapping = core::migration::encode_mapping(map_.names());
  report_.losses = state_.losses;
  unread_batches = std::exchange(state_.has_unread_replies, false) ? 1 : 0;
  if (!all.empty() && state_.phase == import_phase::copying)
    await_earlier_load(port, databases(), report_);
}

bool replay_target::store_first_marker(keyspace& to, const std::string& name) {
  auto is_in_use = has_data(port, to.port_database);
  auto values = port.require(to.port_database, {{"GET", marker_key}});
  to.stored = values.empty() ? std::string{} : values.front().text;
  // An import that another process has taken over must leave no new marker.
  store_state();
  // A former owner can have stored a first marker too late, but no data.
  auto seen = core::migration::decode_marker(to.stored);
  auto is_leftover = seen && former_owners_.count(seen->owner) > 0;
  if (is_in_use || (!to.stored.empty() && !is_leftover))
    report_.stop("keyspace " + name
                   + " has keys and no import in progress. If an import has "
                     "finished, nothing is left to do; a new import needs an "
                     "empty keyspace",
                 exits::usage);
  if (report_.ok() && !claimed_.empty())
    target_libraries{port, to.port_database, report_}.load(
      target_libraries{port, claimed_.begin()->second.port_database, report_}
        .list(),
      is_whole_server(state_));
  return try_commit(to, {}).has_value();
}

bool replay_target::claim(uint64_t database) {
  if (claimed_.count(database) > 0)
    return true;
  const auto* status = map_.require(database, report_);
  if (status == nullptr)
    return false;
  if (!can_replay_into(*status)) {
    report_.stop("writes can be replayed only into a linearizable keyspace "
                 "without a default TTL, which "
                   + status->name()
                   + " is not; use another keyspace, or import an RDB file",
                 exits::usage);
    return false;
  }
  if (!check_marker_rules(*status, report_))
    return false;
  // An import that another process has taken over must write no probe.
  store_state();
  auto number
    = report_.ok() ? port.find_database(status->name()) : std::nullopt;
  if (!number)
    return false;
  keyspace to{*number, has_partition_rules(*status)};
  // Each former owner can cause one repetition.
  for (auto is_stored = false; !is_stored && report_.ok();)
    is_stored = store_first_marker(to, status->name());
  if (!report_.ok())
    return false;
  claimed_[database] = std::move(to);
  // If this succeeds, any process that takes over will find the new marker.
  if (claimed_.size() > 1)
    store_state();
  return report_.ok();
}

void replay_target::claim_any() {
  if (!claimed_.empty())
    return;
  auto all = map_.all();
  claim(all.empty() ? 0 : all.begin()->first);
}

void replay_target::set_libraries(const library_sources& all,
                                  bool removes_others) {
  claim_any();
  store_state();
  for (const auto& [database, to] : claimed_)
    target_libraries{port, to.port_database, report_}.load(all, removes_others);
}

target_port::replies
replay_target::commit(keyspace& to, std::vector<redis_command> commands) {
  auto replies = try_commit(to, std::move(commands));
  if (!replies)
    report_.stop("another covey import has taken over, or the key "
                 + std::string{marker_key} + " was changed");
  return std::move(replies).value_or(target_port::replies{});
}

std::optional<target_port::replies>
replay_target::try_commit(keyspace& to, std::vector<redis_command> commands) {
  ++state_.sequence;
  for (size_t i = 0; i < state_.shards.size(); ++i)
    state_.shards[i].applied = to.applied[i];
  state_.losses = report_.losses;
  auto written = state_;
  written.has_unread_replies = state_.has_unread_replies || unread_batches > 0;
  auto next = core::migration::encode_marker(written);
  commands.insert(commands.begin(), {"MULTI"});
  commands.push_back({"SET", marker_key, next});
  commands.push_back({"EXEC"});
  target_port::replies result;
  auto is_changed = false;
  port.retry([&] {
    auto seen
      = port.attempt(to.port_database,
                     {{"UNWATCH"}, {"WATCH", marker_key}, {"GET", marker_key}});
    if (!seen || seen->at(1).is_error())
      return false;
    // An earlier attempt was applied, and only its reply was lost.
    if (seen->back().text == next)
      return true;
    is_changed = seen->back().text != to.stored;
    if (is_changed)
      return true;
    auto replies = port.attempt(to.port_database, commands);
    if (!replies || replies->back().what == core::reply::kind::nil)
      return false;
    result = std::move(*replies);
    return true;
  });
  if (is_changed)
    return std::nullopt;
  if (result.empty() || !result.back().is_error()) {
    to.stored = std::move(next);
    to.has_unread_replies = written.has_unread_replies;
  } else if (commands.size() == 3) {
    report_.stop("cannot store the marker: " + result.back().text);
  }
  if (!result.empty())
    result.erase(result.begin());
  return result;
}

void replay_target::require_commit(keyspace& to, redis_command x) {
  auto replies = commit(to, {std::move(x)});
  if (!replies.empty() && replies.back().is_error())
    report_.stop("covey's Redis port replies " + replies.back().text);
}

void replay_target::store_state() {
  for (auto& [database, to] : claimed_)
    commit(to, {});
}

void replay_target::confirm_replies() {
  for (auto& [database, to] : claimed_)
    if (to.has_unread_replies && unread_batches == 0)
      commit(to, {});
}

void replay_target::remove_keys(keyspace& from, const std::string& slots,
                                const std::function<void()>& between_pages) {
  if (slots == core::migration::whole_source && !from.is_partitioned)
    return require_commit(from, {"FLUSHDB"});
  core::migration::shard_slots own{slots};
  uint64_t removed = 0;
  port.scan(from.port_database, [&](std::vector<std::string> keys) {
    redis_command deletion{"DEL"};
    for (auto& key : keys)
      if (key != marker_key && own.has_key(key))
        deletion.push_back(std::move(key));
    removed += deletion.size() - 1;
    if (deletion.size() > 1)
      require_commit(from, std::move(deletion));
    if (report_.progress.is_due())
      report_.progress.show(std::to_string(removed) + " old keys removed");
    if (between_pages)
      between_pages();
  });
}

void replay_target::start_again(const std::vector<std::string>& layout) {
  // Until the keyspaces are empty, the markers say that any key may be left.
  state_.shards.assign(1, {});
  start_shard(0, state_.shards.front().node, {});
  state_.shards.clear();
  for (const auto& slots : layout)
    state_.shards.push_back({slots});
}

void replay_target::start_shard(size_t shard, const std::string& node,
                                const std::function<void()>& between_pages) {
  auto& progress = state_.shards[shard];
  auto may_have_keys = progress.may_have_keys();
  progress = {progress.slots, node};
  state_.phase = import_phase::copying;
  if (state_.shards.size() == 1) {
    report_.losses = 0;
    replayed = 0;
    unread_batches = 0;
  }
  for (auto& [database, to] : claimed_)
    to.applied[shard] = 0;
  store_state();
  if (may_have_keys)
    for (auto& [database, to] : claimed_)
      remove_keys(to, progress.slots, between_pages);
}

void replay_target::follow(size_t shard, const std::string& node,
                           const std::string& replication_id,
                           source_position at) {
  claim_any();
  state_.shards[shard] = {state_.shards[shard].slots, node, replication_id, at};
  if (state_.copied_shards() == state_.shards.size())
    state_.phase = import_phase::following;
  store_state();
}

void replay_target::note_resharding(size_t shard) {
  state_.shards[shard].slots = core::migration::moved_slots;
  store_state();
}

uint64_t replay_target::last_applied(size_t shard) const {
  uint64_t result = 0;
  for (const auto& [database, to] : claimed_)
    if (auto i = to.applied.find(shard); i != to.applied.end())
      result = std::max(result, i->second);
  return result;
}

void replay_target::read_copied_key(write& x) {
  if (!x.copy)
    return;
  auto from = claimed_.find(x.copy->database);
  if (from == claimed_.end()) {
    x.effect.loss = "its key is in a database that is not imported";
    return;
  }
  auto found
    = port.run(from->second.port_database,
               {{"DUMP", x.copy->from}, {"PEXPIRETIME", x.copy->from}});
  if (found.empty() || found[0].what != core::reply::kind::bulk) {
    x.effect.loss = "its key is missing or too large";
    return;
  }
  x.effect.commands.push_back(
    {"RESTORE", x.copy->to,
     std::to_string(std::max<int64_t>(found[1].number, 0)),
     std::move(found[0].text), "REPLACE", "ABSTTL"});
}

void replay_target::apply_writes(size_t shard, uint64_t database,
                                 write_list writes, source_position resume) {
  auto& to = claimed_[database];
  auto& progress = state_.shards[shard];
  if (writes.front().is_flush()) {
    // The position advances afterwards, so an interrupted removal is repeated.
    remove_keys(to, progress.slots);
    writes.front().effect = {};
  }
  if (writes.front().is_function()) {
    // This stops an import that another process has taken over.
    commit(to, {});
    apply_function(port, to.port_database, writes.front());
  }
  std::vector<redis_command> commands;
  uint64_t known_losses = 0;
  for (const auto& x : writes) {
    if (std::any_of(x.effect.commands.begin(), x.effect.commands.end(),
                    core::migration::sets_field_expiry))
      note_held_fields();
    commands.insert(commands.end(), x.effect.commands.begin(),
                    x.effect.commands.end());
    known_losses += x.effect.loss.empty() ? 0 : 1;
  }
  auto before = std::exchange(progress.resume, resume);
  auto applied_before = std::exchange(to.applied[shard], writes.back().offset);
  // The marker counts them even if this process ends before it can name them.
  report_.losses += known_losses;
  // Keys expire after the writers have stopped, and their deletion cannot fail.
  auto may_fail = !std::all_of(writes.begin(), writes.end(),
                               std::mem_fn(&write::is_deletion));
  state_.has_unread_replies = may_fail;
  auto replies = commit(to, std::move(commands));
  state_.has_unread_replies = false;
  unread_batches += may_fail && replies.empty() ? 1 : 0;
  report_.losses -= known_losses;
  if (!report_.ok() || (!replies.empty() && replies.back().is_error())) {
    progress.resume = before;
    to.applied[shard] = applied_before;
  }
  if (!report_.ok())
    return;
  if (!replies.empty() && replies.back().is_error()) {
    // Nothing was applied. Find the writes that covey refuses.
    if (note_refusals(writes, replies))
      return apply_writes(shard, database, std::move(writes), resume);
    auto middle = writes.begin() + static_cast<long>(writes.size() / 2);
    if (writes.size() == 1)
      middle->effect = {{}, replies.back().text};
    else
      apply_writes(shard, database, {writes.begin(), middle}, before);
    return apply_writes(shard, database, {middle, writes.end()}, resume);
  }
  auto has_new_losses
    = !replies.empty() && note_refusals(writes, replies.back().items);
  report_writes(database, writes);
  if (has_new_losses)
    commit(to, {});
}

void replay_target::report_writes(uint64_t database, const write_list& writes) {
  for (const auto& x : writes) {
    replayed
      += x.effect.loss.empty() && !x.is_second_part && !x.is_scanned ? 1 : 0;
    client_writes += x.is_deletion || x.is_scanned ? 0 : 1;
    if (!x.effect.loss.empty())
      report_.lose("covey: " + x.title + " in database "
                   + std::to_string(database) + " was not "
                   + (x.effect.commands.empty() ? "" : "fully ")
                   + "replayed: " + x.effect.loss + '.');
  }
}

void replay_target::apply(core::migration::write_batch batch, size_t shard) {
  if (auto all = batch.writes.extract(batch.all_databases)) {
    if (all.mapped().front().is_function())
      claim_any();
    for (const auto& [database, to] : claimed_) {
      batch.writes[database] = all.mapped();
      all.mapped().front().is_second_part = true;
    }
  }
  std::vector<std::pair<uint64_t, write_list>> due;
  for (auto& [database, writes] : batch.writes) {
    if (map_.is_skipped(database) || !report_.ok() || !claim(database))
      continue;
    write_list fresh;
    for (auto& x : writes)
      if (x.offset > claimed_[database].applied[shard]) {
        read_copied_key(x);
        fresh.push_back(std::move(x));
      }
    if (!fresh.empty())
      due.emplace_back(database, std::move(fresh));
  }
  for (auto& x : due)
    apply_writes(shard, x.first, std::move(x.second),
                 &x == &due.back() ? batch.end : batch.start);
  if (due.empty() && !claimed_.empty() && report_.ok()) {
    // The source keeps only the end of its stream, so the position must
    // advance.
    state_.shards[shard].resume = batch.end;
    commit(claimed_.begin()->second, {});
  }
}

bool replay_target::release_expiry(const keyspace& in) {
  uint64_t seen = 0;
  auto has_released = false;
  port.scan(in.port_database, [&](const std::vector<std::string>& keys) {
    seen += keys.size();
    // With several partitions, the keys of a script must be in one slot.
    std::map<uint16_t, redis_command> groups;
    for (const auto& key : keys)
      if (key == probe_key || core::migration::is_staging_key(key))
        port.require(in.port_database, {{"DEL", key}});
      else
        groups[in.is_partitioned ? core::slot_of(key, true) : 0].push_back(key);
    std::vector<redis_command> scripts;
    for (auto& [slot, x] : groups) {
      x.insert(x.begin(), {"EVAL", release_script, std::to_string(x.size())});
      x.push_back(std::to_string(core::migration::expiry_hold_ms));
      x.push_back(std::to_string(wall_clock_ms()));
      if (state_.has_held_fields)
        x.emplace_back("hashes");
      scripts.push_back(std::move(x));
    }
    std::vector<std::string> hashes;
    for (auto& counts : port.require(in.port_database, scripts)) {
      counts.items.resize(3);
      for (auto& key : counts.items[2].items)
        hashes.push_back(std::move(key.text));
      has_released = has_released || counts.items[0].number > 0;
      expired += static_cast<uint64_t>(counts.items[1].number);
    }
    release_fields(port, in.port_database, hashes);
    if (report_.progress.is_due())
      report_.progress.show("restoring expiry times, " + std::to_string(seen)
                            + " keys");
  });
  return has_released;
}

void replay_target::finish() {
  auto is_resumed = std::exchange(state_.phase, import_phase::finishing)
                    == import_phase::finishing;
  store_state();
  // Release 0.4.0 let applications in before this step. They can rename or move
  // a held key to where a scan has passed.
  for (auto must_scan = true; must_scan && report_.ok();) {
    must_scan = false;
    for (const auto& [database, to] : claimed_)
      must_scan = (release_expiry(to) && is_resumed) || must_scan;
  }
  for (const auto& [database, to] : claimed_)
    port.require(to.port_database, {{"DEL", marker_key}});
}

std::map<uint64_t, uint64_t> replay_target::databases() const {
  std::map<uint64_t, uint64_t> result;
  for (const auto& [database, to] : claimed_)
    result[database] = to.port_database;
  return result;
}

} // namespace covey::client
