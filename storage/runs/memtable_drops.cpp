#include "covey/storage/runs/memtable_drops.hpp"

#include <utility>

namespace covey::storage {

void memtable_drops::add(dropped_range x) {
  std::lock_guard<std::mutex> lock{mutex_};
  ranges_.add(std::move(x));
  is_empty_ = false;
}

std::optional<dropped_range> memtable_drops::first_in(std::string_view from,
                                                      std::string_view to,
                                                      uint64_t snapshot) const {
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto* x = ranges_.at_or_after(from);
       x != nullptr && (to.empty() || x->from < to);
       x = ranges_.at_or_after(x->to))
    if (x->mark <= snapshot)
      return *x;
  return std::nullopt;
}

std::optional<dropped_range> memtable_drops::last_in(std::string_view from,
                                                     std::string_view to,
                                                     uint64_t snapshot) const {
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto* x = ranges_.before(to); x != nullptr && x->to > from;
       x = ranges_.before(x->from))
    if (x->mark <= snapshot)
      return *x;
  return std::nullopt;
}

} // namespace covey::storage
