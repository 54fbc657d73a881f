#include "covey/core/linearizable/splits/split_source.hpp"

#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

namespace {

constexpr size_t changed_pages_per_chunk = 8;
/// Writes are not held for a copy that has made no request for this long.
constexpr uint64_t max_split_hold_ms = 200;

std::string chunk_without_rows(split_chunk::kind what) {
  return encode(split_chunk{what});
}

} // namespace

bool split_source::holds_writes(uint64_t now_ms) const {
  return export_ && export_->copy
         && export_->copy->changed_bytes()
              >= changed_pages_per_chunk / 2 * page_bytes_
         && now_ms < export_->last_request_ms + max_split_hold_ms;
}

split_chunk split_source::make_chunk(running_export& from, range_copy& copy,
                                     const execution_context& context) {
  const auto& settings = context.split;
  auto state = range_.state();
  split_chunk result{split_chunk::kind::rows,
                     {term_, from.next_sequence++},
                     {settings.split_slot, state.slots.end},
                     rows_.totals()};
  copy.add_changes(result.effects, changed_pages_per_chunk * page_bytes_);
  if (!context.reads_ahead)
    result.scanned_bytes = copy.add_page(result.effects, page_bytes_);
  from.scanned_bytes += result.scanned_bytes;
  // No WATCH token of the source is then valid for an absent key of the target.
  ++result.totals.counter;
  result.totals.keys = copy.keys();
  if (!copy.is_complete())
    return result;
  // Pins and intents belong to one partition, so its range must not change.
  auto may_drain = rows_.pins().empty() && state.counted_end == 0;
  from.awaits_locks = may_drain && !rows_.notes().locks.drain();
  if (!may_drain || from.awaits_locks) {
    from.is_waiting = true;
    result.what = split_chunk::kind::waiting;
    return result;
  }
  result.what = split_chunk::kind::last;
  if (is_planted(planted_, raft::planted_bug::serve_before_hand_over))
    return result;
  state.what = range_state::phase::frozen;
  state.split = settings.split;
  state.frozen_slot = settings.split_slot;
  state.frozen_keys = copy.keys();
  range_.store(state);
  return result;
}

std::string split_source::next_chunk(const export_request& x,
                                     const execution_context& context,
                                     uint64_t now_ms) {
  using kind = split_chunk::kind;
  const auto& settings = context.split;
  const auto& state = range_.state();
  if (x.split == 0 || x.split != settings.split || state.slots != settings.range
      || settings.range.empty())
    return chunk_without_rows(kind::not_ready);
  auto is_frozen = state.what == range_state::phase::frozen;
  if (x.is_check)
    return chunk_without_rows(is_frozen ? kind::broken : kind::not_ready);
  if (!export_ && x.next.sequence == 0 && !is_frozen)
    export_.emplace(x.split).copy.emplace(rows_, context, planted_);
  if (!export_ || (x.next.sequence != 0 && x.next.term != term_))
    return chunk_without_rows(kind::broken);
  auto& from = *export_;
  from.last_request_ms = now_ms;
  if (x.next.sequence + 1 == from.next_sequence)
    return from.last_chunk;
  if (x.next.sequence != from.next_sequence || !from.copy)
    return chunk_without_rows(kind::not_ready);
  if (from.copy->is_broken())
    return chunk_without_rows(kind::broken);
  auto chunk = make_chunk(from, *from.copy, context);
  if (chunk.what == kind::last)
    from.copy.reset();
  return from.last_chunk = encode(chunk);
}

} // namespace covey::core
