#include "covey/core/linearizable/eviction/victim_sampler.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t sampled_rows = 256;
constexpr size_t max_sampled_bytes = 2 << 20;
/// Of each sample, and of all recent ones.
constexpr size_t remembered_per_sample = 16;
constexpr size_t max_remembered = 512;
constexpr size_t max_busy_samples = 16;
constexpr unsigned laps_for_all_rows = 2;

} // namespace

size_t victim_sampler::read_next(const std::string& prefix, cursor& at,
                                 const visitor& visit) {
  row_count read;
  auto scan = [&](const std::string& from, const std::string& to) {
    rows_.reader().scan(
      from, to, [&](std::string_view row, std::string_view value) {
        if (read.rows >= sampled_rows || read.bytes >= max_sampled_bytes) {
          at.row = row;
          return false;
        }
        ++read.rows;
        read.bytes += row.size() + value.size();
        visit(row, value);
        return true;
      });
  };
  // The cursor may be from before a FLUSHDB.
  auto first = at.row.rfind(prefix, 0) == 0 ? at.row : prefix;
  at.row.clear();
  scan(first, prefix_end(prefix));
  if (at.row.empty() && first != prefix) {
    ++at.laps;
    scan(prefix, first);
  }
  if (at.row.empty())
    at.laps = laps_for_all_rows;
  return read.rows + read.bytes * sampled_rows / max_sampled_bytes;
}

void victim_sampler::keep_most_idle(std::vector<victim>& keys) {
  // A small partition changes faster than many samples are taken.
  auto limit = std::clamp<uint64_t>(rows_.totals().keys / remembered_per_sample,
                                    remembered_per_sample, max_remembered);
  auto step = std::max<size_t>(keys.size() / remembered_per_sample, 1);
  for (size_t i = 0; i < keys.size(); i += step)
    recent_idleness_.push_back(keys[i].idleness);
  while (recent_idleness_.size() > limit)
    recent_idleness_.pop_front();
  std::vector<uint64_t> all{recent_idleness_.begin(), recent_idleness_.end()};
  auto quartile = all.begin() + static_cast<ptrdiff_t>(all.size() * 3 / 4);
  std::nth_element(all.begin(), quartile, all.end());
  keys.erase(std::remove_if(keys.begin(), keys.end(),
                            [&](const victim& x) {
                              return x.idleness < *quartile;
                            }),
             keys.end());
  std::sort(keys.begin(), keys.end(), [](const victim& x, const victim& y) {
    return x.idleness < y.idleness;
  });
}

size_t victim_sampler::read_expiring(const execution_context& context,
                                     const visitor& visit) {
  auto generation = rows_.totals().generation;
  std::vector<std::string> heads;
  auto work = read_next(
    row_key::expiry(generation, 0, {}).substr(0, row_key::kind_prefix_bytes),
    expiries_, [&](std::string_view row, std::string_view) {
      auto key = row.substr(row_key::kind_prefix_bytes + sizeof(uint64_t));
      heads.push_back(row_key::head(generation, context.slot_for(key), key));
    });
  size_t bytes = 0;
  for (size_t i = 0; i < heads.size() && bytes < max_sampled_bytes; ++i)
    if (auto row = rows_.reader().get(heads[i])) {
      bytes += row->size();
      visit(heads[i], *row);
    }
  return work;
}

victim_sampler::sample victim_sampler::next(const execution_context& context,
                                            bool spares_used_keys) {
  sample result;
  result.victims.reserve(sampled_rows);
  const auto& totals = rows_.totals();
  auto needs_ttl = context.eviction.needs_ttl();
  auto consider = [&](std::string_view row, std::string_view bytes) {
    std::string_view value;
    auto key = row_key::key_at(row_key::place_of_head(row));
    auto head = decode_head(bytes, value);
    if (!head || (needs_ttl && head->expires_at_ms == 0)
        || key.substr(0, reserved_key_prefix.size()) == reserved_key_prefix
        || rows_.fresh.is_fresh(head->version.counter)
        || !context.serves(row_key::slot_of_head(row), key))
      return;
    result.has_evictable_keys = true;
    if (!spares_used_keys || !uses_.is_in_use(key))
      result.victims.push_back(
        {uses_.idleness(key, *head, totals), std::string{key}});
  };
  if (auto mark = rows_.fresh.mark(); std::exchange(fresh_mark_, mark) != mark)
    heads_.laps = expiries_.laps = 0;
  // After a split, the rows of the other partition may still be there.
  if (heads_.row >= row_key::head(totals.generation, context.end_slot, {}))
    heads_ = {{}, heads_.laps + 1};
  result.work
    = read_next(row_key::head_at(totals.generation, {}), heads_, consider);
  // If few keys have a TTL, the expiry rows lead to them faster.
  if (needs_ttl && result.victims.size() <= result.work / 16)
    result.work += read_expiring(context, consider);
  if (result.has_evictable_keys)
    heads_.laps = expiries_.laps = 0;
  result.is_exhausted
    = std::max(heads_.laps, expiries_.laps) >= laps_for_all_rows;
  busy_samples_ = result.victims.empty() ? busy_samples_ + 1 : 0;
  result.lacks_idle_keys = busy_samples_ >= max_busy_samples;
  if (result.lacks_idle_keys)
    busy_samples_ = 0;
  if (!result.victims.empty())
    keep_most_idle(result.victims);
  return result;
}

} // namespace covey::core
