#include "covey/actors/storage/write_gatherer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace covey {

bool write_gatherer::accepts(const replica_ops& ops) const {
  const auto& config = context_.config;
  if (config.gather_us == 0 || last_flush_was_slow_
      || durability_.unflushed_writes() < config.busy_writes
      || writes_ + ops.ops.size() > config.max_batch)
    return false;
  auto bytes = bytes_;
  for (const auto& op : ops.ops) {
    bytes += data_bytes(op);
    if (op.background
        || !(op.is<replica_put>() || op.is<replica_write>()
             || op.is<replica_read>()))
      return false;
  }
  return bytes <= max_bytes
         && context_.node->wall_us()
              < durability_.oldest_flush_us() + config.gather_us;
}

void write_gatherer::submit(replica_ops ops, queue& out) {
  if (!accepts(ops)) {
    release(out);
    out.push_back(std::move(ops));
    return;
  }
  auto& all = ops.ops;
  auto writes
    = static_cast<size_t>(std::count_if(all.begin(), all.end(), is_write));
  if (writes == 0) {
    out.push_back(std::move(ops));
    return;
  }
  if (writes < all.size()) {
    auto& reads = out.emplace_back(replica_ops{ops.from, {}}).ops;
    reads.reserve(all.size() - writes);
    std::vector<replica_op> rest;
    rest.reserve(writes);
    for (auto& op : all)
      (is_write(op) ? rest : reads).push_back(std::move(op));
    all = std::move(rest);
  }
  writes_ += writes;
  for (const auto& op : all)
    bytes_ += data_bytes(op);
  due_us_ = durability_.oldest_flush_us() + context_.config.gather_us;
  waiting_.push_back(std::move(ops));
}

bool write_gatherer::release(queue& out) {
  if (waiting_.empty())
    return false;
  std::move(waiting_.begin(), waiting_.end(), std::back_inserter(out));
  waiting_.clear();
  writes_ = 0;
  bytes_ = 0;
  return true;
}

bool write_gatherer::is_overdue() const {
  return !waiting_.empty() && context_.node->wall_us() >= due_us_;
}

void write_gatherer::on_flush() {
  last_flush_was_slow_
    = context_.node->wall_us()
      >= durability_.oldest_flush_us() + context_.config.gather_us;
}

std::optional<std::chrono::microseconds> write_gatherer::start_timer() {
  if (waiting_.empty())
    return std::nullopt;
  auto now_us = context_.node->wall_us();
  if (now_us < timer_us_)
    return std::nullopt;
  timer_us_ = std::max(due_us_, now_us + 1);
  return std::chrono::microseconds{timer_us_ - now_us};
}

} // namespace covey
