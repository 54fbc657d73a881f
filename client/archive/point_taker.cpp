#include "covey/client/archive/point_taker.hpp"

#include "covey/client/archive/changed_keys.hpp"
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

} // namespace

void point_taker::load() {
  if (is_loaded_)
    return;
  is_snapshot_unused_ = false;
  auto number = series_.newest();
  try {
    newest_ = number != 0 ? series_.read(number) : backup_manifest{};
    series_.chain(number);
  } catch (const backup_error& error) {
    if (!error.is_data_loss())
      throw;
    print_warning("backup",
                  error.what() + std::string{"; taking a full point"});
    newest_.point.number = number;
    needs_full_ = true;
  }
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
    throw backup_error{
      "cannot turn the change feed on: " + reply.text()
      + "; run the archiver as an administrator, at least once"};
  std::fprintf(
    stderr, "covey: backup: keyspace %s now has a change feed of its keys.\n",
    how_.keyspace.c_str());
}

backup_manifest point_taker::next_point(const wire::StatusReply& status) const {
  const auto* ks = find_keyspace(status, how_.keyspace);
  if (ks == nullptr)
    throw backup_error{"the keyspace no longer exists"};
  if (ks->standby() != 0)
    throw backup_error{
      "the keyspace is a standby, and is backed up after its promotion"};
  backup_manifest result;
  result.cluster = status.cluster();
  result.keyspaces.emplace_back().settings = *ks;
  result.point.origin = result.point.number = newest_.point.number + 1;
  const auto* old = newest_.find(how_.keyspace);
  if (needs_full_ || old == nullptr || !has_same_layout(old->settings, *ks))
    return result;
  result.keyspaces.front().keys = old->keys;
  result.point = newest_.point;
  result.point.base = result.point.number++;
  result.point.base_ms = newest_.time_ms;
  return result;
}

void point_taker::set_time(backup_manifest& next, uint64_t time_ms) const {
  // A restore searches the points by time.
  next.time_ms = std::max(time_ms, newest_.time_ms + 1);
  next.point.first_ms
    = newest_.point.first_ms != 0 ? newest_.point.first_ms : next.time_ms;
}

uint64_t point_taker::next_snapshot() const {
  return core::hash64(series_.store().path_of(newest_.id), newest_.time_ms) | 1;
}

backup_keyspace point_taker::scan(keyspace_copy& copy,
                                  const backup_manifest& next) {
  try {
    auto result = copy.scan(series_.chain(next.point.base));
    keys_read_ = result.keys;
    return result;
  } catch (const backup_error& error) {
    needs_full_ = needs_full_ || error.is_data_loss();
    throw;
  }
}

void point_taker::store(backup_manifest& next,
                        const point_series::file_writer& write_files) {
  keys_read_ = 0;
  series_.write(next, point_form::original, write_files);
  newest_ = next;
  needs_full_ = false;
  is_snapshot_unused_ = true;
  const auto& ks = next.keyspaces.front();
  if (context_.opts.json)
    print(json_text({{"keyspace", how_.keyspace},
                     {"point", next.point.number},
                     {"time", time_text(next.time_ms)},
                     {"keys", ks.keys},
                     {"keys_read", keys_read_},
                     {"bytes", ks.bytes()}})
          + '\n');
  else
    print(time_text(next.time_ms) + ' ' + how_.keyspace + ": "
          + std::to_string(ks.keys) + " keys, " + std::to_string(keys_read_)
          + " read, " + show_bytes(ks.bytes()) + " written\n");
}

void point_taker::take_linearizable(backup_manifest& next, bool is_forced) {
  auto& kv = context_.kv;
  const auto& opts = context_.opts;
  const auto before = next.keyspaces.front();
  if (!before.settings.has_feed())
    turn_feed_on();
  // A killed archiver's snapshot would delay splits for minutes.
  if (!is_snapshot_unused_ && next.point.base != 0)
    partition_snapshots{kv, how_, before.settings, next_snapshot()}
      .release_all();
  auto start_ms = context_.now_ms();
  // Most of the feed is read before the snapshot, which makes writes dearer.
  changed_keys changes{kv, how_, next.point.cursor,
                       uint64_t{opts.memory_mb} << 20};
  changes.read({});
  if (changes.why_unknown().empty() && changes.size() == 0 && !is_forced) {
    set_time(next, start_ms);
    next.point.cursor = changes.cursor();
    if (start_ms >= newest_.time_ms + idle_point_period_ms
        || !is_snapshot_unused_)
      store(next, {});
    return;
  }
  partition_snapshots snapshot{
    kv, how_, before.settings,
    std::exchange(is_snapshot_unused_, false) ? next_snapshot() : 0};
  auto cut_start_ms = context_.now_ms();
  checked(with_retries([&snapshot] {
    return snapshot.pin_all();
  }));
  // The point has no write that began after its time.
  set_time(next, context_.now_ms() + 1);
  cuts_ms_ = {std::max(context_.now_ms(), cut_start_ms) - cut_start_ms,
              cuts_ms_[0], cuts_ms_[1]};
  std::vector<feed_shard> ends;
  checked(with_retries([&] {
    return snapshot.locate(ends);
  }));
  next.point.cursor = feed_cursor_text(ends);
  changes.read(ends);
  if (next.point.base != 0 && !changes.why_unknown().empty())
    print_warning("backup", "reading all of keyspace " + how_.keyspace
                              + ", because " + changes.why_unknown());
  store(next, [&](const part_target& to) {
    keyspace_copy copy{
      {kv, how_, before.settings, &snapshot, context_.rate}, to, true};
    if (!changes.why_unknown().empty())
      return scan(copy, next);
    keys_read_ = changes.size();
    auto result = copy.read(changes.take_places(slot_rule_of(before.settings)));
    snapshot.release_all();
    result.keys += before.keys - changes.existed();
    if (result.bytes() > (opts.interval_s * opts.rate_mb_per_s) << 20)
      print_warning(
        "backup",
        "keyspace " + how_.keyspace
          + " changes faster than --rate allows, so its points are "
            "less frequent. Each changed key is read whole, and the largest is "
          + quoted_key(copy.largest_key().second) + " with "
          + show_bytes(copy.largest_key().first));
    return result;
  });
}

void point_taker::take(bool is_forced) {
  is_loaded_ = false;
  auto next = next_point(context_.describe());
  const auto settings = next.keyspaces.front().settings;
  if (is_linearizable(settings))
    take_linearizable(next, is_forced);
  else if (is_forced || next.point.base == 0
           || context_.now_ms()
                >= newest_.time_ms + 1000 * context_.opts.scan_interval_s)
    store(next, [&](const part_target& to) {
      keyspace_copy copy{
        {context_.kv, how_, settings, nullptr, context_.rate}, to, true};
      auto result = scan(copy, next);
      set_time(next, context_.now_ms());
      return result;
    });
  is_loaded_ = true;
}

} // namespace covey::client
