#include "covey/core/linearizable/splits/range_trimmer.hpp"

#include "covey/core/linearizable/place_spans.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Reading a key's row reads its value, too.
constexpr size_t max_trimmed_range_bytes = 2 << 20;

} // namespace

void range_trimmer::remove(const std::string& row,
                           const std::optional<key_head>& head, bool is_above) {
  auto totals = rows_.totals();
  rows_.put(row, std::nullopt);
  if (is_above && row_key::slot_of_head(row) < range_.state().counted_end
      && totals.keys > 0) {
    --totals.keys;
    rows_.set_totals(totals);
  }
  if (head && head->collection != 0)
    rows_.add_garbage(row_key::elements(totals.generation, head->collection));
  if (head && head->due_ms() != 0)
    rows_.put(row_key::expiry(totals.generation, head->due_ms(),
                              row.substr(row_key::kind_prefix_bytes + 2)),
              std::nullopt);
}

size_t range_trimmer::trim(const split_settings& settings, size_t budget) {
  if (!has_work())
    return 0;
  auto state = range_.state();
  if (std::exchange(kept_, state.slots) != state.slots)
    cursor_.clear();
  auto generation = rows_.totals().generation;
  std::vector<std::pair<std::string, std::optional<key_head>>> doomed;
  size_t bytes = 0;
  auto has_room = true;
  auto kept = places_of(kept_, settings);
  for (const auto& foreign :
       {key_span{{}, kept.first},
        key_span{kept.end, row_key::place(slot_count, {})}}) {
    // Forced recovery has left a prepared part here, which may yet commit.
    if (rows_.notes().locks.find_lock(foreign.first, foreign.end, false))
      return 0;
    auto from = std::max(cursor_, row_key::head_at(generation, foreign.first));
    auto to = row_key::head_at(generation, foreign.end);
    if (has_room && from < to)
      rows_.reader().scan(
        from, to, [&](std::string_view row, std::string_view value) {
          std::string_view unused;
          doomed.emplace_back(row, decode_head(value, unused));
          bytes += row.size() + value.size();
          return has_room
                 = doomed.size() < budget && bytes < max_trimmed_range_bytes;
        });
  }
  for (const auto& [row, head] : doomed)
    remove(row, head, row_key::place_of_head(row) >= kept.end);
  if (has_room) {
    state.must_trim = false;
    state.counted_end = 0;
    range_.store(state);
    cursor_.clear();
  } else {
    cursor_ = doomed.back().first;
  }
  return doomed.size();
}

} // namespace covey::core
