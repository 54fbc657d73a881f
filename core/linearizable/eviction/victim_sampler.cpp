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

} // namespace

size_t victim_sampler::read_next(const std::string& prefix, std::string& cursor,
                                 const visitor& visit) {
  row_count read;
  auto scan = [&](const std::string& from, const std::string& to) {
    rows_.reader().scan(
      from, to, [&](std::string_view row, std::string_view value) {
        if (read.rows >= sampled_rows || read.bytes >= max_sampled_bytes) {
          cursor = row;
          return false;
        }
        ++read.rows;
        read.bytes += value.size();
        visit(row, value);
        return true;
      });
  };
  // The cursor may be from before a FLUSHDB.
  auto first = cursor.rfind(prefix, 0) == 0 ? cursor : prefix;
  cursor.clear();
  scan(first, prefix_end(prefix));
  if (cursor.empty() && first != prefix)
    scan(prefix, first);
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

victim_sampler::sample victim_sampler::next(const execution_context& context) {
  sample result;
  result.victims.reserve(sampled_rows);
  const auto& totals = rows_.totals();
  auto needs_ttl = context.eviction.needs_ttl();
  auto consider = [&](std::string_view row, std::string_view bytes) {
    std::string_view value;
    auto key = row_key::key_at(row_key::place_of_head(row));
    if (auto head = decode_head(bytes, value);
        head && (!needs_ttl || head->expires_at_ms != 0)
        && context.serves(row_key::slot_of_head(row), key))
      result.victims.push_back(
        {uses_.idleness(key, *head, totals), std::string{key}});
  };
  // After a split, the rows of the other partition may still be there.
  if (head_cursor_ >= row_key::head(totals.generation, context.end_slot, {}))
    head_cursor_.clear();
  result.work = read_next(row_key::head_at(totals.generation, {}), head_cursor_,
                          consider);
  result.is_exhausted = result.work == 0;
  // If few keys have a TTL, the expiry rows lead to them faster.
  if (needs_ttl && result.victims.size() <= result.work / 16) {
    std::vector<std::string> heads;
    result.work += read_next(
      row_key::expiry(totals.generation, 0, {})
        .substr(0, row_key::kind_prefix_bytes),
      expiry_cursor_, [&](std::string_view row, std::string_view) {
        auto key = row.substr(row_key::kind_prefix_bytes + sizeof(uint64_t));
        heads.push_back(
          row_key::head(totals.generation, context.slot_for(key), key));
      });
    result.is_exhausted = heads.empty();
    size_t bytes = 0;
    for (size_t i = 0; i < heads.size() && bytes < max_sampled_bytes; ++i)
      if (auto row = rows_.reader().get(heads[i])) {
        bytes += row->size();
        consider(heads[i], *row);
      }
  }
  if (!result.victims.empty())
    keep_most_idle(result.victims);
  return result;
}

} // namespace covey::core
