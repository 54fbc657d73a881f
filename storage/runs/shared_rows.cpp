#include "covey/storage/runs/shared_rows.hpp"

namespace covey::storage {

shared_rows::scan_range shared_rows::begin_scan(std::string_view from,
                                                std::string_view to,
                                                bool is_descending) const {
  std::lock_guard<std::mutex> lock{ranges_mutex_};
  return {std::string{is_descending ? from : empty_.skip(from)},
          std::string{is_descending ? empty_.skip_back(to) : to}, commits_};
}

void shared_rows::note_empty(const scan_range& x) {
  std::lock_guard<std::mutex> lock{ranges_mutex_};
  // A commit during the scan may have added a row.
  if (x.commits == commits_)
    empty_.add(x.from, x.to);
}

void shared_rows::note_commit(std::string_view rows) {
  std::lock_guard<std::mutex> lock{ranges_mutex_};
  ++commits_;
  for (packed_row row; !empty_.empty() && core::runs::take_row(rows, row);)
    if (!row.deleted)
      empty_.note_row(row.key);
}

} // namespace covey::storage
