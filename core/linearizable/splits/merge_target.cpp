#include "covey/core/linearizable/splits/merge_target.hpp"

namespace covey::core {

namespace {

bool has_valid_rows(const split_chunk& x) {
  auto is_valid = true;
  return for_each_effect(x.effects,
                         [&](std::string_view key, auto value) {
                           is_valid = is_valid
                                      && key.size() > row_key::kind_prefix_bytes
                                      && value && is_valid_row(key, *value);
                         })
         && is_valid;
}

} // namespace

operation_result merge_target::run_import(const import_request& x,
                                          const execution_context& context) {
  auto state = range_.state();
  if (context.disk_full && state.what != range_state::phase::merging)
    return {operation_status::disk_full, {}, "the disk is full"};
  // Keys that a split has left behind must not come back.
  auto is_ready = x.split == context.split.split
                  && state.what == range_state::phase::serving
                  && state.slots.end == context.split.split_slot
                  && !state.must_trim && rows_.pins().empty()
                  && !rows_.notes().locks.is_locked(key_locks::whole);
  // Only a chunk shows that the source's feed is silent, and so that the
  // records which this trims have expired.
  if (is_ready && x.chunk.what == split_chunk::kind::last)
    is_ready = rows_.feed().prepare_merge(context);
  if (is_ready && x.chunk.what == split_chunk::kind::last) {
    if (x.chunk.slots.first != state.slots.end || !has_valid_rows(x.chunk))
      return {operation_status::invalid, {}, "the chunk is damaged"};
    rows_.put(row_key::merge, encode(x.chunk));
    state.what = range_state::phase::merging;
    state.split = x.split;
    range_.store(state);
  }
  auto is_complete
    = state.what == range_state::phase::merging && state.split == x.split;
  return {operation_status::ok,
          {},
          encode(import_status{{0, is_ready ? 0U : 1U}, is_complete})};
}

void merge_target::add_rows(const split_chunk& x) {
  auto totals = rows_.totals();
  auto& notes = rows_.notes();
  auto add_head = [&](std::string_view place, key_head head) {
    ++totals.keys;
    if (head.collection != 0)
      head.collection = ++totals.last_collection;
    rows_.put(row_key::head_at(totals.generation, place), encode(head));
    if (head.due_ms() == 0)
      return;
    rows_.put(
      row_key::expiry(totals.generation, head.due_ms(), row_key::key_at(place)),
      "");
    notes.next_expiry_ms = std::min(notes.next_expiry_ms, head.due_ms());
  };
  for_each_effect(x.effects, [&](std::string_view key, auto row) {
    auto value = row.value_or("");
    if (key.front() == row_key::requests.front())
      retries_.import_request_row(key, std::string{value});
    else if (row_key::is_head(key))
      add_head(row_key::place_of_head(key),
               decode_head(value).value_or(key_head{}));
    else
      rows_.put(
        row_key::elements(totals.generation, totals.last_collection)
          .append(key.substr(row_key::kind_prefix_bytes + sizeof(uint64_t))),
        std::string{value});
  });
  // No WATCH token of the source is then valid for an absent key.
  if (!is_planted(planted_, raft::planted_bug::keep_era_in_merge))
    totals.counter = std::max(totals.counter, x.totals.counter) + 1;
  notes.watches.flushed();
  rows_.set_totals(totals);
}

void merge_target::finish(execution_context context) {
  auto state = range_.state();
  auto chunk
    = decode_split_chunk(rows_.reader().get(row_key::merge).value_or(""));
  if (!chunk || rows_.is_damaged())
    return rows_.note_damage();
  range_state next{range_state::phase::serving, state.slots};
  if (context.split.range.end == chunk->slots.end) {
    range_.describe(context);
    rows_.feed().mark_merge(context, chunk->slots.first, chunk->slots.end,
                            chunk->last_in_feed);
    add_rows(*chunk);
    next.slots.end = chunk->slots.end;
    if (!is_planted(planted_, raft::planted_bug::keep_era_in_merge))
      next.era = state.split;
  }
  rows_.put(row_key::merge, std::nullopt);
  range_.store(next);
}

} // namespace covey::core
