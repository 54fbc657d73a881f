// Scans that run on a disk reader.

#pragma once

#include "covey/actors/storage/parked_requests.hpp"
#include "covey/actors/storage/read_queue.hpp"

#include <deque>
#include <optional>

namespace covey {

/// Hands scans to a reader one at a time, in order of arrival. A scan starts
/// after the parked writes that arrived before it.
class scan_queue {
public:
  scan_queue(const shard_context& context, read_queue& reads,
             const parked_requests& parked);

  /// Takes or rejects a scan.
  void push(shard_request&& request, answer_groups& ready);
  /// The next scan, if it can start. Writes that `parked` has released must be
  /// committed first.
  std::optional<page_query> start(answer_groups& ready);
  /// Answers the scan that was started last.
  void finish(page_result page, answer_groups& ready);

  /// Rejects the waiting scans that can no longer run.
  void prune(answer_groups& ready) {
    ledger_.prune(queue_, ready);
  }
  /// Rejects all scans; a running one when it finishes.
  void close(answer_groups& ready) {
    ledger_.close();
    prune(ready);
  }

private:
  read_queue& reads_;
  const parked_requests& parked_;
  wait_ledger ledger_;
  std::deque<waiting_request> queue_;
  std::optional<waiting_request> running_;
};

} // namespace covey
