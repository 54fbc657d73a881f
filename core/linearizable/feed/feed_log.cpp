#include "covey/core/linearizable/feed/feed_log.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A chunk ends with the operation that reaches the first size, and within an
/// operation only at the second.
constexpr size_t usual_chunk_bytes = 16 << 10;
constexpr size_t max_chunk_bytes = 80 << 10;

// Trimming starts only this far beyond the retention, so that it deletes many
// chunks at a time.
constexpr uint64_t trim_delay_ms = 1000;
constexpr uint64_t trim_slack_divisor = 64;
/// Trimming reads the chunks that it deletes.
constexpr size_t usual_trimmed_bytes = 4 << 20;
/// Of one step that prepares a merge.
constexpr size_t max_chunks_before_merge = 1024;

uint64_t byte_limit_of(const feed_settings& x) {
  return uint64_t{x.max_mb} << 20;
}

} // namespace

feed_log::feed_log(row_reader& rows, row_writer put)
  : rows_(rows), put_(std::move(put)) {
  if (auto bytes = rows_.get(row_key::feed_state)) {
    auto state = decode_feed_state(*bytes);
    is_damaged_ = !state;
    state_ = state.value_or(state_);
  }
}

void feed_log::choose_term_gap(const execution_context& context) {
  constexpr unsigned gap_bits = 36;
  term_gap_ = hash64({}, context.random) >> (64 - gap_bits);
}

void feed_log::advance_position(uint64_t era) {
  state_.last = {era, state_.last.counter + 1 + term_gap_.value_or(0)};
  term_gap_ = 0;
}

void feed_log::toggle(const execution_context& context) {
  flush();
  term_gap_ = 0;
  is_changed_ = true;
  is_trimming_ = false;
  state_.is_open = !state_.is_open;
  if (!state_.is_open) {
    put_(std::string{row_key::garbage} + feed_chunk_prefix(state_.generation),
         "");
    woken_.merge(waiting_);
    return;
  }
  // The random gap keeps a cursor of another keyspace or cluster, or of the
  // time before the feed was closed, from naming a record of this feed.
  auto gap = 1 + (hash64({}, context.random) >> 20);
  feed_position start{context.era, state_.last.counter + gap};
  state_ = {true, state_.generation + 1, start, start};
  state_.end_slot = context.end_slot + context.frozen_slots;
  state_.newest_ms = context.latest_ms();
}

void feed_log::open_after_split(const execution_context& context) {
  state_.begins_at_split = follow_settings(context);
}

void feed_log::mark_split(const execution_context& context, uint32_t slot) {
  feed_chunk mark;
  mark.split_slot = slot;
  store_mark(context, mark);
}

bool feed_log::is_silent(const execution_context& context) const {
  return !state_.is_open || !context.feed.is_on()
         || (context.may_expire
             && state_.newest_ms + context.feed.retention_s * 1000
                  <= context.now_ms);
}

bool feed_log::prepare_merge(const execution_context& context) {
  auto wanted = context.end_slot + context.frozen_slots;
  if (!state_.is_open || state_.end_slot == wanted)
    return true;
  flush();
  std::vector<feed_position> doomed;
  size_t doomed_bytes = 0;
  auto end_slot = state_.end_slot;
  auto wants_more = true;
  auto visit = [&](const feed_chunk& x, size_t bytes) {
    doomed.push_back(x.last);
    doomed_bytes += bytes;
    if (x.split_slot != 0)
      end_slot = x.split_slot;
    wants_more = end_slot != wanted && doomed.size() < max_chunks_before_merge
                 && doomed_bytes < usual_trimmed_bytes;
    return wants_more;
  };
  if (!scan_feed_chunks(rows_, state_, state_.trimmed, visit) || wants_more
      || doomed_bytes > state_.bytes) {
    close(context);
    return true;
  }
  drop_chunks(doomed, doomed_bytes, end_slot);
  return end_slot == wanted;
}

void feed_log::mark_merge(const execution_context& context, uint32_t slot,
                          uint32_t end_slot, const feed_position& last) {
  if (state_.end_slot != slot)
    close(context);
  state_.end_slot = end_slot;
  feed_chunk mark;
  mark.merged_slot = slot;
  mark.merged_end_slot = end_slot;
  mark.merged_position = last;
  store_mark(context, mark);
}

void feed_log::store_mark(const execution_context& context,
                          const feed_chunk& mark) {
  if (!flush().is_open)
    return;
  if (!term_gap_)
    choose_term_gap(context);
  advance_position(context.era);
  state_.newest_ms = std::max(state_.newest_ms, context.latest_ms());
  chunk_ = mark;
  chunk_.count = 1;
  chunk_.newest_ms = context.latest_ms();
  store_chunk(false);
  woken_.merge(std::exchange(waiting_, {}));
}

