#include "covey/client/archive/temporary_credentials.hpp"

#include "covey/client/archive/aws_profile.hpp"
#include "covey/client/backup/backup_time.hpp"
#include "covey/client/common/http_connection.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/url.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <array>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <pugixml.hpp>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace covey::client {

namespace {

constexpr size_t max_credential_bytes = 64 << 10;
constexpr auto credential_process_timeout = std::chrono::seconds{60};
constexpr std::chrono::seconds sts_timeout{20};

/// `source` names where the key is from.
s3_credentials checked_key(s3_credentials key, const std::string& expiration,
                           const std::string& source) {
  if (!expiration.empty())
    key.expires_at_ms = parse_time(expiration, 0).value_or(0);
  if (key.id.empty() || key.secret.empty() || key.expires_at_ms == 0
      || key.token.find_first_of("\r\n") != std::string::npos)
    throw tool_error{source
                     + " has not returned a valid AccessKeyId, "
                       "SecretAccessKey and Expiration"};
  return key;
}

/// Nothing unless the command succeeds in time.
std::optional<std::string> output_of_command(std::string command) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return std::nullopt;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  std::array<char*, 4> words{shell.data(), flag.data(), command.data()};
  pid_t child = 0;
  auto has_started
    = ::posix_spawn(&child, words[0], &actions, nullptr, words.data(), environ)
      == 0;
  posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  std::string output;
  auto has_ended = false;
  int status = 0;
  for (retry_schedule limit{credential_process_timeout};
       has_started && output.size() <= max_credential_bytes
       && limit.time_left().count() > 0;) {
    std::array<char, 4096> buffer{};
    pollfd readable{ends[0], POLLIN, 0};
    auto bytes = ::poll(&readable, 1, has_ended ? 0 : 100) > 0
                   ? ::read(ends[0], buffer.data(), buffer.size())
                   : 0;
    if (bytes > 0)
      output.append(buffer.data(), static_cast<size_t>(bytes));
    else if (has_ended)
      break;
    else if (has_ended = ::waitpid(child, &status, WNOHANG) == child;
             !has_ended)
      std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
  ::close(ends[0]);
  if (has_started && !has_ended && ::kill(child, SIGKILL) == 0)
    ::waitpid(child, &status, 0);
  return has_ended && status == 0 ? std::optional{output} : std::nullopt;
}

/// Retries transient failures for a few seconds.
http_response post_to_sts(const std::string& url, const std::string& form) {
  http_request request{"POST", url, {}, form};
  request.tls.ca_file = environment_value("AWS_CA_BUNDLE");
  request.max_response_bytes = max_credential_bytes;
  request.timeout = sts_timeout;
  http_connection link;
  auto is_transient = [](const http_response& x) {
    return x.status == 0 || x.status == 429 || x.status >= 500;
  };
  auto result = link.send(request);
  for (retry_schedule retries{std::chrono::seconds{5}};
       is_transient(result) && retries.pause();)
    result = link.send(request);
  return result;
}

} // namespace

s3_credentials run_credential_process(const std::string& command) {
  // The command's line and its output may have secrets, so errors have neither.
  const std::string source = "the profile's credential_process";
  auto output = output_of_command(command);
  if (!output)
    throw tool_error{source
                     + " has failed or takes too long; run it to see why"};
  auto json = nlohmann::json::parse(*output, nullptr, false);
  auto text_of = [&json](const char* name) {
    auto field = json.find(name);
    return field != json.end() && field->is_string() ? field->get<std::string>()
                                                     : std::string{};
  };
  return checked_key({text_of("AccessKeyId"), text_of("SecretAccessKey"),
                      text_of("SessionToken")},
                     text_of("Expiration"), source);
}

s3_credentials assume_role(const web_identity& x, const std::string& region) {
  std::string error;
  // Kubernetes replaces the token from time to time.
  auto token = ini::read_text_file(x.token_file, error);
  if (!token)
    throw tool_error{error};
  absl::StripAsciiWhitespace(&*token);
  auto url = environment_value("AWS_ENDPOINT_URL_STS");
  if (url.empty())
    url = environment_value("AWS_ENDPOINT_URL");
  if (url.empty())
    url = "https://sts." + region + ".amazonaws.com"
          + (absl::StartsWith(region, "cn-") ? ".cn" : "");
  auto form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn="
              + url_escaped(x.role) + "&RoleSessionName="
              + url_escaped(x.session.empty() ? "covey" : x.session)
              + "&WebIdentityToken=" + url_escaped(*token);
  auto response = post_to_sts(url, form);
  pugi::xml_document xml;
  xml.load_buffer(response.body.data(), response.body.size());
  if (auto refusal = xml.child("ErrorResponse").child("Error");
      response.status != 200)
    throw tool_error{
      "cannot assume role " + x.role + " at " + url + ": "
      + (response.status == 0
           ? response.cause
           : "HTTP " + std::to_string(response.status) + ' '
               + refusal.child_value("Code") + ' '
               + std::string{refusal.child_value("Message")}.substr(0, 300))
      + (response.failure == http_failure::untrusted
           ? aws_ca_advice
           : "; check the token and the role's trust policy")};
  auto key = xml.first_element_by_path(
    "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/"
    "Credentials");
  return checked_key({key.child_value("AccessKeyId"),
                      key.child_value("SecretAccessKey"),
                      key.child_value("SessionToken")},
                     key.child_value("Expiration"), "STS at " + url);
}

} // namespace covey::client
