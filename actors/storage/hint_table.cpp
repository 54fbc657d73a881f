#include "covey/actors/storage/hint_table.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// Rows visited for one page at most, and in one scan of the store: a row may
/// stand for a record of any size, which is known only once it is read.
constexpr size_t max_rows_per_page = 1024;
constexpr size_t max_rows_per_look = 16;

/// After all rows of a member.
const std::string no_row(8, '\xff');

/// A mark is renewed this long after it was made or renewed, so that it is
/// older by less than this than what it stands for.
constexpr uint64_t renewal_us = 1'000'000;
constexpr size_t max_marks = 65'536;

/// Like `node_context::member_of`, but takes a lock only after a new epoch.
std::optional<core::member_index> find_member(const node_context& node,
                                              const core::uuid& id) {
  static thread_local std::shared_ptr<const core::cluster_view> view;
  if (view.get() != node.cluster.newest_view)
    view = node.newest_view();
  return view->member_of(id);
}
/// At startup, per target. Beyond it, every slot counts as having hints.
constexpr size_t max_slot_seeks = 1024;

/// When the mark was made or renewed, milliseconds since 1970.
uint64_t since_ms(std::string_view row) {
  return core::byte_reader{row}.u64();
}

} // namespace

bool hint_table::load(storage::session& session,
                      const hint_table_config& config, node_context_ptr node) {
  config_ = config;
  node_ = std::move(node);
  random_.seed(config.seed);
  std::string_view bytes;
  auto found = session.get(storage::system_table,
                           storage::hint_totals_row(config_.shard), bytes);
  if (found != status::ok)
    return found == status::not_found;
  core::byte_reader in{bytes};
  auto format = in.u8();
  marks_ = in.u64();
  for (auto* x : {&ages_.since_ms, &ages_.split_ms, &ages_.newest_ms,
                  &ages_.older, &ages_.newer})
    *x = in.u64();
  while (in.ok() && in.remaining() > 0) {
    core::uuid target;
    target.high = in.u64();
    target.low = in.u64();
    auto& total = totals_[target];
    total.rows = in.u64();
    total.bytes = in.u64();
  }
  if (!in.done() || format != 2)
    return false;
  for (const auto& entry : totals_)
    load_slots(session, entry.first);
  publish();
  return true;
}

void hint_table::load_slots(storage::session& session,
                            const core::uuid& target) {
  auto prefix = storage::hint_prefix(config_.shard, target);
  std::string next;
  for (size_t seeks = 0; seeks < max_slot_seeks; ++seeks) {
    std::optional<std::string> row;
    auto result = session.scan(
      storage::system_table, prefix + next, storage::end_of_prefix(prefix),
      [&](std::string_view key, std::string_view /*value*/) {
        row.emplace(key.substr(prefix.size()));
        return false;
      });
    if (result == status::ok && !row)
      return;
    storage::record_position at;
    if (result != status::ok || !storage::parse_record_key(*row, at)
        || at.slot >= core::slot_count)
      break;
    slots_.add(target, at.slot);
    next = storage::slot_begin(at.group, at.slot + 1u);
  }
  slots_.add(target, core::slot_set::all());
}

status hint_table::before_commit(storage::session& session) {
  if (!changed_)
    return status::ok;
  std::string row;
  core::byte_writer out{row};
  out.u8(2);
  out.u64(marks_);
  for (auto x : {ages_.since_ms, ages_.split_ms, ages_.newest_ms, ages_.older,
                 ages_.newer})
    out.u64(x);
  for (const auto& [target, total] : totals_) {
    if (total.rows == 0)
      continue;
    out.u64(target.high);
    out.u64(target.low);
    out.u64(total.rows);
    out.u64(total.bytes);
  }
  return session.put(storage::system_table,
                     storage::hint_totals_row(config_.shard), row);
}

void hint_table::add(const core::uuid& target, int64_t rows, int64_t bytes) {
  auto& total = totals_[target];
  total.rows += static_cast<uint64_t>(rows);
  total.bytes += static_cast<uint64_t>(bytes);
  changed_ = true;
}

void hint_table::committed() {
  if (!changed_)
    return;
  publish();
  node_->worker.counters.hints_stored += stored_;
  node_->worker.counters.hints_dropped += dropped_;
  stored_ = dropped_ = 0;
  changed_ = false;
}

void hint_table::rolled_back() {
  totals_ = committed_;
  marks_ = committed_marks_;
  ages_ = committed_ages_;
  stored_ = dropped_ = 0;
  changed_ = false;
}

