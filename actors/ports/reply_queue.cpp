#include "covey/actors/ports/reply_queue.hpp"

#include <algorithm>

namespace covey {

namespace {

constexpr size_t max_open_commands = 256;
constexpr size_t max_slot_bytes = 16 << 20;

} // namespace

uint64_t reply_queue::open(size_t argument_bytes) {
  slots_.emplace_back().bytes = argument_bytes;
  bytes_ += argument_bytes;
  return first_ + slots_.size() - 1;
}

void reply_queue::keep(slot& done, std::unique_ptr<std::string> reply) {
  COVEY_CHECK(!done.reply);
  note_size(reply->size());
  bytes_ += reply->size() - std::exchange(done.bytes, reply->size());
  kept_bytes_ += reply->size();
  done.reply = std::move(reply);
}

void reply_queue::advance() {
  do {
    auto next = slots_.pop_front();
    if (next.reply && !next.reply->empty()) {
      output.append(*next.reply);
      kept_bytes_ -= next.bytes;
    }
    bytes_ -= next.bytes;
    ++first_;
  } while (!slots_.empty() && slots_.front().reply);
}

void reply_queue::drop_replies() {
  output.clear();
  for (size_t i = 0; i < slots_.size(); ++i)
    if (auto& x = slots_[i]; x.reply) {
      std::string{}.swap(*x.reply);
      x.bytes = 0;
    }
  bytes_ -= std::exchange(kept_bytes_, 0);
}

bool reply_queue::has_room(uint64_t limit) const {
  if (output.size() >= limit || bytes_ >= max_slot_bytes || bytes_ >= limit)
    return false;
  return slots_.empty()
         || (slots_.size() < max_open_commands
             && (slots_.size() + 1) * std::max<size_t>(usual_reply_bytes_, 1)
                  <= limit - output.size());
}

} // namespace covey
