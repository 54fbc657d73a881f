#include "covey/core/linearizable/transactions/intent_table.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/base/planted.hpp"
#include "covey/core/linearizable/feed_operations.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr size_t max_reported_parts = 256;

std::string intent_row(const part_id& id) {
  std::string result{row_key::intents};
  byte_writer out{result};
  out.u64(id.attempt.high);
  out.u64(id.attempt.low);
  out.u32(id.index);
  return result;
}

/// Checks only the first lock, since `key_locks::hold` takes them together.
void release_locks(key_locks& locks, const intent& x) {
  COVEY_CHECK(x.places.empty() || locks.is_locked(x.places.front()));
  locks.unlock(x.places);
}

} // namespace

intent_table::intent_table(leader_rows& rows, uint64_t now_ms,
                           raft::planted_bug planted)
  : rows_(rows), planted_(planted) {
  rows_.reader().scan(row_key::intents,
                      prefix_end(std::string{row_key::intents}),
                      [&](std::string_view, std::string_view value) {
                        if (auto x = decode_intent(value))
                          hold(std::move(*x), value.size(), now_ms);
                        else
                          rows_.note_damage();
                        return true;
                      });
}

const intent* intent_table::find(const part_id& id) const {
  auto i = all_.find(id);
  return i != all_.end() ? &i->second.stored : nullptr;
}

bool intent_table::has_part_of(const request_id& attempt) const {
  auto i = all_.lower_bound({attempt, 0});
  return i != all_.end() && i->first.attempt == attempt;
}

void intent_table::hold(intent x, size_t bytes, uint64_t now_ms) {
  auto holder = rows_.notes().locks.hold(x.places, now_ms);
  auto id = x.header.id;
  all_.emplace(id, entry{std::move(x), holder, now_ms, bytes});
  bytes_ += bytes;
}

void intent_table::add(intent x, uint64_t now_ms) {
  COVEY_CHECK(find(x.header.id) == nullptr);
  auto row = encode(x);
  auto bytes = row.size();
  rows_.put(intent_row(x.header.id), std::move(row));
  hold(std::move(x), bytes, now_ms);
}

void intent_table::replace(intent x) {
  auto& old = all_.at(x.header.id);
  auto& locks = rows_.notes().locks;
  auto& added = x.places;
  added.erase(std::remove_if(added.begin(), added.end(),
                             [&locks](const std::string& place) {
                               return locks.is_locked(place);
                             }),
              added.end());
  locks.hold(added, old.renewed_ms, old.holder);
  x.places.insert(x.places.end(), old.stored.places.begin(),
                  old.stored.places.end());
  auto row = encode(x);
  bytes_ += row.size();
  bytes_ -= std::exchange(old.bytes, row.size());
  rows_.put(intent_row(x.header.id), std::move(row));
  old.stored = std::move(x);
}

void intent_table::renew(const part_id& id, uint64_t now_ms) {
  if (auto i = all_.find(id); i != all_.end()) {
    i->second.renewed_ms = now_ms;
    rows_.notes().locks.renew(i->second.holder, now_ms);
  }
}

void intent_table::abort(const part_id& id) {
  aborts_ += all_.count(id);
  remove(id);
}

void intent_table::remove(const part_id& id) {
  auto gone = all_.extract(id);
  if (!gone)
    return;
  release_locks(rows_.notes().locks, gone.mapped().stored);
  rows_.notes().locks.remove_holder(gone.mapped().holder);
  bytes_ -= gone.mapped().bytes;
  rows_.put(intent_row(gone.key()), std::nullopt);
}