/// Gauges are sums over shards: unsigned differences wrap as they should.
void hint_table::publish() {
  for (const auto& [target, total] : totals_) {
    if (total.rows == 0)
      slots_.forget(target);
    // Of a member that the epoch does not have: kept, and handed to nobody.
    auto member = find_member(*node_, target);
    if (!member)
      continue;
    auto& before = committed_[target];
    node_->disk.hints[*member].rows += total.rows - before.rows;
    node_->disk.hints[*member].bytes += total.bytes - before.bytes;
  }
  node_->disk.repair_marks += marks_ - committed_marks_;
  for (auto i = totals_.begin(); i != totals_.end();) {
    // The position saves a scan over deleted rows while the member exists.
    auto is_done = i->second.rows == 0 && !find_member(*node_, i->first);
    if (is_done)
      first_rows_.erase(i->first);
    i = is_done ? totals_.erase(i) : std::next(i);
  }
  committed_ = totals_;
  committed_marks_ = marks_;
  committed_ages_ = ages_;
}

uint64_t hint_table::bytes_for(const core::uuid& target) const {
  auto now = totals_.find(target);
  auto before = committed_.find(target);
  auto result = now != totals_.end() ? now->second.bytes : 0;
  auto member = find_member(*node_, target);
  if (member)
    result += node_->disk.hints[*member].bytes
              - (before != committed_.end() ? before->second.bytes : 0);
  return result;
}

status hint_table::keep(storage::session& session, const hint_key& at,
                        std::string_view record, core::conflict_policy policy,
                        uint64_t version, outcome& out) {
  auto row = storage::record_key(at.group, at.slot, at.keyspace, at.key);
  auto key = storage::hint_prefix(config_.shard, at.target) + row;
  std::string_view bytes;
  auto found = session.get(storage::system_table, key, bytes);
  if (found != status::ok && found != status::not_found)
    return found;
  core::hint h;
  std::string kept;
  std::string merged;
  if (found == status::ok) {
    kept.assign(bytes);
    // What was in one that is damaged is for repair to find.
    if (auto old = core::decode_hint(kept))
      h = *old;
    else if (auto marked = mark(session, at); marked != status::ok)
      return marked;
  }
  if (h.since_ms == 0)
    h.since_ms = node_->date_us() / 1000;
  h.version = version;
  h.stored = h.stored || record.empty();
  if (!record.empty() && !h.record.empty()) {
    auto ours = core::decode_record(h.record);
    auto theirs = core::decode_record(record);
    if (ours && theirs)
      core::encode(core::merge(*ours, *theirs, policy), merged);
    else if (auto marked = mark(session, at); marked != status::ok)
      return marked;
    else
      merged.assign(ours ? h.record : record);
    h.record = merged;
  } else if (!record.empty()) {
    h.record = record;
  }
  auto value = core::encode(h);
  auto size = found == status::ok ? 0 : key.size();
  auto growth = static_cast<int64_t>(size + value.size())
                - static_cast<int64_t>(kept.size());
  auto no_room = growth > 0
                 && bytes_for(at.target) + static_cast<uint64_t>(growth)
                      > config_.max_bytes_per_target;
  out = no_room ? outcome::no_room : outcome::stored;
  if (no_room) {
    // Nobody else is asked after this home itself.
    if (!record.empty())
      return status::ok;
    ++dropped_;
    return mark(session, at);
  }
  auto result = session.put(storage::system_table, key, value);
  if (result == status::ok) {
    add(at.target, found == status::ok ? 0 : 1, growth);
    if (found == status::not_found)
      ages_.add(h.since_ms);
    slots_.add(at.target, at.slot);
    if (auto i = first_rows_.find(at.target); i != first_rows_.end())
      i->second = std::min(i->second, row);
    ++stored_;
  }
  return result;
}

key_range hint_table::range_of(const hint_query& query) const {
  auto prefix = storage::hint_prefix(config_.shard, query.target);
  auto start = query.after;
  if (!start.empty())
    start.push_back('\0');
  if (auto i = first_rows_.find(query.target); i != first_rows_.end())
    start = std::max(start, i->second);
  return {prefix + start, storage::end_of_prefix(prefix)};
}

