#include "covey/core/linearizable/splits/owned_range.hpp"

#include <algorithm>

namespace covey::core {

namespace {

using range_phase = range_state::phase;

bool is_split_target(const range_state& x) {
  return x.what == range_phase::importing || x.what == range_phase::imported;
}

} // namespace

std::string encode(const range_state& x) {
  std::string result;
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(x.what));
  out.varint(x.slots.first);
  out.varint(x.slots.end);
  out.varint(x.split);
  out.varint(x.frozen_slot);
  out.varint(x.frozen_keys);
  out.u8(x.must_trim ? 1 : 0);
  out.varint(x.counted_end);
  out.varint(x.next.term);
  out.varint(x.next.sequence);
  if (x.era != 0)
    out.varint(x.era);
  return result;
}

std::optional<range_state> decode_range_state(std::string_view bytes) {
  byte_reader in{bytes};
  auto slot = [&in] {
    return static_cast<uint32_t>(in.varint());
  };
  range_state x{static_cast<range_phase>(in.u8()),
                {slot(), slot()},
                in.varint(),
                slot(),
                in.varint(),
                in.u8() != 0,
                slot(),
                {in.varint(), in.varint()}};
  x.era = in.remaining() > 0 ? in.varint() : 0;
  auto is_valid = in.done() && x.what <= range_phase::merging
                  && x.slots.end <= slot_count && x.frozen_slot < slot_count;
  return is_valid ? std::optional{x} : std::nullopt;
}

owned_range::owned_range(leader_rows& rows) : rows_(rows) {
  auto bytes = rows_.reader().get(row_key::range);
  auto stored = bytes ? decode_range_state(*bytes) : std::nullopt;
  if (bytes && !stored)
    rows_.note_damage();
  is_stored_ = stored.has_value();
  state_ = stored.value_or(state_);
}

void owned_range::store(const range_state& x) {
  auto era = std::max(state_.era, x.era);
  state_ = x;
  state_.era = era;
  is_stored_ = true;
  rows_.put(row_key::range, encode(state_));
}

bool owned_range::is_behind(const split_settings& settings) const {
  if (!is_stored_ || rows_.is_damaged())
    return false;
  return is_split_target(state_) ? !settings.range.empty()
                                 : state_.what != range_phase::serving
                                     && state_.split != settings.split;
}

void owned_range::describe(execution_context& context) const {
  auto slots = is_split_target(state_) ? partition_bounds{} : state_.slots;
  context.awaits_merge = state_.what == range_phase::merging;
  context.era = std::max(context.era, state_.era);
  context.first_slot = slots.first;
  context.end_slot
    = state_.what == range_phase::frozen ? state_.frozen_slot : slots.end;
  context.frozen_slots = slots.end - context.end_slot;
}

void owned_range::follow_splits(execution_context& context) {
  if (rows_.is_damaged())
    return;
  const auto& initial = context.initial_range;
  auto wanted = context.split.may_split ? context.split.range : initial;
  if (!is_stored_)
    state_ = {initial.empty() ? range_phase::importing : range_phase::serving,
              initial};
  describe(context);
  if (is_split_target(state_) && !wanted.empty())
    activate(context, wanted);
  if (state_.what == range_phase::frozen && state_.split != context.split.split)
    end_freeze(context, wanted);
  if (state_.what == range_phase::serving && !wanted.empty()
      && state_.slots != wanted)
    repair(context, wanted);
  is_initial_ = !initial.empty() && state_.slots == initial;
  describe(context);
}

void owned_range::activate(execution_context& context,
                           const partition_bounds& wanted) {
  if (state_.what == range_phase::imported
      && state_.slots.first == wanted.first) {
    range_state next{range_phase::serving, state_.slots};
    next.must_trim = true;
    store(next);
    describe(context);
    rows_.feed().open_after_split(context);
    return;
  }
  // Forced recovery has lost a part of the copy, whose other rows are useless.
  auto totals = rows_.totals();
  rows_.add_garbage(row_key::data(totals.generation++));
  totals.keys = 0;
  rows_.set_totals(totals);
  store({range_phase::serving, wanted});
}

void owned_range::end_freeze(execution_context& context,
                             const partition_bounds& wanted) {
  range_state next{range_phase::serving, state_.slots};
  next.must_trim = state_.must_trim;
  if (wanted.end == state_.frozen_slot) {
    auto totals = rows_.totals();
    totals.keys -= std::min(totals.keys, state_.frozen_keys);
    rows_.set_totals(totals);
    rows_.feed().mark_split(context, wanted.end);
    next.slots.end = wanted.end;
    next.must_trim = true;
  }
  store(next);
}

void owned_range::repair(execution_context& context,
                         const partition_bounds& wanted) {
  auto next = state_;
  // Labels do not say whether an ordered range has shrunk.
  if (wanted.end < next.slots.end || context.split.is_ordered) {
    next.counted_end = std::max(next.counted_end, next.slots.end);
    next.must_trim = true;
  } else if (next.must_trim) {
    // The rest of the keys that were given away must not come back.
    return;
  }
  next.slots = wanted;
  rows_.feed().close(context);
  store(next);
}

} // namespace covey::core
