#include "covey/actors/storage/scan_queue.hpp"

#include <utility>

namespace covey {

scan_queue::scan_queue(const shard_context& context, read_queue& reads,
                       const parked_requests& parked)
  : reads_(reads), parked_(parked),
    ledger_(context, context.node->worker.counters.disk_waits,
            context.node->worker.counters.disk_wait_us) {}

void scan_queue::push(shard_request&& request, answer_groups& ready) {
  if (auto waiting = ledger_.enter(std::move(request), ready))
    queue_.push_back(std::move(*waiting));
}

std::optional<page_query> scan_queue::start(answer_groups& ready) {
  while (!running_ && !queue_.empty() && !parked_.delays(queue_.front())) {
    auto next = std::move(queue_.front());
    queue_.pop_front();
    if (ledger_.reject_if_obsolete(next, ready))
      continue;
    if (!reads_.has_memory_for_scan(next.request, ready)) {
      ledger_.forget(next);
      continue;
    }
    running_ = std::move(next);
    return reads_.plan_scan(running_->request.op);
  }
  return std::nullopt;
}

void scan_queue::finish(page_result page, answer_groups& ready) {
  auto scan = std::exchange(running_, std::nullopt).value();
  // Checked again because the slots may have been deleted during the scan.
  if (ledger_.leave(scan, ready))
    reads_.answer_scan(scan.request, std::move(page), ready);
}

} // namespace covey
