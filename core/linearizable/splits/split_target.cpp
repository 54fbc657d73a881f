#include "covey/core/linearizable/splits/split_target.hpp"

namespace covey::core {

bool is_next_chunk(const import_request& x, const owned_range& range,
                   const split_settings& settings) {
  using kind = split_chunk::kind;
  const auto& state = range.state();
  const auto& [term, sequence] = x.chunk.position;
  return x.split == settings.split
         && state.what == range_state::phase::importing
         && x.chunk.what != kind::not_ready && x.chunk.what < kind::broken
         && sequence == state.next.sequence
         && (sequence == 0 || term == state.next.term);
}

bool import_chunk(const import_request& request, leader_rows& rows,
                  owned_range& range, retry_memory& retries,
                  raft::planted_bug planted) {
  const auto& x = request.chunk;
  using row_value = std::optional<std::string_view>;
  auto is_valid = !x.slots.empty() && x.slots.end <= slot_count;
  auto check = [&](std::string_view key, row_value value) {
    is_valid
      = is_valid && !key.empty() && (!value || is_valid_row(key, *value));
  };
  if (!for_each_effect(x.effects, check) || !is_valid)
    return false;
  for_each_effect(x.effects, [&](std::string_view key, row_value value) {
    if (key.front() != row_key::requests.front())
      rows.put(key, value ? std::optional<std::string>{*value} : std::nullopt);
    else if (value
             && !is_planted(planted,
                            raft::planted_bug::drop_request_ids_in_split))
      retries.inherit_request_row(key, std::string{*value});
  });
  rows.set_totals(x.totals);
  range_state next{x.what == split_chunk::kind::last
                     ? range_state::phase::imported
                     : range_state::phase::importing,
                   x.slots, request.split};
  next.next = {x.position.term, x.position.sequence + 1};
  range.store(next);
  return true;
}

import_status status_of_import(const owned_range& range) {
  const auto& state = range.state();
  return {state.next, state.what == range_state::phase::imported};
}

} // namespace covey::core
