#include "covey/client/archive/aws_profile.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/client/description/description.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <cstdlib>
#include <cstring>
#include <unistd.h>
#include <vector>

namespace covey::client {

namespace {

std::string value_of_setting(std::string_view text) {
  auto value = ini::trimmed(text.substr(0, text.find(" #")));
  auto is_quoted = value.find_first_of("\"'") == 0
                   && value.find(value.front(), 1) == value.size() - 1;
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

/// A shell runs the command of a credential_process, and needs its quotes.
std::string value_of_named_setting(const std::string& name,
                                   std::string_view text) {
  return name == "credential_process" ? ini::trimmed(text)
                                      : value_of_setting(text);
}

/// By header, such as "x" or "profile x". The settings before the first header
/// have an empty one.
using aws_sections = std::map<std::string, aws_settings>;

std::string header_of_section(std::string_view line) {
  constexpr std::string_view word = "profile";
  auto name = ini::trimmed(line.substr(1, line.find(']') - 1));
  if (name.rfind(word, 0) != 0 || name.find_first_of(" \t") != word.size())
    return name;
  return "profile " + value_of_setting(name.substr(word.size()));
}

aws_sections parse_aws_sections(std::string_view text) {
  aws_sections result;
  auto* section = &result[""];
  // The lines below a name without a value are those of one service.
  size_t nested_after = SIZE_MAX;
  while (!text.empty()) {
    auto line = core::take_until(text, "\r\n");
    auto indent = line.find_first_not_of(" \t");
    if (indent == std::string_view::npos || indent > nested_after
        || line[indent] == '#' || line[indent] == ';')
      continue;
    nested_after = SIZE_MAX;
    if (line[indent] == '[') {
      section = &result[header_of_section(line.substr(indent))];
      continue;
    }
    auto name = core::lower(ini::trimmed(core::take_until(line, "=:")));
    if (name.rfind("export ", 0) == 0)
      name = ini::trimmed(name.substr(std::strlen("export ")));
    if (auto value = value_of_named_setting(name, line); value.empty())
      nested_after = indent;
    else
      (*section)[name] = value;
  }
  return result;
}

/// The settings under the first of `headers` that the file has, or else those
/// before all headers. Sections are never mixed, so neither are two keys.
aws_settings read_aws_section(const std::string& path,
                              const std::vector<std::string>& headers) {
  std::string error;
  auto text = ini::read_text_file(path, error);
  if (!text)
    throw tool_error{error};
  auto sections = parse_aws_sections(*text);
  for (const auto& header : headers)
    if (auto i = sections.find(header); i != sections.end())
      return i->second;
  return sections[""];
}

} // namespace

std::string environment_value(const char* name) {
  const auto* value = std::getenv(name);
  return ini::trimmed(value != nullptr ? std::string_view{value}.substr(
                        0, std::strcspn(value, "\r\n"))
                                       : "");
}

std::string aws_profile_name() {
  for (const auto* variable : {"AWS_PROFILE", "AWS_DEFAULT_PROFILE"})
    if (auto result = environment_value(variable); !result.empty())
      return result;
  return "default";
}

aws_settings read_aws_file(const std::string& path,
                           const std::string& profile) {
  return read_aws_section(path, {profile, "profile " + profile});
}

aws_settings read_aws_profile(const std::string& profile) {
  auto read = [](const char* variable, const char* usual,
                 const std::vector<std::string>& headers) {
    auto path = environment_value(variable);
    if (path.empty())
      path = usual;
    if (path.rfind("~/", 0) == 0)
      path.replace(0, 1, environment_value("HOME"));
    // A service may be unable to enter the home of its user.
    return ::access(path.c_str(), F_OK) == 0 ? read_aws_section(path, headers)
                                             : aws_settings{};
  };
  auto result
    = read("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", {profile});
  // In the config file, only the default profile may lack the word "profile".
  std::vector<std::string> headers{"profile " + profile};
  if (profile == "default")
    headers.push_back(profile);
  auto config = read("AWS_CONFIG_FILE", "~/.aws/config", headers);
  // As in AWS's tools, a key in the config file is the last choice.
  if (result.count("aws_access_key_id") + result.count("credential_process")
        + config.count("credential_process")
      != 0)
    for (const auto* name :
         {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"})
      config.erase(name);
  result.merge(config);
  return result;
}

} // namespace covey::client
