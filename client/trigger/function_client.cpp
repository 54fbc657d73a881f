#include "covey/client/trigger/function_client.hpp"

#include "covey/client/common/tool_error.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace covey::client {

namespace {

/// Lambda's limit for a response is 6 MB.
constexpr size_t max_function_reply_bytes = 8 << 20;

bool is_header_name_character(unsigned char c) {
  return c > ' ' && c < 0x7f
         && std::strchr(R"("(),/;<=>?@[\]{})", c) == nullptr;
}

/// curl would drop a header that has no value.
bool is_header_line(std::string_view line) {
  auto name = line.substr(0, line.find(':'));
  return !name.empty() && name.size() + 1 < line.size()
         && std::all_of(name.begin(), name.end(), is_header_name_character)
         && std::none_of(line.begin(), line.end(), [](unsigned char c) {
              return c < ' ' && c != '\t';
            });
}

std::vector<std::string> read_headers_file(const std::string& path) {
  std::vector<std::string> result;
  std::string error;
  auto text = ini::read_text_file(path, error);
  if (!text)
    throw tool_error{error + "; check --headers-file", tool_error::kind::usage};
  size_t number = 0;
  for (auto untrimmed : absl::StrSplit(*text, '\n')) {
    ++number;
    std::string line{absl::StripAsciiWhitespace(untrimmed)};
    // A comment would hide the lines after it.
    if (line.find('\r') != std::string::npos)
      throw tool_error{"line " + std::to_string(number)
                         + " of --headers-file ends with CR alone; save the "
                           "file with LF or CRLF",
                       tool_error::kind::usage};
    if (line.empty() || line.front() == '#')
      continue;
    // The line may hold a secret.
    if (!is_header_line(line))
      throw tool_error{"line " + std::to_string(number)
                         + " of --headers-file must be 'Name: value' in UTF-8",
                       tool_error::kind::usage};
    result.push_back(std::move(line));
  }
  if (result.empty())
    throw tool_error{"--headers-file " + path
                       + " has no header; add a line 'Name: value', or omit "
                         "the option",
                     tool_error::kind::usage};
  return result;
}

} // namespace

std::vector<std::string> read_function_headers(const trigger_arguments& given) {
  if (!given.url_ca_file.empty() && !std::ifstream{given.url_ca_file})
    throw tool_error{"cannot read --post-ca " + given.url_ca_file,
                     tool_error::kind::usage};
  if (given.headers_file.empty())
    return {};
  return read_headers_file(given.headers_file);
}

function_client::function_client(const trigger_arguments& given,
                                 const std::vector<std::string>& headers,
                                 uint64_t term)
  : headers_file_(given.headers_file),
    term_(term), request_{"POST", given.url} {
  request_.tls.ca_file = given.url_ca_file;
  request_.uses_proxy = false;
  request_.max_response_bytes = max_function_reply_bytes;
  request_.timeout = std::chrono::seconds{given.post_timeout_s};
  set_headers(headers);
}

void function_client::set_headers(const std::vector<std::string>& lines) {
  request_.headers = lines;
  auto add_default
    = [this, &lines](const std::string& name, const char* value) {
        auto has_name = [&name](const std::string& line) {
          return absl::StartsWithIgnoreCase(line, name + ':');
        };
        if (std::none_of(lines.begin(), lines.end(), has_name))
          request_.headers.push_back(name + ": " + value);
      };
  add_default("Content-Type", "application/json");
  add_default("User-Agent", "covey-trigger");
  // Some servers never answer "Expect: 100-continue".
  request_.headers.emplace_back("Expect:");
  request_.headers.push_back("X-Covey-Trigger-Term: " + std::to_string(term_));
}

void function_client::renew_headers() {
  // A pipe can be read only once.
  if (std::error_code missing;
      !std::filesystem::is_regular_file(headers_file_, missing))
    return;
  try {
    set_headers(read_headers_file(headers_file_));
  } catch (const tool_error&) {
    // The file may be half written.
    return;
  }
}

core::dynamodb::function_response
function_client::post(const std::string& event,
                      const std::function<bool()>& is_stopped) {
  renew_headers();
  auto request = request_;
  request.body = event;
  request.is_stopped = is_stopped;
  auto x = link_.send(request);
  if (x.failure == http_failure::stopped)
    return {0, false, false, "the trigger has cancelled the request"};
  if (x.failure != http_failure::none)
    return {0, x.was_sent, false, x.cause};
  return {x.status, x.was_sent, x.headers.count("x-amz-function-error") != 0,
          std::move(x.body)};
}

} // namespace covey::client
