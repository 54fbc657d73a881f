#include "covey/core/leaderless/caspaxos/mutation.hpp"

#include <utility>

namespace covey::core {

std::optional<update_command> decode_mutation(std::string_view payload) {
  auto arguments = decode_arguments(payload);
  if (!arguments)
    return std::nullopt;
  auto body = std::make_shared<key_transaction>();
  body->steps.push_back(std::move(*arguments));
  update_command result;
  result.body = std::move(body);
  return result;
}

update_command repeat_write(const sibling& written) {
  auto body = std::make_shared<key_transaction>();
  if (!written.tombstone)
    body->written.set(std::string{written.value}, written.expires_at_ms);
  update_command result;
  result.body = std::move(body);
  result.kind = update_kind::plain_write;
  result.latest_only = true;
  result.write_stamp = written.stamp;
  return result;
}

} // namespace covey::core
