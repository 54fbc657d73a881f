#include "covey/actors/node/clients/change_queue.hpp"

namespace covey {

void change_queue::set_reader(std::function<void()> wake) {
  contents_.lock()->wake = std::move(wake);
}

void change_queue::add(uint32_t keyspace, std::vector<std::string> chunks) {
  auto queue = contents_.lock();
  for (auto& x : chunks)
    if (queue->bytes < max_bytes) {
      queue->bytes += x.size() + sizeof(item);
      queue->items.push_back({keyspace, std::move(x)});
    } else if (!queue->items.back().changes.empty()) {
      queue->bytes += sizeof(item);
      queue->items.emplace_back();
    }
  if (!chunks.empty() && is_empty_.exchange(false) && queue->wake)
    queue->wake();
}

std::optional<change_queue::item> change_queue::take() {
  auto queue = contents_.lock();
  if (queue->items.empty())
    return std::nullopt;
  auto result = std::move(queue->items.front());
  queue->items.pop_front();
  queue->bytes -= result.changes.size() + sizeof(item);
  is_empty_ = queue->items.empty();
  return result;
}

} // namespace covey
