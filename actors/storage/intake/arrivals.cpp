#include "covey/actors/storage/intake/arrivals.hpp"

namespace covey {

[[gnu::flatten]] void arrivals::add(replica_ops&& ops) {
  size_t key_bytes = 0;
  for (const auto& op : ops.ops)
    key_bytes += storage_key_size(op);
  auto& added
    = messages_.emplace_back(message{std::move(ops), spare_batch<char>()});
  added.keys.resize(key_bytes);
  size_ += added.ops.ops.size();
  auto* buffer = added.keys.data();
  for (auto& op : added.ops.ops) {
    auto at = locate(*context_.view, added.ops.from, op, buffer);
    buffer += at.key.bytes.size();
    if (is_write(op)) {
      // A round blocks other rounds on its key.
      is_urgent_ = is_urgent_ || op.is<round_step>();
      write_keys_.add(at.key.hash);
      write_bytes_ += op.payload().size();
      add_to_batch(writes_, at);
      continue;
    }
    // A read sees the writes that have arrived before it.
    if (has_writes()
        && (op.is<replica_scan>() || write_keys_.may_contain(at.key.hash)))
      is_urgent_ = true;
    add_to_batch(reads_, at);
  }
}

located_op arrivals::keep(shard_request&& request) {
  ++size_;
  auto& kept = kept_.emplace_back(kept_request{std::move(request), {}});
  return locate(*context_.view, kept.request, kept.key);
}

std::vector<located_op> arrivals::take_writes() {
  if (has_writes())
    write_keys_.clear();
  write_bytes_ = 0;
  is_urgent_ = false;
  return std::exchange(writes_, {});
}

void arrivals::release() {
  if (has_writes() || has_reads())
    return;
  for (auto& x : messages_) {
    recycle(x.ops.ops);
    recycle(x.keys);
  }
  messages_.clear();
  kept_.clear();
  size_ = 0;
}

} // namespace covey
