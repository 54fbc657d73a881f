#include "covey/actors/redis/session/session_link.hpp"

#include "covey/core/redis/resp_writer.hpp"

namespace covey::redis {

void session_link::send_ahead(const core::reply& x) {
  session_.unsent().append_with([&](std::string& out) {
    write_reply(x, state_.client.protocol, out);
  });
}

bool session_link::is_at_rest() const {
  return session_.is_idle() && session_.input_bytes() == 0
         && state_.parsed_bytes == 0 && !state_.multi.is_open()
         && state_.watched.size() == 0;
}

client_buffers session_link::buffers() const {
  const auto& multi = state_.multi;
  return {session_.input_bytes(), session_.replies().output.size(),
          multi.bytes(), session_.memory_bytes() + backlog(),
          multi.is_open() ? std::optional{multi.size()} : std::nullopt};
}

} // namespace covey::redis
