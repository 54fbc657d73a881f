#include "covey/actors/linearizable/read_ahead.hpp"

#include "covey/actors/linearizable/replica_rows.hpp"

namespace covey {

void read_ahead::read(const std::string& row, storage::row_view view) {
  if (row.empty() || is_running() || std::exchange(last_row_, row) == row)
    return;
  *is_running_ = true;
  // The copy meets a failure of this read by itself.
  auto run = [space = space_, limit = page_bytes_, row,
              view = std::move(view)](storage::session& session) mutable {
    replica_rows rows{space};
    rows.open(session, std::move(view));
    size_t bytes = 0;
    rows.scan(row, "\xff", [&](std::string_view key, std::string_view value) {
      return (bytes += key.size() + value.size()) <= limit;
    });
  };
  jobs_.add({0, false, std::move(run)}, [is_running = is_running_] {
    *is_running = false;
  });
}

} // namespace covey
