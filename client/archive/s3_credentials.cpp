#include "covey/client/archive/s3_credentials.hpp"

#include "covey/client/backup/backup_error.hpp"
#include "covey/client/description/description.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"

#include <cstdlib>
#include <cstring>

namespace covey::client {

namespace {

s3_credentials parse_credentials(std::string_view text,
                                 const std::string& profile) {
  s3_credentials result;
  if (text.rfind("\xef\xbb\xbf", 0) == 0)
    text.remove_prefix(3);
  for (auto is_wanted = true; !text.empty();) {
    auto line = core::take_until(text, "\r\n");
    auto name = ini::trimmed(core::take_until(line, '='));
    if (name.rfind('[', 0) == 0)
      is_wanted = ini::trimmed(name.substr(1, name.find(']') - 1)) == profile;
    name = core::lower(
      name.rfind("export ", 0) == 0 ? ini::trimmed(name.substr(7)) : name);
    auto value = ini::trimmed(line.substr(0, line.find(" #")));
    if (value.size() > 1 && value.find_first_of("\"'") == 0)
      value = value.substr(1, value.size() - 2);
    for (auto [known, field] : {std::pair{"aws_access_key_id", &result.id},
                                {"aws_secret_access_key", &result.secret},
                                {"aws_session_token", &result.token}})
      if (is_wanted && name == known)
        *field = value;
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

s3_credentials read_s3_credentials(std::string file) {
  s3_credentials result{environment_value("AWS_ACCESS_KEY_ID"),
                        environment_value("AWS_SECRET_ACCESS_KEY"),
                        environment_value("AWS_SESSION_TOKEN")};
  std::string error = "S3 needs an access key; set AWS_ACCESS_KEY_ID and "
                      "AWS_SECRET_ACCESS_KEY, or use --s3-credentials-file";
  if (file.empty() && result.id.empty())
    file = environment_value("AWS_SHARED_CREDENTIALS_FILE");
  if (!file.empty()) {
    auto profile = environment_value("AWS_PROFILE");
    profile = profile.empty() ? "default" : profile;
    error = "'" + file
            + "' must be UTF-8 text with aws_access_key_id and "
              "aws_secret_access_key, under ["
            + profile + "] if it has profiles";
    result
      = parse_credentials(read_secret_file(file, error).value_or(""), profile);
  }
  if (result.id.empty() || result.secret.empty())
    throw backup_error{error};
  return result;
}

} // namespace covey::client
