#include "covey/core/updates/mutation.hpp"

#include <utility>

namespace covey::core {

namespace {

update_command single_step_command(std::vector<std::string> arguments) {
  auto body = std::make_shared<key_transaction>();
  body->steps.push_back(std::move(arguments));
  update_command result;
  result.body = std::move(body);
  return result;
}

} // namespace

std::optional<update_command> decode_mutation(std::string_view payload) {
  auto arguments = decode_arguments(payload);
  if (!arguments)
    return std::nullopt;
  return single_step_command(std::move(*arguments));
}

update_command repeat_write(const std::string& key, const sibling& written) {
  std::vector<std::string> step{written.tombstone ? "del" : "set", key};
  if (!written.tombstone) {
    step.emplace_back(written.value);
    if (written.expires_at_ms != 0)
      step.insert(step.end(), {"pxat", std::to_string(written.expires_at_ms)});
  }
  auto result = single_step_command(std::move(step));
  result.kind = update_kind::plain_write;
  result.latest_only = true;
  result.write_stamp = written.stamp;
  return result;
}

} // namespace covey::core
