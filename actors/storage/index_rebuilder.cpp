#include "covey/actors/storage/index_rebuilder.hpp"

namespace covey {

std::optional<rows_query> index_rebuilder::next_query() {
  if (in_flight_)
    return std::nullopt;
  auto range = trees_.next_range();
  if (!range)
    return std::nullopt;
  trees_.begin(*range);
  in_flight_ = true;
  return rows_query{table_, range->first, range->second};
}

void index_rebuilder::take(const rows_page& page) {
  in_flight_ = false;
  if (page.ok) {
    failures_ = 0;
    trees_.take(page);
  } else if (++failures_ == max_failures) {
    failures_ = 0;
    trees_.give_up();
  }
}

} // namespace covey
