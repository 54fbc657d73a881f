#include "covey/core/values/procedure_table.hpp"

#include "covey/core/base/any_case.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core {

namespace {

reply unknown_procedure(std::string_view name) {
  return reply::error("ERR unknown command '" + std::string{name} + "'");
}

} // namespace

size_t procedure_table::any_case::operator()(std::string_view name) const {
  size_t result = 0;
  for (auto c : name)
    result = result * 31 + (static_cast<uint8_t>(c) | ('a' - 'A'));
  return result;
}

bool procedure_table::any_case::operator()(std::string_view x,
                                           std::string_view y) const {
  return equals_in_any_case(x, y);
}

void procedure_table::add(procedure x) {
  auto name = x.name;
  COVEY_CHECK(lower(name) == name && by_name_.count(name) == 0);
  by_name_.emplace(name, std::move(x));
}

const procedure* procedure_table::find(std::string_view name) const {
  auto i = by_name_.find(name);
  return i != by_name_.end() ? &i->second : nullptr;
}

reply procedure_table::call_on_value(const command_call& call) const {
  const auto* x = find(call.arguments.front());
  return x != nullptr && x->on_value
           ? x->on_value(call)
           : unknown_procedure(call.arguments.front());
}

reply procedure_table::call_on_entries(entry_writer& key,
                                       const argument_list& call) const {
  const auto* x = find(call.front());
  return x != nullptr && x->on_entries
           ? x->on_entries(key, call)
           : reply::error(cannot_merge_text(call.front(), {}));
}

void procedure_table::call_on_rows(database& db, const argument_list& call,
                                   std::string& result) const {
  const auto* x = find(call.front());
  if (x != nullptr && x->on_rows)
    x->on_rows(db, call, result);
  else
    append_encoded(unknown_procedure(call.front()), result);
}

std::string cannot_merge_text(std::string_view name, std::string_view detail) {
  return "ERR the command '" + lower(name.substr(0, 64)) + "'"
         + std::string{detail}
         + " cannot be merged between replicas, and this keyspace has the "
           "policy 'mergeable': use a keyspace with the policy 'linearizable'";
}

} // namespace covey::core