range_query hint_table::reads_of(const hint_query& query) const {
  range_query result;
  result.table = storage::system_table;
  result.ranges.push_back(range_of(query));
  result.max_rows = max_rows_per_page;
  if (query.max_bytes > 0) {
    result.max_bytes = query.max_bytes;
    result.records = range_query::named_records{
      config_.shard, storage::hint_prefix(config_.shard, query.target).size()};
  }
  return result;
}

bool hint_table::look(storage::session& session, const hint_query& query,
                      std::vector<found_row>& rows,
                      std::vector<std::string>& old, std::string& next) const {
  auto prefix = storage::hint_prefix(config_.shard, query.target);
  auto [from, to] = range_of(query);
  auto now_ms = node_->date_us() / 1000;
  // Without records there is nothing to stop early for.
  auto limit = query.max_bytes > 0 ? max_rows_per_look : max_rows_per_page;
  size_t visited = 0;
  std::string last;
  auto more = false;
  auto result = session.scan(
    storage::system_table, from, to,
    [&](std::string_view key, std::string_view value) {
      if (visited++ == limit) {
        more = true;
        return false;
      }
      found_row x;
      x.row.row.assign(key.substr(prefix.size()));
      last = x.row.row;
      storage::record_position at;
      auto h = core::decode_hint(value);
      // One with a record may be all that is left of a write.
      auto too_old
        = !h
          || (h->record.empty() && h->since_ms + config_.max_age_ms < now_ms);
      if (!storage::parse_record_key(x.row.row, at) || too_old) {
        old.push_back(std::move(x.row.row));
        return true;
      }
      if (query.max_bytes == 0)
        return true;
      x.row.version = h->version;
      x.row.keyspace = at.keyspace;
      x.row.slot = at.slot;
      x.row.key.assign(at.key);
      x.row.record.assign(h->record);
      x.stored = h->stored;
      rows.push_back(std::move(x));
      return true;
    });
  next = more ? last : std::string{};
  return result == status::ok;
}

hint_page hint_table::page(shard_transaction& transaction,
                           const hint_query& query,
                           const record_source& record_of) {
  auto& session = transaction.session();
  hint_page result;
  auto step = query;
  size_t bytes = 0;
  for (size_t looks = 0;; ++looks) {
    std::vector<found_row> found;
    std::vector<std::string> old;
    if (!look(session, step, found, old, result.next))
      return result;
    if (!old.empty())
      drop(transaction, query.target, old);
    for (auto& x : found) {
      if (bytes >= query.max_bytes) {
        result.next = result.rows.back().row;
        return result;
      }
      auto record = x.stored ? record_of(x.row) : std::move(x.row.record);
      // What cannot be read now stays, for the next round.
      if (!record)
        continue;
      x.row.record = std::move(*record);
      bytes += x.row.row.size() + x.row.record.size();
      result.rows.push_back(std::move(x.row));
    }
    auto full = bytes >= query.max_bytes
                || (looks + 1) * max_rows_per_look >= max_rows_per_page;
    if (result.next.empty() || full)
      return result;
    step.after = result.next;
  }
}

void hint_table::find_first(storage::session& session,
                            const core::uuid& target) {
  auto prefix = storage::hint_prefix(config_.shard, target);
  auto& first = first_rows_[target];
  auto left = no_row;
  auto result = session.scan(
    storage::system_table, prefix + first, storage::end_of_prefix(prefix),
    [&](std::string_view key, std::string_view /*value*/) {
      left.assign(key.substr(prefix.size()));
      return false;
    });
  if (result == status::ok)
    first = left;
}

void hint_table::drop(shard_transaction& transaction, const core::uuid& target,
                      const std::vector<std::string>& rows) {
  auto& session = transaction.session();
  auto prefix = storage::hint_prefix(config_.shard, target);
  auto remove_rows = [&] {
    auto result = status::ok;
    for (const auto& row : rows) {
      std::string_view value;
      if (result != status::ok)
        break;
      if (session.get(storage::system_table, prefix + row, value) != status::ok)
        continue;
      auto size
        = static_cast<int64_t>(prefix.size() + row.size() + value.size());
      auto h = core::decode_hint(value);
      ages_.remove(h ? h->since_ms : 0);
      storage::record_position at;
      if (storage::parse_record_key(row, at))
        result
          = mark(session, {target, at.group, at.slot, at.keyspace, at.key});
      if (result == status::ok)
        result = session.remove(storage::system_table, prefix + row);
      add(target, -1, -size);
      ++dropped_;
    }
    return result;
  };
  if (transaction.run(remove_rows) != status::ok)
    return;
  retire();
  ++removals_;
  node_->log->warn("storage-shard {}: dropped {} expired or corrupt hints and "
                   "marked their slots for anti-entropy repair",
                   config_.shard, rows.size());
  find_first(session, target);
}

