#include "covey/storage/runs/table_watch.hpp"

namespace covey::storage {

namespace {

constexpr std::chrono::seconds idle_after{10};
constexpr std::chrono::seconds early_flush_interval{5};

} // namespace

core::runs::table_condition table_watch::observe(const table_view& view,
                                                 clock::time_point now) {
  auto new_memtable = active_.lock() != view.active;
  auto commits = view.active->commits();
  auto written = new_memtable || commits != commits_;
  if (new_memtable)
    active_since_ = now;
  if (written)
    last_write_ = now;
  if (written || runs_.lock() != view.runs) {
    garbage_ = view.estimate_garbage();
    garbage_bytes_ = garbage_.in_runs + garbage_.after_flush;
  }
  runs_ = view.runs;
  active_ = view.active;
  commits_ = commits;
  core::runs::table_condition result;
  result.garbage = garbage_;
  result.memtable_bytes = view.active->written_bytes();
  result.idle = now - last_write_ >= idle_after;
  result.readable_runs = view.runs->readable_runs();
  return result;
}

bool table_watch::may_flush_early(clock::time_point now) const {
  return now - active_since_ >= early_flush_interval;
}

} // namespace covey::storage
