#include "covey/core/linearizable/transactions/part_renewer.hpp"

namespace covey::core {

void part_renewer::add(size_t index, const part_address& address) {
  if (parts_.empty())
    schedule();
  if (index == parts_.size())
    parts_.push_back(address);
}

void part_renewer::schedule() {
  channel_.later([weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->renew_if_due();
      self->schedule();
    }
  });
}

void part_renewer::renew_if_due() {
  auto timeouts = channel_.timeouts();
  auto now_ms = channel_.now_ms();
  if (now_ms < renewed_ms_ + timeouts.contact_ms())
    return;
  renewed_ms_ = now_ms;
  // It does not await earlier replies, which a large entry may hold back.
  for (uint32_t i = 0; i < parts_.size(); ++i) {
    transaction_step step{transaction_step::kind::inquire, {{attempt_, i}}};
    step.patience_ms = timeouts.abort_ms();
    channel_.send(keyspace_, parts_[i], std::move(step),
                  now_ms + timeouts.abort_ms(), [](const step_outcome&) {});
  }
}

} // namespace covey::core
