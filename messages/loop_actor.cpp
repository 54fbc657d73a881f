#include "covey/messages/loop_actor.hpp"

#include "covey/messages/message_clock.hpp"

namespace covey {

namespace {

/// False if CAF must order the messages: some are urgent, skipped or part of a
/// stream.
bool has_only_normal_messages(caf::scheduled_actor& self) {
  auto& [urgent, normal, upstream, downstream]
    = self.mailbox().queue().queues();
  return urgent.empty() && urgent.cache().empty() && normal.cache().empty()
         && upstream.empty() && downstream.queues().empty()
         && self.stream_managers().empty();
}

} // namespace

std::optional<caf::resumable::resume_result>
handle_normal_messages(caf::scheduled_actor& self, caf::execution_unit* loop,
                       size_t max_messages) {
  using outcome = caf::scheduled_actor::activation_result;
  if (!self.activate(loop))
    return caf::resumable::done;
  auto& mailbox = self.mailbox();
  auto& normal = self.get_normal_queue();
  for (size_t handled = 0; handled < max_messages; ++handled) {
    if (normal.empty() && mailbox.try_block())
      return caf::resumable::awaiting_message;
    mailbox.fetch_more();
    if (!has_only_normal_messages(self))
      return std::nullopt;
    auto next = normal.take_front();
    if (next == nullptr)
      continue;
    message_clock clock;
    auto result = self.reactivate(*next);
    if (result == outcome::terminated)
      return caf::resumable::done;
    if (result == outcome::skipped)
      normal.cache().push_back(next.release());
    else if (result == outcome::success)
      self.set_receive_timeout();
  }
  return mailbox.try_block() ? caf::resumable::awaiting_message
                             : caf::resumable::resume_later;
}

} // namespace covey
