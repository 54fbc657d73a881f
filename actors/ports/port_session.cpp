#include "covey/actors/ports/port_session.hpp"

#include <utility>

namespace covey {

port_session::port_session(services worker,
                           std::shared_ptr<connection_flags> flags)
  : memory_(worker.memory), slicer_(worker.slicer),
    on_output_(std::move(worker.on_output)), flags_(std::move(flags)),
    charge_(memory_.charge()), replies_(std::move(worker.backlog)) {}

void port_session::feed(std::string_view bytes) {
  if (flags_->closing)
    return;
  activity_.bytes_in += bytes.size();
  input_.borrow(bytes);
  on_transfer(bytes.size(), 0);
  is_feeding_ = true;
  pump();
  is_feeding_ = false;
  input_.keep_borrowed();
}

void port_session::sent(size_t n) {
  activity_.bytes_out += n;
  on_transfer(0, n);
  replies_.output.consume(n);
  // Commands may have waited for that.
  pump();
}

void port_session::end_input() {
  flags_->has_ended_input = true;
  on_output_();
}

void port_session::client_left() {
  flags_->has_left = flags_->has_ended_input = true;
  pump();
}

void port_session::kill(std::string_view why) {
  kill_reason_ = why;
  flags_->closing = true;
  input_.consume(input_.size());
  client_left();
  // No other client should be disconnected for memory that is about to be
  // released.
  if (!replies_.has_large_commands())
    charge_ = {};
  on_output_();
}

void port_session::drain() {
  flags_->closing = true;
  on_output_();
}

bool port_session::ends() const {
  return (flags_->closing || (flags_->has_ended_input && is_idle()))
         && replies_.empty() && replies_.output.size() == 0;
}

bool port_session::is_full() const {
  return (pumping_ || state_of_input() != input_state::awaits_input)
         && input_.size() > memory_.input_limit(replies_.output.size())
         && !must_keep_reading();
}

bool port_session::is_idle() const {
  return replies_.empty() && !pumping_ && output().empty()
         && (flags_->closing || state_of_input() != input_state::holds_command);
}

void port_session::deliver_shared(core::shared_message_ptr message) {
  if (flags_->closing)
    return;
  replies_.output.append(std::move(message));
  on_output_();
}

void port_session::pump() {
  if (flags_->has_left && replies_.has_replies())
    replies_.drop_replies();
  auto has_work
    = input_.size() > 0 || state_of_input() == input_state::holds_command;
  if (!flags_->closing && has_work && !std::exchange(pumping_, true))
    slicer_.run([weak = weak_from_this()] {
      if (auto self = weak.lock())
        self->start_commands();
    });
  update_charge();
}

void port_session::start_commands() {
  auto has_time = true;
  while (has_time && !flags_->closing && start_next(input_, replies_))
    has_time = slicer_.has_time_after(std::exchange(is_short_step, false));
  flush_commands(replies_);
  pumping_ = false;
  if (!has_time)
    pump();
  else if (!is_feeding_)
    update_charge();
  if (!is_feeding_ || flags_->closing || replies_.output.size() > 0)
    on_output_();
}

void port_session::update_charge() {
  charge_.resize(input_.size() + replies_.bytes() + replies_.output.size()
                 - replies_.output.backlog() + protocol_bytes());
  activity_.in_flight.store(static_cast<uint32_t>(replies_.size()),
                            std::memory_order_relaxed);
}

} // namespace covey
