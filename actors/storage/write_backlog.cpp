#include "covey/actors/storage/write_backlog.hpp"

#include <algorithm>
#include <utility>

namespace covey {

void write_backlog::append(std::vector<shard_request>& writes,
                           answer_groups& ready) {
  for (auto& write : writes)
    if (auto waiting = ledger_.enter(std::move(write), ready))
      queue_.push_back(std::move(*waiting));
  writes.clear();
}

std::vector<shard_request> write_backlog::take(answer_groups& ready) {
  std::vector<shard_request> result;
  size_t bytes = 0;
  while (!queue_.empty() && result.size() < take_limit_
         && bytes < context_.config.max_batch_bytes) {
    auto waiting = std::move(queue_.front());
    queue_.pop_front();
    if (!ledger_.leave(waiting, ready))
      continue;
    bytes += waiting.request.op.payload().size();
    result.push_back(std::move(waiting.request));
  }
  return result;
}

void write_backlog::put_back(std::vector<shard_request> unwritten,
                             answer_groups& ready) {
  // Every transaction has room for one write, so the limit stays above zero.
  take_limit_ = unwritten.empty()
                  ? std::min(2 * take_limit_, context_.config.max_batch)
                  : take_limit_ - unwritten.size();
  for (auto i = unwritten.rbegin(); i != unwritten.rend(); ++i)
    if (auto waiting = ledger_.enter(std::move(*i), ready))
      queue_.push_front(std::move(*waiting));
}

} // namespace covey
