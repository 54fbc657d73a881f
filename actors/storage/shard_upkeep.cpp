#include "covey/actors/storage/shard_upkeep.hpp"

#include <utility>

namespace covey {

bool shard_upkeep::may_clean_up() {
  auto [rows, bytes] = records_.take_cleanup_size();
  return scheduler_.admits_background(rows, bytes);
}

void shard_upkeep::continue_rebuild() {
  auto query = rebuilder_.next_query();
  if (!query)
    return;
  self_->request(table_reader_, caf::infinite, std::move(*query))
    .then(
      [this](rows_page& page) {
        rebuilder_.take(page);
        // A failed scan is retried at the next tick.
        if (page.ok && !scheduler_.is_closed())
          continue_rebuild();
      },
      ignore_reader_exit);
}

void shard_upkeep::sweep() {
  if (!ranges_.has_reader()) {
    if (may_clean_up())
      sweeper_.tick();
    return;
  }
  if (sweep_pending_)
    return;
  auto reads = sweeper_.plan();
  if (!may_clean_up())
    return;
  sweep_pending_ = true;
  ranges_.prefetch(std::move(reads), [this] {
    sweep_pending_ = false;
    if (may_clean_up())
      sweeper_.sweep_planned();
  });
}

void shard_upkeep::count_usage() {
  usage_.publish();
  auto reads = count_pending_ ? std::nullopt : usage_.plan_scan();
  if (!reads)
    return;
  count_pending_ = true;
  ranges_.prefetch(std::move(*reads), [this] {
    count_pending_ = false;
    if (!scheduler_.is_closed())
      usage_.scan(records_.session());
  });
}

caf::result<bool> shard_upkeep::remove_slot(const slot_removal& removal) {
  if (ranges_.is_full() || !may_clean_up())
    return false;
  auto promise = self_->make_response_promise<bool>();
  ranges_.prefetch(remover_.reads_of(removal),
                   [this, promise, removal]() mutable {
                     promise.deliver(may_clean_up() && remover_.step(removal));
                   });
  return promise;
}

} // namespace covey
