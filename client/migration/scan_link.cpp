#include "covey/client/migration/scan_link.hpp"

#include "covey/core/redis/migration/notifications.hpp"

namespace covey::client {

namespace {

/// Of one round. Further notifications wait in the source's output buffer.
constexpr size_t max_changed_keys = 1000;
constexpr size_t max_notifications = 100'000;
constexpr std::chrono::seconds library_period{5};

} // namespace

void scan_link::subscribe() {
  pings_ = 0;
  pongs_ = 0;
  auto answer
    = connection_.call({"PSUBSCRIBE", core::migration::notification_pattern});
  if (!is_open())
    return;
  auto setting = probe.setting("notify-keyspace-events");
  std::string problem;
  if (answer.is_error())
    problem = " refuses PSUBSCRIBE (" + answer.text + "); allow it";
  else if (!setting)
    report_.say(
      "covey: import: warning: " + name()
      + " refuses CONFIG GET. Make sure that its notify-keyspace-events "
        "includes EA, or the import sees no writes.");
  else if (!core::migration::notifies_of_all_keys(*setting))
    problem
      = " does not announce all writes; add EA to its notify-keyspace-events";
  if (problem.empty())
    return;
  if (context_.mode.follows)
    report_.stop(name() + problem
                   + ", or stop the writers and import without --follow",
                 exits::usage);
  else
    report_.say("covey: import: warning: " + name() + problem
                + ", or keep the writers stopped.");
}

void scan_link::copy(uint64_t database, const key_list& keys, bool is_scanned) {
  key_reader reader{context_, *this, database};
  auto large = reader.read(keys, [&](key_sample sample) {
    for (const auto& key : sample.keys)
      large_.cancel(database, key);
    // The offsets only number the writes.
    auto offset = target_.last_applied(shard_);
    core::migration::write_batch batch;
    for (size_t i = 0; i < sample.keys.size(); ++i) {
      const auto& key = sample.keys[i];
      if (key == core::migration::marker_key) {
        report_.lose(
          "covey: key '" + key
          + "' was not stored: the import needs this name for its marker.");
        continue;
      }
      auto& x = batch.writes[database].emplace_back(
        core::migration::copying_write(key, std::move(sample.values[i])));
      x.offset = ++offset;
      x.is_scanned = is_scanned;
    }
    target_.apply(std::move(batch), shard_);
  });
  for (const auto& key : large)
    if (key != core::migration::marker_key)
      large_.add(database, key, is_scanned);
}

void scan_link::copy_database(uint64_t database, bool may_have_surplus) {
  auto copy_page = [this, database](const key_list& keys) {
    copy(database, keys, true);
    context_.scanned_keys += keys.size();
    // Notifications go first, because the source drops a slow subscriber.
    std::set<std::string> none;
    advance_to(0, none);
    if (report_.progress.is_due())
      report_.progress.show(std::to_string(context_.scanned_keys)
                            + " keys copied");
  };
  key_reader reader{context_, *this, database};
  if (may_have_surplus)
    reader.list_surplus(copy_page);
  reader.list(copy_page);
}

void scan_link::synchronize() {
  auto state = progress();
  if (state.is_copied() && !context_.mode.may_resync
      && state.node != status().run_id
      && !(state.is_scanned()
           && state.has_failed_over_to(status().run_id, status())))
    return report_.stop(
      "the source " + name()
      + " has restarted, or the copy was not made from it with SCAN. Add "
        "--resync to replace the copy with its keys");
  large_.clear();
  subscribe();
  // A database may have got its first key before the subscription.
  inspect();
  if (!is_open() || !report_.ok())
    return;
  auto source = status();
  if (!state.is_scanned())
    start_copy();
  report_.say("covey: import: copying the keys of " + name() + " with SCAN.");
  for (const auto& claimed : target_.databases())
    source.databases.insert(claimed.first);
  for (auto database : source.databases)
    if (!context_.map.is_skipped(database))
      copy_database(database, state.is_scanned());
  finish_copies();
  if (is_open() && report_.ok())
    target_.follow(shard_, source.run_id,
                   core::migration::scan_prefix + source.replication_id, {});
}

void scan_link::ping() {
  ++pings_;
  connection_.send({{"PING"}});
}

void scan_link::copy_changes(std::chrono::milliseconds wait,
                             std::set<std::string>& unchanged) {
  // By database, and by whether only the expiry of fields has changed them.
  std::map<std::pair<uint64_t, bool>, std::set<std::string>> changed;
  if (!large_.has_finished(UINT64_MAX))
    wait = {};
  for (size_t i = 0, keys = 0; i < max_notifications && keys < max_changed_keys;
       ++i) {
    auto message = connection_.next_reply(std::exchange(wait, {}));
    if (!message)
      break;
    const auto& parts = message->items;
    if (parts.size() != 4) {
      ++pongs_;
    } else if (auto key = core::migration::parse_notification(parts[2].text,
                                                              parts[3].text);
               key && !context_.map.is_skipped(key->database)
               && slots().has_key(key->name)) {
      unchanged.erase(key->name);
      keys += changed[{key->database, key->is_field_expiry}]
                  .insert(key->name)
                  .second
                ? 1
                : 0;
    }
  }
  for (const auto& [group, keys] : changed)
    copy(group.first, {keys.begin(), keys.end()}, group.second);
  if (libraries_ && clock::now() - libraries_read_ >= library_period)
    copy_libraries();
  large_.step();
  // Without replies, an idle subscription would time out.
  if (watch_source())
    ping();
}

void scan_link::copy_libraries() {
  libraries_read_ = clock::now();
  // Functions came with the same version as PEXPIRETIME.
  if (!is_open() || !report_.ok() || !status().has_exact_expiry)
    return;
  auto list = probe.ask(list_libraries_command());
  auto found = libraries_in(list);
  if (!found && !core::migration::is_refusal(list.text))
    return close(list.text);
  context_.hides_libraries = context_.hides_libraries || !found;
  if (!found || found == libraries_)
    return;
  target_.set_libraries(*found, !is_shard());
  libraries_ = std::move(found);
}

void scan_link::finish_copies() {
  copy_libraries();
  for (auto ticket = large_.last_ticket();
       !large_.has_finished(ticket) && is_open() && report_.ok();) {
    poll({});
    context_.serve_others(*this);
    if (report_.progress.is_due())
      report_.progress.show("copying large keys in pages");
  }
}

void scan_link::poll(std::chrono::milliseconds wait) {
  std::set<std::string> none;
  copy_changes(wait, none);
}

void scan_link::advance_to(uint64_t, std::set<std::string>& keys) {
  for (auto i = keys.begin(); i != keys.end();)
    i = large_.has(*i) ? keys.erase(i) : std::next(i);
  ping();
  for (auto awaited = pings_; pongs_ < awaited && is_open() && report_.ok();) {
    copy_changes(redis_connection::wait_slice, keys);
    context_.serve_others(*this);
  }
}

} // namespace covey::client