void hint_table::remove(shard_transaction& transaction,
                        const hint_removal& what) {
  auto& session = transaction.session();
  auto prefix = storage::hint_prefix(config_.shard, what.target);
  auto remove_rows = [&] {
    auto result = status::ok;
    for (const auto& [row, version] : what.rows) {
      std::string_view value;
      if (result != status::ok)
        break;
      result = session.get(storage::system_table, prefix + row, value);
      if (result == status::not_found) {
        result = status::ok;
        continue;
      }
      auto h = core::decode_hint(value);
      if (result != status::ok || !h || h->version != version)
        continue;
      auto size
        = static_cast<int64_t>(prefix.size() + row.size() + value.size());
      ages_.remove(h->since_ms);
      result = session.remove(storage::system_table, prefix + row);
      add(what.target, -1, -size);
    }
    return result;
  };
  // Tried again by the next replay if the store refuses.
  if (transaction.run(remove_rows) != status::ok)
    return;
  retire();
  ++removals_;
  find_first(session, what.target);
}

status hint_table::mark(storage::session& session, const hint_key& at) {
  auto key = storage::repair_row(config_.shard, at.target, at.group, at.slot);
  std::string_view known;
  auto found = session.get(storage::system_table, key, known);
  auto now_ms = node_->date_us() / 1000;
  if (found == status::ok) {
    auto since = since_ms(known);
    // Either way: the clock may have been set.
    if (since <= now_ms && now_ms < since + renewal_us / 1000)
      return found;
  } else if (found == status::not_found) {
    changed_ = true;
    ++marks_;
  } else {
    return found;
  }
  std::string since;
  core::byte_writer{since}.u64(now_ms);
  return session.put(storage::system_table, key, since);
}

repair_mark_list hint_table::marks(storage::session& session) const {
  repair_mark_list result;
  auto prefix = storage::repair_prefix(config_.shard);
  session.scan(storage::system_table, prefix, storage::end_of_prefix(prefix),
               [&](std::string_view key, std::string_view) {
                 if (auto at = storage::parse_repair_row(key))
                   result.marks.push_back({at->target, at->group, at->slot});
                 return result.marks.size() < max_marks;
               });
  return result;
}

void hint_table::unmark(shard_transaction& transaction,
                        const repair_mark_removal& what) {
  auto& session = transaction.session();
  auto remove_rows = [&] {
    auto result = status::ok;
    for (const auto& x : what.marks) {
      auto key = storage::repair_row(config_.shard, x.target, x.group, x.slot);
      std::string_view row;
      result = session.get(storage::system_table, key, row);
      auto is_newer = result == status::ok
                      && since_ms(row) * 1000 + renewal_us > what.before_us;
      if (result == status::not_found || is_newer) {
        result = status::ok;
        continue;
      }
      if (result == status::ok)
        result = session.remove(storage::system_table, key);
      if (result != status::ok)
        break;
      --marks_;
      changed_ = true;
    }
    return result;
  };
  // Tried again after the next comparison if the store refuses.
  transaction.run(remove_rows);
}

status hint_table::parked(storage::session& session, hint_key at,
                          const std::vector<core::uuid>& targets,
                          core::conflict_policy policy,
                          std::string& out) const {
  out.clear();
  auto row = storage::record_key(at.group, at.slot, at.keyspace, at.key);
  for (const auto& target : targets) {
    std::string_view bytes;
    auto found
      = session.get(storage::system_table,
                    storage::hint_prefix(config_.shard, target) + row, bytes);
    if (found == status::not_found)
      continue;
    if (found != status::ok)
      return found;
    auto h = core::decode_hint(bytes);
    auto x = h ? core::decode_record(h->record) : std::nullopt;
    // The next hint for this home sees to one that is damaged.
    if (!x)
      continue;
    if (out.empty()) {
      out.assign(h->record);
      continue;
    }
    auto y = core::decode_record(out);
    std::string merged;
    core::encode(core::merge(*y, *x, policy), merged);
    out = std::move(merged);
  }
  return status::ok;
}

core::dot hint_table::parking_dot() {
  while (parking_.inc == 0)
    parking_ = {random_(), 0};
  ++parking_.counter;
  return parking_;
}

} // namespace covey
