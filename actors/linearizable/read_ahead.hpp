// Brings the rows that the copy of a split needs next into the caches.

#pragma once

#include "covey/actors/linearizable/job_queue.hpp"
#include "covey/storage/partitions/row_buffer.hpp"

namespace covey {

/// A leader runs one batch at a time, so its clients would wait while the copy
/// reads from a busy disk. A helper therefore reads each page first.
class read_ahead {
public:
  /// `jobs` outlives this object.
  read_ahead(job_queue& jobs, uint32_t space, size_t page_bytes)
    : jobs_(jobs), space_(space), page_bytes_(page_bytes) {}

  bool is_running() const {
    return *is_running_;
  }
  /// Reads a page from `row` on, unless that is empty or was the last one.
  void read(const std::string& row, storage::row_view view);

private:
  job_queue& jobs_;
  uint32_t space_;
  size_t page_bytes_;
  std::string last_row_;
  /// Shared with the continuation of the job.
  std::shared_ptr<bool> is_running_ = std::make_shared<bool>(false);
};

} // namespace covey
