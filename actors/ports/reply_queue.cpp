#include "covey/actors/ports/reply_queue.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr size_t max_open_commands = 256;
constexpr size_t max_slot_bytes = 16 << 20;

} // namespace

uint64_t reply_queue::open(size_t argument_bytes) {
  slots_.emplace_back().argument_bytes = argument_bytes;
  bytes_ += argument_bytes;
  return first_ + slots_.size() - 1;
}

void reply_queue::close(slot& done, size_t reply_bytes) {
  COVEY_CHECK(!done.is_complete);
  done.is_complete = true;
  bytes_ = bytes_ - done.argument_bytes + done.reply.size();
  usual_reply_bytes_ = std::max(reply_bytes, usual_reply_bytes_ / 4 * 3);
  for (; !slots_.empty() && slots_.front().is_complete; ++first_) {
    auto next = slots_.pop_front();
    if (!next.reply.empty())
      output.append(next.reply);
    bytes_ -= next.reply.size();
  }
}

bool reply_queue::has_room(uint64_t limit) const {
  if (output.size() >= limit || bytes_ >= max_slot_bytes)
    return false;
  auto count
    = (limit - output.size()) / std::max<size_t>(usual_reply_bytes_, 1);
  return slots_.size() < std::clamp<size_t>(count, 1, max_open_commands);
}

} // namespace covey
