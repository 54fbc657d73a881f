#include "covey/core/redis/merge_commands.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/value_command.hpp"

#include <algorithm>
#include <map>

namespace covey::core {

namespace {

bool is_condition(std::string_view argument) {
  // The longest is IFEQ.
  if (argument.size() > 4)
    return false;
  auto x = lower(argument);
  return x == "nx" || x == "xx" || x == "gt" || x == "lt" || x == "get"
         || x == "ifeq";
}

merge_action action_of(const command_spec& spec,
                       const command_line& arguments) {
  auto has_options = (spec.has(command_flag::plain_set)
                      || spec.merging == merge_action::set_expiry
                      || spec.merging == merge_action::get_and_expire)
                     && arguments.size() > 3;
  return has_options
             && std::any_of(arguments.begin() + 3, arguments.end(),
                            is_condition)
           ? merge_action::refuse
           : spec.merging;
}

} // namespace

bool can_merge(const command_spec& spec, const argument_list& arguments) {
  return action_of(spec, arguments) != merge_action::refuse;
}

edit_effect effect_of_command(const command_spec& spec) {
  switch (spec.merging) {
    // A read in a transaction, or a command that will fail.
    case merge_action::refuse:
    case merge_action::delete_key:
    case merge_action::remove_members:
    case merge_action::remove_fields:
      return edit_effect::reads_or_removes;
    case merge_action::set_expiry:
    case merge_action::get_and_expire:
      return edit_effect::sets_expiry;
    default:
      return edit_effect::adds;
  }
}

std::string cannot_merge_text(const command_spec& spec) {
  return cannot_merge_text(
    spec.name, spec.merging == merge_action::refuse ? "" : " with a condition");
}

reply merge_commands::run(const line& arguments) {
  if (!spec_.accepts_count(arguments.size()))
    return wrong_arity(spec_.name);
  if (!spec_.writes)
    return read(arguments);
  auto existed = editor_.exists();
  auto result = write(arguments);
  if (!existed && editor_.exists() && !editor_.entries().expiry)
    editor_.set_expiry(settings_.default_expiry_ms);
  return result;
}

reply merge_commands::write(const line& arguments) {
  switch (action_of(spec_, arguments)) {
    case merge_action::set_string:
      return set(arguments);
    case merge_action::delete_key: {
      auto existed = editor_.exists();
      editor_.remove_all();
      return reply::integer(existed && !editor_.exists() ? 1 : 0);
    }
    case merge_action::set_expiry:
      return change_expiry(arguments);
    case merge_action::get_and_expire:
      return read(arguments);
    case merge_action::increment_string:
      return increment_string(arguments);
    case merge_action::increment_field: {
      auto amount = to_integer(arguments[3]);
      return amount
               ? increment(entry_kind::field_counter, arguments[2], *amount)
               : reply::error(not_an_integer);
    }
    case merge_action::add_members:
      return put_elements(entry_kind::member, arguments);
    case merge_action::set_fields:
    case merge_action::set_fields_ok:
      return put_elements(entry_kind::field, arguments);
    case merge_action::remove_members:
      return remove_elements(value_kind::set, arguments);
    case merge_action::remove_fields:
      return remove_elements(value_kind::hash, arguments);
    case merge_action::refuse:
    case merge_action::in_port:
      break;
  }
  return reply::error(cannot_merge_text(spec_));
}

reply merge_commands::evaluate(const line& arguments,
                               value_state& state) const {
  command_context context{settings_.date_ms, SIZE_MAX,
                          settings_.random + key_.read_cost(),
                          settings_.clock_doubt_ms};
  return execute_command(spec_, {arguments, state, context});
}

reply merge_commands::read(const line& arguments) {
  if (auto error = key_.count_read(); error.is_error())
    return error;
  auto state = editor_.entries().render();
  auto result = evaluate(arguments, state);
  // GETEX.
  if (state.changed)
    editor_.set_expiry(state.expires_at_ms);
  return result;
}

reply merge_commands::set(const line& arguments) {
  value_state state;
  state.expires_at_ms = editor_.entries().expires_at_ms();
  auto result = evaluate(arguments, state);
  if (result.is_error() || !state.value)
    return result;
  auto uses_default = state.expires_at_ms == 0 && !state.keeps_expiry;
  return key_.assign(*state.value, uses_default ? settings_.default_expiry_ms
                                                : state.expires_at_ms);
}

reply merge_commands::change_expiry(const line& arguments) {
  value_state state;
  if (editor_.exists())
    state.value.emplace();
  state.expires_at_ms = editor_.entries().expires_at_ms();
  auto result = evaluate(arguments, state);
  if (state.changed && state.value)
    editor_.set_expiry(state.expires_at_ms);
  else if (state.changed)
    editor_.clear();
  return result;
}

reply merge_commands::increment_string(const line& arguments) {
  // Applied to a missing key, the command returns its signed amount.
  value_state missing;
  auto amount = evaluate(arguments, missing);
  return amount.is_error() ? amount
                           : increment(entry_kind::counter, {}, amount.number);
}

reply merge_commands::increment(entry_kind kind, std::string_view name,
                                int64_t amount) {
  if (conflicts_with(type_of(kind)))
    return reply::error(wrong_kind);
  const auto& entries = editor_.find(name);
  auto before = element_number(entries);
  if (!before)
    return reply::error(kind == entry_kind::counter
                          ? not_an_integer
                          : "ERR hash value is not an integer");
  auto after = add_totals(*before, amount);
  if (after < INT64_MIN || after > INT64_MAX)
    return reply::error("ERR increment or decrement would overflow");
  if (entries.empty())
    if (auto error
        = key_.check_limits(editor_.entries().elements.size() + 1,
                            editor_.bytes() + name.size(), name.size());
        error.is_error())
      return error;
  editor_.increment(kind, name, amount);
  return reply::integer(static_cast<int64_t>(after));
}

reply merge_commands::put_elements(entry_kind kind, const line& arguments) {
  size_t step = kind == entry_kind::field ? 2 : 1;
  if (arguments.size() % step != 0)
    return wrong_arity(arguments.front());
  if (conflicts_with(type_of(kind)))
    return reply::error(wrong_kind);
  auto before = editor_.entries().elements.size();
  auto elements = before;
  std::map<std::string_view, std::string_view> values;
  for (size_t i = 2; i < arguments.size(); i += step) {
    auto value = step == 2 ? arguments[i + 1] : std::string_view{};
    if (values.insert_or_assign(arguments[i], value).second
        && editor_.find(arguments[i]).empty()
        && ++elements > settings_.limits.elements)
      break;
  }
  auto bytes = editor_.bytes();
  size_t largest = 0;
  for (const auto& [name, value] : values) {
    for (const auto& s : editor_.find(name))
      bytes -= s.value.size();
    bytes += name.size() + value.size();
    largest = std::max({largest, name.size(), value.size()});
  }
  if (auto error = key_.check_limits(elements, bytes, largest);
      error.is_error())
    return error;
  for (const auto& [name, value] : values)
    editor_.put(kind, {name, value});
  return spec_.merging == merge_action::set_fields_ok
           ? reply::ok()
           : reply::integer(static_cast<int64_t>(elements - before));
}

reply merge_commands::remove_elements(value_kind type, const line& arguments) {
  if (conflicts_with(type))
    return reply::error(wrong_kind);
  int64_t removed = 0;
  for (size_t i = 2; i < arguments.size(); ++i)
    removed += editor_.remove(arguments[i]) ? 1 : 0;
  return reply::integer(removed);
}

bool merge_commands::conflicts_with(value_kind type) const {
  return editor_.exists() && editor_.entries().type != type;
}

} // namespace covey::core
