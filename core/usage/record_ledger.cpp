#include "covey/core/usage/record_ledger.hpp"

#include <utility>

namespace covey::core {

void record_ledger::restore(tally_map counts) {
  counts_ = std::move(counts);
  has_counts_ = true;
  needs_scan_ = false;
}

uint64_t record_ledger::emptied_us(uint32_t keyspace) const {
  auto i = emptied_us_.find(keyspace);
  return i != emptied_us_.end() ? i->second : 0;
}

void record_ledger::set_emptied(uint32_t keyspace, uint64_t emptied_us) {
  if (std::exchange(emptied_us_[keyspace], emptied_us) == emptied_us)
    return;
  auto is_exact = true;
  for (auto* tallies : {&counts_, &scanned_})
    if (auto i = tallies->find(keyspace); i != tallies->end())
      is_exact = i->second.annul(emptied_us) && is_exact;
  if (is_exact)
    return;
  // A newer value has arrived before the epoch that empties its keyspace.
  needs_scan_ = true;
  scanned_.clear();
  cursor_.clear();
}

void record_ledger::apply(const change& x) {
  auto apply_to = [&x](record_tally& tally) {
    tally.add(x.slot, x.after, 1);
    tally.add(x.slot, x.before, -1);
  };
  if (has_counts_)
    apply_to(counts_[x.keyspace]);
  if (x.is_scanned)
    apply_to(scanned_[x.keyspace]);
}

void record_ledger::add_scanned(std::string_view row, const change& x) {
  scanned_[x.keyspace].add(x.slot, x.after, 1);
  cursor_.assign(row).push_back('\0');
}

void record_ledger::end_scan() {
  restore(std::exchange(scanned_, {}));
  cursor_.clear();
}

data_count record_ledger::count(uint32_t keyspace,
                                const std::vector<uint8_t>& is_wanted,
                                uint64_t now_s) {
  data_count result;
  for (auto* tallies : {&counts_, &scanned_})
    if (auto i = tallies->find(keyspace); i != tallies->end()) {
      i->second.expire(now_s);
      if (tallies == (has_counts_ ? &counts_ : &scanned_))
        result = i->second.count(is_wanted);
    }
  return result;
}

} // namespace covey::core
