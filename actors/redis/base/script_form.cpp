#include "covey/actors/redis/base/script_form.hpp"

#include "covey/core/redis/arguments.hpp"

#include <array>

namespace covey::redis {

namespace {

/// By rights, and then without and with a name.
constexpr std::array<std::string_view, 6> script_procedures{
  "eval_ro",          "evalsha_ro", "eval|no-flush",
  "evalsha|no-flush", "eval",       "evalsha"};

} // namespace

script_form script_form::of(const core::command_spec& spec) {
  return {!spec.writes                           ? rights::reads
          : spec.has(core::command_flag::hidden) ? rights::writes
                                                 : rights::may_flush,
          spec.has(core::command_flag::by_hash)};
}

std::optional<script_form> script_form::parse(std::string_view name) {
  for (size_t i = 0; i < script_procedures.size(); ++i)
    if (script_procedures[i] == name)
      return script_form{static_cast<rights>(i / 2), i % 2 != 0};
  return std::nullopt;
}

std::string_view script_form::procedure_name() const {
  return script_procedures[static_cast<size_t>(may) * 2 + (is_named ? 1 : 0)];
}

const char* key_count_error(const core::command_line& arguments) {
  auto keys = core::to_integer(arguments[2]);
  return !keys       ? core::not_an_integer
         : *keys < 0 ? "ERR Number of keys can't be negative"
         : static_cast<size_t>(*keys) + 3 > arguments.size()
           ? "ERR Number of keys can't be greater than number of args"
           : nullptr;
}

} // namespace covey::redis
