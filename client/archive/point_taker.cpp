#include "covey/client/archive/point_taker.hpp"

#include "covey/client/archive/archive_progress.hpp"
#include "covey/client/archive/backup_source.hpp"
#include "covey/client/archive/feed_drain.hpp"
#include "covey/client/archive/point_chain.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/base/hash.hpp"

namespace covey::client {

namespace {

/// After a longer absence, the archiver scans the keyspace.
constexpr uint64_t archive_feed_retention_s = uint64_t{6} * 3600;
constexpr uint32_t archive_feed_mb = 256;

using repair = point_checker::repair;

} // namespace

point_taker::point_taker(archive_context& context, const std::string& keyspace)
  : context_(context), how_(backup_requests(context.opts, keyspace)),
    series_(context.location, keyspace), leftovers_(context, keyspace),
    checker_(context, how_, series_) {
  if (context.opts.full)
    checker_.start_new_chain();
}

point_taker::~point_taker() {
  context_.forget_scans(how_.keyspace);
}

void point_taker::load() {
  auto was_loaded = std::exchange(is_loaded_, false);
  if (was_loaded && !checker_.is_chain_check_due()) {
    is_loaded_ = true;
    return;
  }
  auto progress = read_progress(context_.location);
  auto number = series_.newest();
  auto found = series_.readable_up_to(number);
  if (found.point.number != 0)
    check_owner(context_.location, found, context_.describe(), {});
  if (number < newest_.point.number
      || (!has_lost_points_
          && !lost_points(series_, progress, number).empty())) {
    has_lost_points_ = true;
    checker_.report("the newest points are missing",
                    number == 0 ? repair::new_chain : repair::scan);
  }
  has_lost_points_ = has_lost_points_ || found.point.number != number;
  if (!was_loaded || found.point.number != newest_.point.number
      || found.time_ms != newest_.time_ms) {
    is_snapshot_unused_ = false;
    early_changes_.reset();
  }
  if (found.point.number == 0)
    current_ms_ = 0;
  else if (found.time_ms != newest_.time_ms)
    current_ms_ = progress.current_ms(found);
  if (scans_ms_[0] == 0)
    scans_ms_.fill(found.time_ms - complete_ms(found));
  newest_ = found;
  newest_.point.number = number;
  checker_.check_chain(number);
  is_loaded_ = true;
}

void point_taker::turn_feed_on() const {
  wire::KeyspaceRequest request;
  request.set_name(how_.keyspace);
  request.set_alter(true);
  request.mutable_feed()->set_content("keys");
  request.mutable_feed()->set_retention_s(archive_feed_retention_s);
  request.mutable_feed()->set_max_mb(archive_feed_mb);
  // The cluster decides one change at a time.
  static std::mutex one_change;
  std::lock_guard<std::mutex> guard{one_change};
  if (auto reply = context_.kv.change_keyspace(request, how_);
      reply.code() != 0)
    throw tool_error{"cannot turn the change feed on: " + reply.text()
                     + "; run the archiver as an administrator, at least once"};
  std::fprintf(
    stderr, "covey: backup: keyspace %s now has a change feed of its keys.\n",
    how_.keyspace.c_str());
}

backup_manifest point_taker::next_point(const wire::StatusReply& status) const {
  const auto* ks = find_keyspace(status, how_.keyspace);
  if (ks == nullptr)
    throw tool_error{"the keyspace no longer exists"};
  if (ks->standby() != 0)
    throw tool_error{
      "the keyspace is a standby, and is backed up after its promotion"};
  backup_manifest result;
  result.cluster = status.cluster();
  result.keyspaces.emplace_back().settings = *ks;
  result.is_checked = true;
  auto& point = result.point = newest_.point;
  point.base = point.number++;
  point.base_ms = newest_.time_ms;
  const auto* old = newest_.find(how_.keyspace);
  if (checker_.wanted_repair() == repair::new_chain || old == nullptr
      || !has_same_layout(old->settings, *ks)) {
    point.origin = point.number;
    point.base = point.base_ms = 0;
    point.cursor.clear();
  } else {
    result.keyspaces.front().keys = old->keys;
  }
  const auto& opts = context_.opts;
  point.cluster_id = status.cluster_id();
  point.is_manual = !opts.follows;
  point.grace_ms = grace_of_interval_ms(opts.interval_s);
  point.began_ms = point.lasting_keys = 0;
  if (gap_before(newest_))
    point.last_gap = newest_.point.number;
  return result;
}

void point_taker::set_time(backup_manifest& next, uint64_t time_ms) const {
  auto& point = next.point;
  // Before 0.7.0, a scan was stored with a grace of days.
  auto grace_ms = is_linearizable(next.keyspaces.front().settings)
                    ? newest_.point.grace_ms
                    : std::min(newest_.point.grace_ms, point.grace_ms);
  point.gap_from_ms = !newest_.is_checked ? 0
                      : has_lost_points_
                        ? newest_.time_ms
                        : std::max(newest_.time_ms, current_ms_ + grace_ms);
  // A restore searches each run of points by time.
  auto known_ms = std::max(newest_.time_ms, current_ms_);
  if (time_ms + gap_margin_ms < known_ms)
    point.run = point.number;
  else
    time_ms = std::max(time_ms, known_ms + 1);
  next.time_ms = time_ms;
  if (point.first_ms == 0)
    point.first_ms = time_ms;
}

std::unique_ptr<changed_keys>
point_taker::changes_after(const backup_manifest& point) const {
  // Two of these exist while a point is being read.
  return std::make_unique<changed_keys>(
    context_.kv,
    changed_keys::options{how_, slot_rule_of(point.keyspaces.front().settings),
                          uint64_t{context_.opts.memory_mb} << 19,
                          point.is_checked},
    point.point.cursor);
}

uint64_t point_taker::snapshot_after(uint64_t number, uint64_t time_ms) const {
  return core::hash64(how_.keyspace + ' ' + std::to_string(number), time_ms)
         | 1;
}

backup_keyspace point_taker::scan(keyspace_copy& copy,
                                  const backup_manifest& next) {
  try {
    auto result = copy.scan(chain_of(series_, next.point.base));
    read_ = {result.keys, copy.bytes_read()};
    return result;
  } catch (const tool_error& error) {
    if (error.is_data_loss())
      checker_.report(error.what(), repair::new_chain);
    throw;
  }
}

backup_keyspace point_taker::read_changes(keyspace_copy& copy,
                                          key_changes& changes,
                                          std::optional<uint64_t> counted) {
  auto result = copy.read({});
  auto unchanged = newest_.keyspaces.front().keys;
  while (!changes.empty()) {
    auto batch = changes.take_batch();
    read_.keys += batch.size();
    for (const auto& x : batch)
      unchanged -= x.second.existed ? 1 : 0;
    auto some = copy.read(batch);
    result.keys = some.keys;
    result.parts.insert(result.parts.end(), some.parts.begin(),
                        some.parts.end());
  }
  result.keys += unchanged;
  read_.bytes = copy.bytes_read();
  if (counted && *counted - miscounted_keys_ != result.keys)
    throw tool_error{"the point would have " + std::to_string(result.keys)
                       + " keys, but the cluster has "
                       + std::to_string(*counted),
                     tool_error::kind::damaged};
  const auto& opts = context_.opts;
  if (opts.follows
      && read_.bytes > (opts.interval_s * opts.rate_mb_per_s) << 20)
    print_warning("backup", "keyspace " + how_.keyspace
                              + " changes faster than --rate allows, so its "
                                "points are less frequent. The largest key "
                                "that was read whole is "
                              + quoted_key(copy.largest_key().second) + " with "
                              + show_bytes(copy.largest_key().first));
  return result;
}

bool point_taker::store(backup_manifest& next,
                        const point_series::file_writer& write_files) {
  read_ = {};
  context_.check_location();
  // Reading the keys may take long.
  auto write_and_check = [&](const part_target& to) {
    auto result = write_files(to);
    if (result
        && (context_.now_ms() > next.time_ms + gap_margin_ms
            || next.point.cursor.empty()))
      context_.check_location();
    return result;
  };
  if (!series_.write(next, point_form::original,
                     write_files ? write_and_check
                                 : point_series::file_writer{}))
    return false;
  newest_ = next;
  current_ms_ = complete_ms(next);
  has_lost_points_ = false;
  is_snapshot_unused_ = true;
  const auto& ks = next.keyspaces.front();
  if (!context_.opts.follows)
    return true;
  if (context_.opts.json)
    print(json_text({{"keyspace", how_.keyspace},
                     {"point", next.point.number},
                     {"time", time_text(next.time_ms)},
                     {"keys", ks.keys},
                     {"keys_read", read_.keys},
                     {"bytes_read", read_.bytes},
                     {"bytes", ks.bytes()}})
          + '\n');
  else
    print(time_text(next.time_ms) + ' ' + how_.keyspace + ": "
          + std::to_string(ks.keys) + " keys, " + std::to_string(read_.keys)
          + " read, " + show_bytes(ks.bytes()) + " written\n");
  return true;
}

std::unique_ptr<partition_snapshots> point_taker::pin(backup_manifest& next,
                                                      changed_keys& changes) {
  auto follows = context_.opts.follows;
  // The next archiver can compute this ID, which therefore needs no note.
  auto id = std::exchange(is_snapshot_unused_, false) && follows
              ? snapshot_after(newest_.point.number, newest_.time_ms)
              : 0;
  auto result = std::make_unique<partition_snapshots>(
    context_.kv, how_, next.keyspaces.front().settings, id);
  if (id == 0 && follows)
    leftovers_.save({result->id(), checker_.kept_snapshot()});
  result->on_failed_release([this](uint64_t snapshot) {
    leftovers_.add(snapshot);
  });
  auto start_ms = context_.now_ms();
  checked(with_retries([&result] {
    return result->pin_all();
  }));
  // The point has no write that began after its time.
  set_time(next, context_.now_ms() + 1);
  cuts_ms_ = {std::max(context_.now_ms(), start_ms) - start_ms, cuts_ms_[0],
              cuts_ms_[1]};
  std::vector<feed_shard> ends;
  checked(with_retries([&] {
    return result->locate(ends);
  }));
  next.point.cursor = feed_cursor_text(ends);
  changes.read(ends);
  return result;
}

bool point_taker::is_redundant(const backup_manifest& next) const {
  return next.time_ms < newest_.time_ms + idle_point_period_ms
         && is_snapshot_unused_ && !gap_before(next)
         && next.point.run == newest_.point.run;
}

void point_taker::release_leftovers(const wire::KeyspaceStatus& settings) {
  if (!context_.opts.follows)
    return;
  // An earlier archiver may have been killed before or after it stored a point.
  if (const auto& point = newest_.point; !has_recalled_snapshots_) {
    leftovers_.recall();
    leftovers_.add(snapshot_after(point.number, newest_.time_ms));
    if (point.base != 0)
      leftovers_.add(snapshot_after(point.base, point.base_ms));
    has_recalled_snapshots_ = true;
  }
  // A point without changes takes no snapshot, so an error does not stop it.
  leftovers_.release(how_, settings, leftover_snapshots::effort::one_attempt);
  leftovers_.save({checker_.kept_snapshot()});
}

void point_taker::take_linearizable(backup_manifest& next, bool is_forced) {
  const auto settings = next.keyspaces.front().settings;
  if (!settings.has_feed())
    turn_feed_on();
  release_leftovers(settings);
  auto start_ms = context_.now_ms();
  // Most of the feed is read before the snapshot, which makes writes dearer.
  auto changes = std::move(early_changes_);
  if (!changes || next.point.base == 0)
    changes = changes_after(next);
  changes->read({});
  if (changes->why_unknown().empty() && changes->changes().empty()
      && !is_forced) {
    set_time(next, start_ms);
    next.point.cursor = changes->cursor();
    if (is_redundant(next))
      current_ms_ = std::max(current_ms_, start_ms);
    else
      store(next, {});
    return;
  }
  // Otherwise, failed attempts could use up the limit of snapshots.
  checked(leftovers_.release(how_, settings,
                             leftover_snapshots::effort::with_retries));
  auto snapshot = pin(next, *changes);
  auto counted = snapshot->keys();
  if (next.point.base != 0 && !changes->why_unknown().empty())
    print_warning("backup", "reading all of keyspace " + how_.keyspace
                              + ", because " + changes->why_unknown());
  auto scans = !changes->why_unknown().empty()
               || checker_.wanted_repair() != repair::none;
  if (scans)
    checker_.note_scan(next);
  feed_drain drain{changes_after(next)};
  store(next, [&](const part_target& to) {
    keyspace_copy copy{
      {context_.kv, how_, settings, snapshot.get(), context_.rate}, to, true};
    try {
      return scans ? scan(copy, next)
                   : read_changes(copy, changes->changes(), counted);
    } catch (const tool_error& error) {
      if (!scans && error.is_data_loss())
        checker_.report(error.what(), repair::scan);
      throw;
    }
  });
  if (auto found = next.keyspaces.front().keys; scans && counted) {
    miscounted_keys_ = *counted - found;
    if (miscounted_keys_ != 0)
      context_.problems.note("the check of keyspace " + how_.keyspace,
                             "a scan has found " + std::to_string(found)
                               + " keys, but the partitions count "
                               + std::to_string(*counted));
  }
  early_changes_ = drain.finish();
  checker_.note_point(newest_, std::move(snapshot));
  if (context_.opts.follows)
    leftovers_.save({checker_.kept_snapshot()});
}

uint64_t point_taker::scan_period_ms() const {
  return newest_.keyspaces.empty()
             || is_linearizable(newest_.keyspaces.front().settings)
           ? 0
           : context_.scan_period_ms(how_.keyspace,
                                     std::min(scans_ms_[0], scans_ms_[1]));
}

bool point_taker::is_scan_due() const {
  auto now_ms = context_.now_ms();
  return now_ms >= current_ms_ + scan_period_ms()
         || now_ms + gap_margin_ms < current_ms_;
}

void point_taker::take_by_scan(backup_manifest& next, bool is_forced) {
  using namespace std::chrono;
  const auto settings = next.keyspaces.front().settings;
  auto& point = next.point;
  point.cursor.clear();
  auto snapshots
    = is_linearizable(settings)
        ? std::make_unique<partition_snapshots>(context_.kv, how_, settings)
        : nullptr;
  auto start = steady_clock::now();
  auto write_changes
    = [&](const part_target& to) -> std::optional<backup_keyspace> {
    auto start_ms = context_.now_ms();
    keyspace_copy copy{
      {context_.kv, how_, settings, snapshots.get(), context_.rate}, to, true};
    auto result = scan(copy, next);
    set_time(next, context_.now_ms() + 1);
    point.began_ms = std::min(start_ms, next.time_ms);
    point.lasting_keys = copy.lasting_keys();
    auto took = ceil<milliseconds>(steady_clock::now() - start);
    scans_ms_ = {static_cast<uint64_t>(took.count()), scans_ms_[0]};
    // If `covey backup` has added a point, that one may have other keys.
    if (result.parts.empty() && !is_forced && is_redundant(next)
        && !series_.find(point.number, point_form::original))
      return std::nullopt;
    return result;
  };
  if (store(next, write_changes))
    checker_.note_point(newest_, nullptr);
  else
    current_ms_ = std::max(current_ms_, point.began_ms);
}

void point_taker::take(bool is_forced) {
  is_loaded_ = false;
  auto status = context_.describe();
  auto next = next_point(status);
  const auto& settings = next.keyspaces.front().settings;
  const auto& opts = context_.opts;
  // Only an archiver turns a feed on.
  if (is_linearizable(settings) && (settings.has_feed() || opts.follows)) {
    auto is_wanted = checker_.prepare(next);
    // A comparison may have asked for a new chain.
    if (checker_.wanted_repair() == repair::new_chain)
      next = next_point(status);
    take_linearizable(next, is_forced || is_wanted);
  } else if (is_forced || next.point.base == 0
             || checker_.wanted_repair() != repair::none) {
    take_by_scan(next, true);
  } else if (is_scan_due()) {
    take_by_scan(next, opts.scan_interval_s != 0);
  }
  is_loaded_ = true;
}

} // namespace covey::client
