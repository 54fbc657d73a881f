#include "covey/client/trigger/function_client.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include <cstring>
#include <curl/curl.h>
#include <filesystem>
#include <fstream>

namespace covey::client {

namespace {

/// Lambda's limit for a response is 6 MB.
constexpr size_t max_function_reply_bytes = 8 << 20;
constexpr long function_connect_timeout_s = 10;

size_t append_function_reply(char* bytes, size_t, size_t count, void* body) {
  auto& text = static_cast<std::string*>(body)->append(bytes, count);
  return text.size() <= max_function_reply_bytes ? count : 0;
}

int abort_stopped_post(void* is_stopped, curl_off_t, curl_off_t, curl_off_t,
                       curl_off_t) {
  return (*static_cast<const std::function<bool()>*>(is_stopped))() ? 1 : 0;
}

void free_header_list(void* list) {
  curl_slist_free_all(static_cast<curl_slist*>(list));
}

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

std::string_view trimmed_header_line(std::string_view line) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  constexpr std::string_view space = " \t\r";
  if (line.substr(0, byte_order_mark.size()) == byte_order_mark)
    line.remove_prefix(byte_order_mark.size());
  line = line.substr(0, line.find_last_not_of(space) + 1);
  return line.substr(std::min(line.size(), line.find_first_not_of(space)));
}

std::vector<std::string> read_headers_file(const std::string& path) {
  std::vector<std::string> result;
  std::ifstream in{path};
  size_t number = 0;
  for (std::string text; std::getline(in, text);) {
    ++number;
    auto line = trimmed_header_line(text);
    if (line.empty() || line.front() == '#')
      continue;
    // The line may hold a secret.
    if (!is_header_line(line))
      throw tool_error{"line " + std::to_string(number)
                         + " of --headers-file must be 'Name: value' in UTF-8",
                       tool_error::kind::usage};
    result.emplace_back(line);
  }
  if (!in.eof())
    throw tool_error{"cannot read --headers-file " + path,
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
  : headers_file_(given.headers_file), term_(term),
    headers_(nullptr, free_header_list),
    curl_(curl_easy_init(), curl_easy_cleanup) {
  if (!curl_)
    throw std::runtime_error{"libcurl cannot be initialized"};
  set_headers(headers);
  auto set = [curl = curl_.get()](CURLoption option, auto value) {
    curl_easy_setopt(curl, option, value);
  };
  set(CURLOPT_URL, given.url.c_str());
  set(CURLOPT_USERAGENT, "covey-trigger");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, function_connect_timeout_s);
  set(CURLOPT_TIMEOUT, long{given.post_timeout_s});
  set(CURLOPT_WRITEFUNCTION, append_function_reply);
  set(CURLOPT_XFERINFOFUNCTION, abort_stopped_post);
  set(CURLOPT_NOPROGRESS, 0L);
  if (!given.url_ca_file.empty()) {
    set(CURLOPT_CAINFO, given.url_ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
}

void function_client::set_headers(const std::vector<std::string>& lines) {
  constexpr std::string_view type = "Content-Type:";
  // Some servers never answer "Expect: 100-continue".
  auto* list = curl_slist_append(nullptr, "Expect:");
  auto has_type = false;
  for (const auto& line : lines) {
    has_type
      = has_type || curl_strnequal(line.c_str(), type.data(), type.size()) != 0;
    list = curl_slist_append(list, line.c_str());
  }
  if (!has_type)
    list = curl_slist_append(list, "Content-Type: application/json");
  list = curl_slist_append(
    list, ("X-Covey-Trigger-Term: " + std::to_string(term_)).c_str());
  curl_easy_setopt(curl_.get(), CURLOPT_HTTPHEADER, list);
  headers_.reset(list);
}

void function_client::renew_headers() {
  // A pipe can be read only once.
  if (std::error_code missing;
      !std::filesystem::is_regular_file(headers_file_, missing))
    return;
  try {
    if (auto lines = read_headers_file(headers_file_); !lines.empty())
      set_headers(lines);
  } catch (const tool_error&) {
    // The file may be half written.
    return;
  }
}

core::dynamodb::function_response
function_client::post(const std::string& event,
                      const std::function<bool()>& is_stopped) {
  renew_headers();
  auto* curl = curl_.get();
  core::dynamodb::function_response result;
  std::array<char, CURL_ERROR_SIZE> details{};
  curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                   static_cast<curl_off_t>(event.size()));
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, event.data());
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &result.body);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &is_stopped);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, details.data());
  auto code = curl_easy_perform(curl);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
  if (code == CURLE_OK) {
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
    curl_header* header = nullptr;
    result.has_error_header = curl_easy_header(curl, "X-Amz-Function-Error", 0,
                                               CURLH_HEADER, -1, &header)
                              == CURLHE_OK;
    return result;
  }
  if (code == CURLE_ABORTED_BY_CALLBACK)
    return {0, false, false, "the trigger has cancelled the request"};
  long sent_bytes = 0;
  curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent_bytes);
  // curl reconnects if the server has closed an idle connection.
  result.was_sent = sent_bytes > 0 && code != CURLE_COULDNT_CONNECT;
  result.body = code == CURLE_WRITE_ERROR ? "the response is too long"
                : details[0] != '\0'      ? details.data()
                                          : curl_easy_strerror(code);
  return result;
}

} // namespace covey::client