void intent_table::apply_effects(const intent& x, execution_context context) {
  context.read_only = false;
  context.meter = nullptr;
  context.now_ms = x.date_ms;
  auto totals = rows_.totals();
  // The feed records get the version that the effects have.
  auto newest = std::exchange(totals.counter, x.counter);
  totals.keys += static_cast<uint64_t>(x.added_keys);
  rows_.set_totals(totals);
  rows_.atomically(context, [&](database& db) {
    auto& notes = db.notes();
    for_each_effect(x.effects, [&](std::string_view key, auto value) {
      db.changes().put(key, value ? std::optional<std::string>{*value}
                                  : std::nullopt);
      if (value && row_key::is_expiry(key))
        notes.next_expiry_ms
          = std::min(notes.next_expiry_ms,
                     byte_reader{key.substr(row_key::kind_prefix_bytes)}.u64());
    });
    notes.written_bytes
      = std::min(x.effects.size(), context.limits.bytes_written);
    auto& rows = db.changes().changes();
    for (const auto& [key, command] : x.commands)
      if (auto head = rows.find(row_probe{
            row_key::head(totals.generation, context.slot_for(key), key)});
          head != rows.end())
        head->second.command = command;
    for (const auto& encoded : x.changes)
      if (context.records_changes)
        for (auto& change : decode_changes(encoded))
          notes.changes.add(std::move(change));
  });
  totals.counter = newest;
  rows_.set_totals(totals);
}

void intent_table::commit(const part_id& id, std::vector<part_address> others,
                          const execution_context& context, uint64_t now_ms) {
  auto& x = all_.at(id);
  auto& stored = x.stored;
  COVEY_CHECK(!stored.is_committed());
  if (!stored.effects.empty())
    apply_effects(stored, context);
  if (stored.snapshot != 0 && !rows_.pins().use(stored.snapshot, now_ms)
      && rows_.pins().take(stored.snapshot, rows_.totals(), now_ms))
    save_feed_position(context, rows_, stored.snapshot);
  if (others.empty())
    return remove(id);
  release_locks(rows_.notes().locks, stored);
  stored = {{id, stored.header.own, {}, std::move(others)}};
  auto row = encode(stored);
  bytes_ += row.size();
  bytes_ -= std::exchange(x.bytes, row.size());
  renew(id, now_ms);
  rows_.put(intent_row(id), std::move(row));
}

lock_report intent_table::report(uint64_t now_ms) const {
  const auto& locks = rows_.notes().locks;
  return {all_.size(), locks.locked_places(), locks.oldest_ms(now_ms), aborts_};
}

bool intent_table::is_overdue(const entry& x, uint64_t now_ms) const {
  return x.renewed_ms + rows_.notes().locks.timeouts().stuck_ms() <= now_ms;
}

bool intent_table::has_overdue(uint64_t now_ms) const {
  return std::any_of(all_.begin(), all_.end(), [this, now_ms](const auto& x) {
    return is_overdue(x.second, now_ms);
  });
}

void intent_table::expire(const execution_context& context, uint64_t now_ms) {
  // The context then does not have the range.
  if (rows_.is_damaged())
    return;
  const lock_timeouts timeouts{context.round_trip_ms};
  rows_.notes().locks.timeouts() = timeouts;
  std::vector<part_id> doomed;
  for (auto& [id, x] : all_) {
    const auto& own = x.stored.header.own;
    x.reached_at.reset();
    if (!context.serves(own.slot, own.key))
      x.reached_at = {context.first_slot, context.split.keys.first};
    auto is_pending = id.index == 0 && !x.stored.is_committed();
    auto silent_ms = now_ms - x.renewed_ms;
    auto limit_ms = std::max(x.stored.patience_ms, timeouts.abort_ms());
    // A backup fails if it lacks a pin, so its lock need not wait for the home.
    if ((is_pending && silent_ms >= limit_ms)
        || (x.stored.snapshot != 0 && silent_ms >= 2 * limit_ms)
        || (x.reached_at
            && is_planted(planted_,
                          raft::planted_bug::abort_parts_after_damage)))
      doomed.push_back(id);
  }
  for (const auto& id : doomed)
    abort(id);
}

std::vector<part_header> intent_table::overdue(uint64_t now_ms) const {
  std::vector<part_header> result;
  size_t seen = 0;
  for (const auto& [id, x] : all_) {
    if (!is_overdue(x, now_ms) || (id.index == 0 && !x.stored.is_committed()))
      continue;
    auto header = x.stored.header;
    header.own = x.reached_at.value_or(header.own);
    // A random sample, so that parts that cannot finish do not hide the others.
    if (++seen <= max_reported_parts)
      result.push_back(std::move(header));
    else if (auto i = hash64({}, now_ms ^ id.attempt.low) % seen;
             i < max_reported_parts)
      result[i] = std::move(header);
  }
  return result;
}

} // namespace covey::core