void feed_log::append(const feed_record& x) {
  COVEY_CHECK(state_.is_open && state_.last.era <= x.version.era);
  if (records_.size() >= max_chunk_bytes)
    store_chunk(true);
  byte_writer out{records_};
  write_feed_record(out, x);
  advance_position(x.version.era);
  ++chunk_.count;
  chunk_.newest_ms = std::max(chunk_.newest_ms, x.time_ms);
  state_.newest_ms = std::max(state_.newest_ms, x.time_ms);
  if (!waiting_.empty())
    woken_.merge(std::exchange(waiting_, {}));
}

void feed_log::end_operation() {
  if (records_.size() >= usual_chunk_bytes)
    store_chunk(false);
}

void feed_log::store_chunk(bool is_partial) {
  chunk_.is_partial = is_partial;
  chunk_.records = records_;
  auto key = feed_chunk_key(state_.generation, state_.last);
  auto value = encode(chunk_);
  if (state_.bytes == 0)
    state_.oldest_ms = chunk_.newest_ms;
  state_.bytes += key.size() + value.size();
  stored_bytes_ += key.size() + value.size();
  is_changed_ = true;
  put_(key, std::move(value));
  chunk_ = {};
  records_.clear();
  if (records_.capacity() > max_chunk_bytes)
    records_.shrink_to_fit();
}

const feed_state& feed_log::flush() {
  if (chunk_.count > 0)
    store_chunk(false);
  if (std::exchange(is_changed_, false))
    put_(row_key::feed_state, encode(state_));
  return state_;
}

std::set<uint32_t> feed_log::take_woken() {
  return std::exchange(woken_, {});
}

bool feed_log::has_chores(const feed_settings& settings, uint64_t now_ms,
                          bool may_expire) const {
  if (!state_.is_open || is_damaged_)
    return false;
  auto limit = byte_limit_of(settings);
  auto is_old
    = may_expire && state_.bytes > 0
      && state_.oldest_ms + settings.retention_s * 1000 + trim_delay_ms
           <= now_ms;
  return !settings.is_on() || is_trimming_ || is_old
         || state_.bytes > limit + limit / trim_slack_divisor;
}

size_t feed_log::trim(const execution_context& context, size_t budget) {
  auto stored_bytes
    = std::min(std::exchange(stored_bytes_, 0), context.limits.bytes_written);
  if (!has_chores(context.feed, context.now_ms, context.may_expire)
      || !follow_settings(context))
    return 0;
  flush();
  auto max_bytes = usual_trimmed_bytes + stored_bytes;
  is_trimming_ = false;
  std::vector<feed_position> doomed;
  size_t doomed_bytes = 0;
  auto keeps_any = false;
  auto end_slot = state_.end_slot;
  // The marks after the last doomed record stay, so that a reader that has all
  // records still learns of the splits and merges.
  struct {
    size_t chunks = 0;
    size_t bytes = 0;
    uint32_t end_slot = 0;
  } trimmed{0, 0, end_slot};
  auto visit = [&](const feed_chunk& x, size_t bytes) {
    state_.oldest_ms = x.newest_ms;
    auto is_old
      = context.may_expire
        && x.newest_ms + context.feed.retention_s * 1000 <= context.now_ms;
    auto is_due
      = is_old || state_.bytes > byte_limit_of(context.feed) + doomed_bytes;
    is_trimming_
      = is_due && (trimmed.chunks >= budget || doomed_bytes >= max_bytes);
    keeps_any = !is_due || is_trimming_;
    if (keeps_any)
      return false;
    doomed.push_back(x.last);
    doomed_bytes += bytes;
    if (x.split_slot != 0)
      end_slot = x.split_slot;
    if (!x.is_mark())
      trimmed = {doomed.size(), doomed_bytes, end_slot};
    return true;
  };
  // Readers learn of a damaged chunk, and the next change starts a new feed.
  if (!scan_feed_chunks(rows_, state_, state_.trimmed, visit)
      || doomed_bytes > state_.bytes
      || (!keeps_any && doomed_bytes != state_.bytes)) {
    close(context);
    return 0;
  }
  doomed.resize(trimmed.chunks);
  if (!keeps_any)
    state_.oldest_ms = context.now_ms;
  drop_chunks(doomed, trimmed.bytes, trimmed.end_slot);
  return doomed.size();
}

void feed_log::drop_chunks(const std::vector<feed_position>& chunks,
                           size_t bytes, uint32_t end_slot) {
  for (const auto& last : chunks) {
    put_(feed_chunk_key(state_.generation, last), std::nullopt);
    state_.trimmed = last;
    state_.begins_at_split = false;
  }
  state_.end_slot = end_slot;
  state_.bytes -= bytes;
  is_changed_ = true;
}

} // namespace covey::core
