#include "covey/core/linearizable/splits/merge_source.hpp"

#include "covey/core/linearizable/place_spans.hpp"
#include "covey/core/linearizable/splits/load_sampler.hpp"

namespace covey::core {

namespace {

// This is below what a split leaves on its smaller side, so a
// partition does not split and merge in turn.
constexpr uint64_t merge_size_divisor = 16;

} // namespace

std::optional<std::string> merge_source::pack(const split_settings& settings,
                                              size_t bytes) {
  if (rows_.totals().keys > max_rows)
    return std::nullopt;
  auto generation = rows_.totals().generation;
  auto places = places_of(range_.state().slots, settings);
  row_count used;
  auto fits = [&] {
    return used.rows <= max_rows && used.bytes <= bytes;
  };
  auto count = [&](std::string_view key, std::string_view value) {
    used = {used.rows + 1, used.bytes + key.size() + value.size()};
    return fits();
  };
  std::vector<std::pair<std::string, std::string>> heads;
  auto& reader = rows_.reader();
  reader.scan(row_key::head_at(generation, places.first),
              row_key::head_at(generation, places.end),
              [&](std::string_view key, std::string_view value) {
                heads.emplace_back(key, value);
                return count(key, value);
              });
  std::string result;
  auto add_all = [&](const std::string& prefix) {
    if (fits())
      reader.scan(prefix, prefix_end(prefix),
                  [&](std::string_view key, std::string_view value) {
                    append_effect(result, key, value);
                    return count(key, value);
                  });
  };
  for (const auto& [key, value] : heads) {
    append_effect(result, key, value);
    std::string_view unused;
    if (auto head = decode_head(value, unused); head && head->collection != 0)
      add_all(row_key::elements(generation, head->collection));
  }
  // Each split copies all request IDs, so the partition before this one already
  // has those that this one has inherited.
  auto requests = retries_.own_request_rows(max_requests);
  if (requests.size() > max_requests)
    return std::nullopt;
  for (const auto& key : requests)
    if (auto value = fits() ? reader.get(key) : std::nullopt) {
      append_effect(result, key, value);
      used.bytes += key.size() + value->size();
    }
  return fits() ? std::optional{std::move(result)} : std::nullopt;
}

split_chunk merge_source::export_all(const export_request& x,
                                     const execution_context& context) {
  using kind = split_chunk::kind;
  const auto& settings = context.split;
  auto state = range_.state();
  if (x.split != settings.split || state.slots != settings.range
      || state.slots.first != settings.split_slot)
    return {kind::not_ready};
  auto is_frozen = state.what == range_state::phase::frozen;
  // A frozen range must not wait for a target that has failed or is not ready.
  if (x.is_check || x.next.sequence != 0)
    return {is_frozen || !rows_.feed().is_silent(context) ? kind::broken
                                                          : kind::not_ready};
  if (!is_frozen && !rows_.feed().is_silent(context))
    return {kind::broken};
  auto is_pinned = !rows_.pins().empty();
  locked_merge_ = is_pinned || rows_.notes().locks.drain() ? 0 : x.split;
  if (is_pinned || awaits_locks())
    return {kind::not_ready};
  auto effects = pack(settings, max_bytes);
  if (!effects)
    return {kind::broken};
  if (!is_frozen) {
    state.what = range_state::phase::frozen;
    state.split = settings.split;
    state.frozen_slot = state.slots.first;
    range_.store(state);
  }
  return {kind::last,
          {},
          state.slots,
          rows_.totals(),
          0,
          std::move(*effects),
          rows_.feed().last_position()};
}

void merge_source::follow(const execution_context& context, uint64_t now_ms) {
  const auto& settings = context.split;
  if (is_behind(settings))
    locked_merge_ = 0;
  if (!settings.limits.is_automatic || settings.split != 0
      || settings.range.empty() || settings.range.first == context.root_slot) {
    watched_since_ms_.reset();
    advises_merge_ = false;
    return;
  }
  auto is_idle = commands_ * merge_load_divisor
                   <= settings.limits.max_ops * idle_ms_ / 1000
                 && busy_us_ <= max_merged_cost_us * idle_ms_ / 1000;
  if (watched_since_ms_ && is_idle && !is_due(now_ms))
    return;
  auto bytes
    = std::min<uint64_t>(max_bytes / 2, (uint64_t{settings.limits.max_mb} << 20)
                                          / merge_size_divisor);
  advises_merge_ = watched_since_ms_ && is_idle
                   && rows_.feed().is_silent(context) && pack(settings, bytes);
  watched_since_ms_ = now_ms;
  commands_ = busy_us_ = 0;
}

} // namespace covey::core
