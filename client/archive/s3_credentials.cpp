#include "covey/client/archive/s3_credentials.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/wall_clock.hpp"

#include <algorithm>
#include <filesystem>

namespace covey::client {

namespace {

constexpr uint64_t max_key_use_ms = 3'600'000;
constexpr uint64_t key_renewal_retry_ms = 10'000;

} // namespace

std::string credential_source::profile() const {
  return profile_.empty() ? aws_profile_name() : profile_;
}

s3_credentials
credential_source::temporary(const std::function<s3_credentials()>& fetch) {
  auto now_ms = wall_clock_ms();
  if (now_ms < renew_at_ms_)
    return temporary_;
  try {
    temporary_ = fetch();
    auto left_ms
      = temporary_.expires_at_ms - std::min(temporary_.expires_at_ms, now_ms);
    renew_at_ms_ = now_ms + std::min(left_ms / 2, max_key_use_ms);
  } catch (const tool_error&) {
    if (temporary_.id.empty() || temporary_.expires_at_ms <= now_ms)
      throw;
    renew_at_ms_
      = std::min(now_ms + key_renewal_retry_ms, temporary_.expires_at_ms);
  }
  return temporary_;
}

s3_credentials credential_source::from_settings(aws_settings settings,
                                                const std::string& advice) {
  web_identity identity{settings["role_arn"],
                        settings["web_identity_token_file"],
                        settings["role_session_name"]};
  if (!identity.role.empty() && !identity.token_file.empty())
    return temporary([&] {
      return assume_role(identity, region_);
    });
  s3_credentials result{settings["aws_access_key_id"],
                        settings["aws_secret_access_key"],
                        settings["aws_session_token"]};
  // The profile's own key is not that of its role.
  if ((!identity.role.empty() && (file_.empty() || result.id.empty()))
      || (!settings["sso_account_id"].empty() && result.id.empty()
          && settings["credential_process"].empty()))
    throw tool_error{
      "profile " + profile()
      + " needs a login that covey cannot do; use another profile that has "
        "'credential_process = aws configure export-credentials --profile "
      + profile() + "'"};
  if (!result.id.empty() && !result.secret.empty())
    return result;
  if (const auto& command = settings["credential_process"]; !command.empty())
    return temporary([&command] {
      return run_credential_process(command);
    });
  throw no_access_key{advice};
}

s3_credentials credential_source::get() {
  if (fixed_)
    return *fixed_;
  std::lock_guard<std::mutex> guard{mutex_};
  if (!file_.empty()) {
    auto settings = piped_ ? *piped_ : read_aws_file(file_, profile());
    if (std::error_code ignored; std::filesystem::is_fifo(file_, ignored))
      piped_ = settings;
    return from_settings(std::move(settings),
                         "'" + file_
                           + "' must be UTF-8 text with aws_access_key_id and "
                             "aws_secret_access_key, under ["
                           + profile() + "] if it has profiles");
  }
  aws_settings settings;
  auto add = [this, &settings](const char* name, const char* variable) {
    return profile_.empty()
           && !(settings[name] = environment_value(variable)).empty();
  };
  if (add("aws_access_key_id", "AWS_ACCESS_KEY_ID")) {
    add("aws_secret_access_key", "AWS_SECRET_ACCESS_KEY");
    add("aws_session_token", "AWS_SESSION_TOKEN");
  } else if (add("web_identity_token_file", "AWS_WEB_IDENTITY_TOKEN_FILE")
             && add("role_arn", "AWS_ROLE_ARN")) {
    add("role_session_name", "AWS_ROLE_SESSION_NAME");
  } else {
    settings = read_aws_profile(profile());
  }
  return from_settings(
    std::move(settings),
    "an access key is needed; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
    "add them to profile "
      + profile()
      + " of ~/.aws/credentials or $AWS_SHARED_CREDENTIALS_FILE, or use "
        "an option such as --s3-credentials-file");
}

bool credential_source::discard() {
  std::lock_guard<std::mutex> guard{mutex_};
  renew_at_ms_ = 0;
  return !temporary_.id.empty();
}

} // namespace covey::client
