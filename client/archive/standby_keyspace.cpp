#include "covey/client/archive/standby_keyspace.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/archive/point_loader.hpp"
#include "covey/client/archive/point_times.hpp"
#include "covey/client/backup/restore_note.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/cluster/ring/feature.hpp"

namespace covey::client {

namespace {

/// The other polls only look for the next number, which may have expired.
constexpr uint32_t polls_per_listing = 12;
/// By then the nodes have counted the keys of the last applied point.
constexpr auto max_count_lag = std::chrono::seconds{5};

/// An operator sets 1 to discard the keyspace's data.
bool is_follower_token(uint32_t token) {
  return token > 1;
}

} // namespace

bool was_promoted(const restore_arguments& opts, client& kv,
                  const wire::StatusReply& status,
                  const wire::KeyspaceStatus& here) {
  // An operator who sets `standby` to 0 leaves only the position.
  return status.backup().standby_marks().count(here.name()) != 0
         || standby_marks{kv,
                          with_long_timeout(backup_requests(opts, here.name())),
                          is_linearizable(here)}
              .read()
              .position;
}

void check_standby_source(const restore_arguments& opts, client& kv,
                          const wire::KeyspaceStatus& here,
                          uint64_t cluster_id) {
  if (!is_follower_token(here.standby()) || cluster_id == 0)
    return;
  standby_marks marks{kv, with_long_timeout(backup_requests(opts, here.name())),
                      is_linearizable(here)};
  if (auto x = marks.read().position;
      x && x->cluster_id != 0 && x->cluster_id != cluster_id)
    throw tool_error{
      "keyspace " + here.name()
        + " is the standby of another cluster than the one in '"
        + opts.location.directory
        + "'; check the location, or discard the standby's data with 'covey "
          "keyspace alter "
        + here.name() + " --standby 1 --delete-data'",
      tool_error::kind::usage};
}

standby_keyspace::standby_keyspace(const restore_arguments& opts, client& kv,
                                   backup_location& location,
                                   const wire::KeyspaceStatus& here,
                                   uint32_t token)
  : opts_(opts), kv_(kv),
    how_(with_long_timeout(backup_requests(opts, here.name()))),
    series_(location, here.name()), settings_(here),
    marks_(kv, how_, is_linearizable(here)), has_data_(here.standby() != 0) {
  how_.standby = token;
}

void standby_keyspace::claim(const wire::KeyspaceStatus& saved) {
  auto is_marked = marks_.read().position.has_value();
  // These marks are from before the keyspace last had clients.
  if (is_marked && !is_follower_token(settings_.standby()))
    marks_.write(std::nullopt, settings_.standby());
  auto request = request_with(token());
  // This saves the promotion one change for each keyspace.
  if (opts_.promotes && saved.has_feed())
    *request.mutable_feed() = saved.feed();
  send(request);
  if (is_marked || !is_follower_token(settings_.standby()))
    return;
  // The note is read only now, because its writer may have gone on until now.
  restore_note old{series_.store(), "standbys/" + how_.keyspace + '-'
                                      + std::to_string(settings_.standby())};
  position_ = parse_position(old.read());
  is_from_note_ = position_.number != 0;
  if (is_from_note_)
    read_position({});
  if (position_.number != 0)
    old.remove();
}

void standby_keyspace::save_position() {
  marks_.write(position_, token());
}

bool standby_keyspace::has_keys_of_point(std::optional<uint64_t> keys) const {
  if (!keys || applied_.time_ms != position_.time_ms
      || applied_.time_ms <= uncounted_until_ms_)
    return true;
  auto wanted = applied_.keyspaces.front().keys;
  if (*keys != wanted)
    print_warning("restore",
                  "keyspace " + how_.keyspace + " has " + std::to_string(*keys)
                    + " keys, but its point has " + std::to_string(wanted));
  return *keys == wanted;
}

bool standby_keyspace::lacks_leaderless_keys() const {
  // The nodes' count lags, so a follower would load some points for ever.
  if (!opts_.promotes)
    return false;
  auto has_enough = [this](const wire::KeyspaceStatus& ks) {
    const auto& usage = ks.usage();
    auto margin = usage.estimated() ? usage.keys() / 20 : 0;
    return usage.keys() + margin >= position_.lasting_keys;
  };
  if (has_enough(settings_))
    return false;
  for (poll_schedule polls{std::chrono::milliseconds{250}, max_count_lag};
       polls.next();) {
    auto status = checked_reply(kv_.describe(how_));
    if (const auto* ks = find_keyspace(status, how_.keyspace);
        ks != nullptr && has_enough(*ks))
      return false;
  }
  print_warning("restore",
                "keyspace " + how_.keyspace
                  + " counts fewer keys than its point has; loading it anew");
  return true;
}

void standby_keyspace::read_position(const standby_poll& poll) {
  auto stored = marks_.read();
  // A removed leaderless keyspace of this name may have left its mark.
  if (!has_data_)
    stored.position.reset();
  if (!stored.position && is_from_note_) {
    // Some collections may have been replaced, so that no patch fits.
    position_.number = position_.is_partial ? 0 : position_.number;
    position_.cluster_id = poll.cluster_id;
    uncounted_until_ms_ = wall_clock_ms();
    save_position();
    stored.position = position_;
  }
  is_from_note_ = false;
  auto next = stored.position.value_or(standby_position{});
  if (next.number < position_.number && !position_.is_partial)
    print_warning("restore", "keyspace " + how_.keyspace
                               + " has lost points that it had applied; "
                                 "applying them again");
  position_ = next;
  position_.cluster_id = poll.cluster_id;
  if (!position_.is_partial && applied_.time_ms != position_.time_ms)
    applied_ = series_.readable_up_to(position_.number);
  if (!position_.is_partial
      && (!has_keys_of_point(stored.keys) || lacks_leaderless_keys())) {
    position_.number = 0;
    position_.is_partial = true;
  }
}

void standby_keyspace::send(const wire::KeyspaceRequest& request) const {
  // An earlier follower may have begun to empty the keyspace, which refuses
  // changes for a moment.
  retry_schedule retries{std::chrono::seconds{10}};
  auto reply = kv_.change_keyspace(request, how_);
  auto may_retry = [&request](errc code) {
    return asks_to_back_off(code)
           || (code == errc::change_refused && !request.empty());
  };
  while (may_retry(static_cast<errc>(reply.code())) && retries.pause())
    reply = kv_.change_keyspace(request, how_);
  checked_reply(reply);
}

wire::KeyspaceRequest standby_keyspace::request_with(uint32_t token) const {
  wire::KeyspaceRequest result;
  result.set_name(how_.keyspace);
  result.set_alter(true);
  result.set_standby(token);
  return result;
}

backup_chain
standby_keyspace::changes_up_to(const backup_manifest& newest) const {
  if (position_.number < newest.point.origin
      || position_.number >= newest.point.number)
    return {};
  try {
    auto result
      = restorable_chain(series_, newest.point.number, position_.number);
    return result.front().point.base_ms == position_.time_ms ? result
                                                             : backup_chain{};
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return {};
  }
}

bool standby_keyspace::can_replace_keys(const wire::StatusReply& status,
                                        bool is_needed) const {
  const auto& upgrade = status.upgrade();
  auto result = upgrade.level() > core::oldest_cluster_version
                || (upgrade.unfinished() && upgrade.obstacle().empty());
  if (is_needed && !result)
    throw tool_error{"the standby can take the next point only once all its "
                     "nodes are upgraded and running; see 'covey upgrade "
                     "status', or discard its data with 'covey keyspace alter "
                     + how_.keyspace + " --standby 1 --delete-data'"};
  return result;
}

bool standby_keyspace::apply(const backup_chain& chain) {
  auto reloads = chain.front().point.base == 0;
  // Only a keyspace that has never had a whole point is emptied.
  auto empties = reloads && position_.time_ms == 0;
  auto is_leaderless = !is_linearizable(settings_);
  uint64_t generation_ms = 0;
  if (reloads || is_leaderless)
    if (auto status = checked_reply(kv_.describe(how_));
        can_replace_keys(status, !empties) && is_leaderless)
      generation_ms = position_.generation_ms
        = std::max(position_.generation_ms + 1, status.clock_us() / 1000);
  point_loader loader{
    kv_, series_, {how_, settings_, opts_.in_flight, generation_ms}};
  // The standby keeps its point unless the next one can be read to its end.
  if (std::exchange(has_data_, true))
    loader.check(chain);
  position_.number = reloads ? 0 : position_.number;
  position_.is_partial = true;
  save_position();
  if (empties) {
    auto request = request_with(token());
    request.set_empty(true);
    send(request);
    // Emptying has removed the marks of the partitions.
    if (!marks_.read().position)
      save_position();
  } else if (reloads) {
    loader.remove_surplus_keys(chain);
  }
  uncounted_until_ms_ = reloads ? 0 : uncounted_until_ms_;
  loader.load(chain);
  // A node that was rolled back meanwhile has merged its keys instead.
  if (generation_ms != 0)
    can_replace_keys(checked_reply(kv_.describe(how_)), true);
  if (loader.has_refused_patches()) {
    // A patch would not fit on such a key, so an interruption needs a reload.
    position_.number = 0;
    save_position();
    loader.replace_refused_keys(chain.back().point.number);
  }
  applied_ = chain.back();
  position_.lasting_keys = applied_.point.lasting_keys;
  auto before = std::exchange(position_.time_ms, applied_.time_ms);
  // A second object, because `marks_` must notice marks that have changed.
  if (!has_keys_of_point(
        standby_marks{kv_, how_, is_linearizable(settings_)}.read().keys)) {
    position_.time_ms = before;
    return false;
  }
  position_.number = applied_.point.number;
  position_.is_partial = false;
  save_position();
  return true;
}

bool standby_keyspace::may_have_new_point(const archive_progress& progress) {
  auto poll = polls_++;
  auto known = progress.keyspaces.find(how_.keyspace);
  // The note of progress lacks the points of `covey backup`.
  if (known != progress.keyspaces.end() && poll % polls_per_listing != 0)
    return known->second.number > position_.number;
  auto period = known != progress.keyspaces.end() ? 10 * polls_per_listing
                                                  : polls_per_listing;
  return poll % period == 0
         || series_.find(position_.number + 1, point_form::original)
         || (known != progress.keyspaces.end()
             && known->second.number != position_.number);
}

void standby_keyspace::advance(const standby_poll& poll) {
  read_position(poll);
  if (!may_have_new_point(poll.progress) && !position_.is_partial)
    return;
  auto number = series_.newest();
  if (auto loss = lost_points(series_, poll.progress, number); !loss.empty()) {
    if (!position_.is_partial
        && position_.number == poll.progress.keyspaces.at(how_.keyspace).number)
      return;
    throw tool_error{loss, tool_error::kind::missing};
  }
  if (number == 0)
    throw tool_error{"keyspace " + how_.keyspace + " has no point yet"};
  auto newest = series_.read(number);
  if (newest.is_checked && newest.point.cluster_id != poll.cluster_id)
    throw tool_error{newest.id + " is a point of another cluster"};
  if (number == position_.number && newest.time_ms == position_.time_ms
      && !position_.is_partial)
    return;
  auto chain = changes_up_to(newest);
  if (chain.empty() && newest.time_ms < position_.time_ms
      && position_.number != 0 && newest.point.run <= position_.number)
    throw tool_error{
      "keyspace " + how_.keyspace + " has a point of "
        + time_text(position_.time_ms) + ", but the location ends at "
        + time_text(newest.time_ms)
        + "; check the location, or discard the standby's data with 'covey "
          "keyspace alter "
        + how_.keyspace + " --standby 1 --delete-data'",
      tool_error::kind::usage};
  if (!chain.empty() && !apply(chain)) {
    print_warning("restore", "keyspace " + how_.keyspace
                               + " differs from its point; loading it anew");
    chain.clear();
  }
  if (chain.empty() && !apply(restorable_chain(series_, number)))
    throw tool_error{"keyspace " + how_.keyspace
                     + " differs from the point that it has loaded"};
  if (!opts_.promotes)
    print((opts_.json
             ? json_text({{"keyspace", how_.keyspace},
                          {"point", number},
                          {"time", time_text(newest.time_ms)}})
             : time_text(newest.time_ms) + ' ' + how_.keyspace + ": applied")
          + '\n');
}

uint64_t standby_keyspace::catch_up(const standby_poll& poll) {
  try {
    advance(poll);
  } catch (const tool_error& error) {
    polls_ = 0;
    if (!error.is_data_loss() || position_.is_partial || !opts_.promotes)
      throw;
    if (!opts_.choice.skips_damage)
      throw tool_error{error.what()
                       + ("; --skip-damaged keeps the standby's point of "
                          + time_text(position_.time_ms))};
    print_warning("restore", error.what());
  }
  return applied_.point.number != 0 && applied_.time_ms == position_.time_ms
           ? poll.progress.current_ms(applied_)
           : position_.time_ms;
}

void standby_keyspace::promote() const {
  send(request_with(0));
  // This replaces the position of a leaderless keyspace, so it comes last.
  marks_.note_promotion();
}

void standby_keyspace::remove() const {
  auto request = request_with(token());
  request.set_empty(true);
  request.set_remove(true);
  send(request);
  marks_.forget();
}

} // namespace covey::client
