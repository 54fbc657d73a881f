#include "covey/core/leaderless/records/request_index.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

uint32_t short_hash(const request_id& id) {
  auto x = uint64_t{request_hash{}(id)};
  return static_cast<uint32_t>((x ^ x >> 32) * 0x9e3779b97f4a7c15 >> 32);
}

} // namespace

size_t request_index::probe(const request_id& id, uint32_t hash) const {
  auto mask = slots_.size() - 1;
  auto i = hash & mask;
  while (
    slots_[i].entry != 0
    && (slots_[i].hash != hash || entries_[slots_[i].entry - 1].request != id))
    i = (i + 1) & mask;
  return i;
}

const executed_request* request_index::find(const request_id& id) const {
  auto entry = slots_[probe(id, short_hash(id))].entry;
  return entry == 0 ? nullptr : &entries_[entry - 1];
}

void request_index::put(const executed_request& entry) {
  if (2 * entries_.size() >= slots_.size())
    grow();
  auto hash = short_hash(entry.request);
  auto& found = slots_[probe(entry.request, hash)];
  if (found.entry != 0) {
    entries_[found.entry - 1] = entry;
    return;
  }
  entries_.push_back(entry);
  found = {hash, static_cast<uint32_t>(entries_.size())};
}

void request_index::clear() {
  entries_.clear();
  std::fill(slots_.begin(), slots_.end(), slot{});
}

void request_index::grow() {
  for (auto x : std::exchange(slots_, std::vector<slot>(2 * slots_.size())))
    if (x.entry != 0)
      slots_[probe(entries_[x.entry - 1].request, x.hash)] = x;
}

} // namespace covey::core
