#include "covey/client/archive/aws_profile.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/client/description/description.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <cstdlib>
#include <cstring>
#include <unistd.h>

namespace covey::client {

namespace {

std::string value_of_setting(std::string_view text) {
  auto value = ini::trimmed(text.substr(0, text.find(" #")));
  auto is_quoted = value.find_first_of("\"'") == 0
                   && value.find(value.front(), 1) == value.size() - 1;
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

/// The config file puts the word "profile" before a name.
bool is_header_of_profile(std::string_view line, const std::string& profile) {
  auto name = ini::trimmed(line.substr(1, line.find(']') - 1));
  if (name.rfind("profile ", 0) == 0)
    name = value_of_setting(name.substr(std::strlen("profile ")));
  return name == profile;
}

aws_settings parse_aws_settings(std::string_view text,
                                const std::string& profile) {
  aws_settings result;
  // The lines below a name without a value are those of one service.
  size_t nested_after = SIZE_MAX;
  for (auto is_wanted = true; !text.empty();) {
    auto line = core::take_until(text, "\r\n");
    auto indent = line.find_first_not_of(" \t");
    if (indent == std::string_view::npos || indent > nested_after
        || line[indent] == '#' || line[indent] == ';')
      continue;
    nested_after = SIZE_MAX;
    if (line[indent] == '[') {
      is_wanted = is_header_of_profile(line.substr(indent), profile);
      continue;
    }
    auto name = ini::trimmed(core::take_until(line, "=:"));
    if (name.rfind("export ", 0) == 0)
      name = ini::trimmed(name.substr(std::strlen("export ")));
    if (auto value = value_of_setting(line); value.empty())
      nested_after = indent;
    else if (is_wanted)
      result[core::lower(name)] = value;
  }
  return result;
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
  std::string error;
  auto text = ini::read_text_file(path, error);
  if (!text)
    throw tool_error{error};
  return parse_aws_settings(*text, profile);
}

aws_settings read_aws_profile(const std::string& profile) {
  auto read = [&profile](const char* variable, const char* usual) {
    auto path = environment_value(variable);
    if (path.empty())
      path = usual;
    if (path.rfind("~/", 0) == 0)
      path.replace(0, 1, environment_value("HOME"));
    // A service may be unable to enter the home of its user.
    return ::access(path.c_str(), F_OK) == 0 ? read_aws_file(path, profile)
                                             : aws_settings{};
  };
  auto result = read("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
  auto config = read("AWS_CONFIG_FILE", "~/.aws/config");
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
