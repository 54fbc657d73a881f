#include "covey/actors/gateway/overlong_keys.hpp"

#include "covey/core/leaderless/caspaxos/update_command.hpp"

namespace covey {

namespace {

/// Nothing if the call would store a value.
std::optional<core::reply>
call_without_value(const core::argument_list& call,
                   const core::procedure_table& procedures,
                   const core::command_context& context) {
  core::value_state state;
  auto result = procedures.call_on_value({call, state, context});
  if (state.value)
    return std::nullopt;
  return result;
}

/// The encoded reply, or nothing if the whole request must be refused.
std::optional<std::string>
mutate_without_value(const client_mutate& x, const request_failure& refusal,
                     const core::procedure_table& procedures,
                     const core::command_context& context) {
  if (!x.transaction) {
    auto call = core::decode_arguments(x.command.view());
    auto result = call && !call->empty() && !x.is_batch
                    ? call_without_value(*call, procedures, context)
                    : std::nullopt;
    return result ? std::optional{encode(*result)} : std::nullopt;
  }
  std::string replies;
  for (const auto& step : x.transaction->steps) {
    if (auto result = call_without_value(step, procedures, context))
      core::append_encoded(*result, replies);
    else if (x.transaction->is_pipeline)
      core::append_failure(refusal, replies);
    else
      return std::nullopt;
  }
  return core::encode_array(x.transaction->steps.size(), replies);
}

} // namespace

std::optional<client_answer>
answer_for_absent_key(const client_op& op, const request_failure& refusal,
                      const core::procedure_table& procedures,
                      const core::command_context& context) {
  if (const auto* put = op.find<client_put>();
      op.is<client_get>() || (put != nullptr && put->tombstone))
    return client_answer{};
  const auto* mutation = op.find<client_mutate>();
  auto reply = mutation != nullptr
                 ? mutate_without_value(*mutation, refusal, procedures, context)
                 : std::nullopt;
  if (!reply)
    return std::nullopt;
  client_answer result;
  result.reply = std::move(*reply);
  return result;
}

} // namespace covey
