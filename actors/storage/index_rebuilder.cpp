#include "covey/actors/storage/index_rebuilder.hpp"

#include <tuple>

namespace covey {

std::optional<rows_query> index_rebuilder::next_query() {
  if (in_flight_)
    return std::nullopt;
  // The filter needs the whole table, so its scans also serve the trees.
  auto query = filter_.next_query();
  if (!query) {
    auto range = trees_.next_range();
    if (!range)
      return std::nullopt;
    query.emplace().table = table_;
    std::tie(query->from, query->to) = *range;
  }
  trees_.begin({query->from, query->to});
  in_flight_ = true;
  return query;
}

void index_rebuilder::take(const rows_page& page) {
  in_flight_ = false;
  if (page.ok) {
    failures_ = 0;
    trees_.take(page);
    filter_.take(page);
  } else if (++failures_ == max_failures) {
    failures_ = 0;
    filter_.abort_rebuild();
    trees_.give_up();
  }
}

} // namespace covey
