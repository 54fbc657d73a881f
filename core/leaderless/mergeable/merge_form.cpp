#include "covey/core/leaderless/mergeable/merge_form.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core {

namespace {

edit_effect effect_of_call(const procedure_table& procedures,
                           std::string_view encoded) {
  byte_reader arguments{encoded};
  arguments.varint();
  const auto* found = procedures.find(arguments.bytes());
  // An unknown call will fail.
  return found != nullptr ? found->effect : edit_effect::reads_or_removes;
}

} // namespace

std::string
encode_batch(const std::vector<std::vector<std::string>>& commands) {
  std::string result;
  byte_writer out{result};
  out.varint(commands.size());
  for (const auto& arguments : commands)
    out.bytes(encode(arguments));
  return result;
}

edit_effect effect_of(const procedure_table& procedures, merge_form form,
                      std::string_view payload) {
  if (form == merge_form::command)
    return effect_of_call(procedures, payload);
  if (form != merge_form::batch)
    return form == merge_form::remove ? edit_effect::reads_or_removes
                                      : edit_effect::adds;
  auto result = edit_effect::reads_or_removes;
  byte_reader in{payload};
  for (auto n = in.varint(); n > 0 && in.ok() && result != edit_effect::adds;
       --n)
    result = std::max(result, effect_of_call(procedures, in.bytes()));
  return result;
}

} // namespace covey::core
