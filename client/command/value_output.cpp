#include "covey/client/command/value_output.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/core/base/base64.hpp"

#include <cstdio>
#include <unistd.h>

namespace covey::client {

void set_version_or_context(nlohmann::ordered_json& object, const result& r) {
  if (r.version || r.linearizable)
    object["version"] = to_string(r.version);
  else
    object["context"] = core::base64_encode(r.context);
}

void set_elements(nlohmann::ordered_json& object, const typed_value& value) {
  if (value.type == typed_value::kind::set)
    object["members"] = nlohmann::ordered_json::array();
  for (const auto& member : value.members)
    if (is_utf8(member))
      object["members"].push_back(member);
    else
      object["members64"].push_back(core::base64_encode(member));
  // Inserting into an ordered_json takes linear time.
  std::map<std::string, std::string> text;
  std::map<std::string, std::string> binary;
  for (const auto& [name, held] : value.fields)
    if (is_utf8(name) && is_utf8(held))
      text.emplace(name, held);
    else
      binary.emplace(core::base64_encode(name), core::base64_encode(held));
  if (value.type == typed_value::kind::map)
    object["fields"] = text;
  if (!binary.empty())
    object["fields64"] = binary;
}

std::string element_lines(const typed_value& value) {
  std::string lines;
  for (const auto& member : value.members)
    lines += for_terminal(member) + '\n';
  for (const auto& [name, held] : value.fields)
    lines += for_terminal(name) + '\t' + for_terminal(held) + '\n';
  return lines;
}

void print_bytes(const std::string& value) {
  print(value);
  if (::isatty(STDOUT_FILENO) == 1)
    print("\n");
}

int report_no_value(const std::string& command, const std::string& keyspace) {
  std::fprintf(stderr,
               "covey: %s: not found: the key has no value in keyspace '%s'.\n",
               command.c_str(), keyspace.c_str());
  return exits::not_found;
}

} // namespace covey::client
