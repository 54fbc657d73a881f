// Lets services reach the session of a connection.

#pragma once

#include "covey/actors/redis/session/connection_state.hpp"

namespace covey::redis {

class session_link final : public client_link {
public:
  /// `session` has this object as a member, and keeps `state` alive.
  session_link(port_session& session, connection_state& state)
    : session_(session), state_(state) {}

  client_state& state() override {
    return state_;
  }
  std::shared_ptr<client_link> retain() override {
    return {session_.shared_from_this(), this};
  }
  void send_ahead(const core::reply& x) override;
  void deliver(core::shared_message_ptr message) override {
    if (state_.held_messages)
      state_.held_messages->push_back(std::move(message));
    else
      session_.deliver_shared(std::move(message));
  }
  size_t backlog() const override {
    return session_.replies().output.backlog();
  }
  bool has_answered(uint64_t end) const override {
    return session_.replies().first() >= end;
  }
  bool is_at_rest() const override;
  client_buffers buffers() const override;
  void set_label(client_label which, std::string_view text) override {
    session_.activity().labels.set(which, text);
  }
  void drain() override {
    session_.drain();
  }
  void kill(std::string_view why) override {
    session_.kill(why);
  }

private:
  port_session& session_;
  connection_state& state_;
};

} // namespace covey::redis
