#include "covey/client/trigger/function_client.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include <curl/curl.h>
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

bool is_header_line(const std::string& line) {
  auto colon = line.find(':');
  return colon != 0 && colon != std::string::npos
         && line.find_first_of(" \t") > colon
         && std::none_of(line.begin(), line.end(), [](unsigned char c) {
              return c < ' ' && c != '\t';
            });
}

} // namespace

std::vector<std::string> read_function_headers(const trigger_arguments& given) {
  if (!given.url_ca_file.empty() && !std::ifstream{given.url_ca_file})
    throw table_error{"cannot read --post-ca " + given.url_ca_file,
                      exits::usage};
  std::vector<std::string> result;
  if (given.headers_file.empty())
    return result;
  std::ifstream in{given.headers_file};
  for (std::string line; std::getline(in, line);) {
    if (!line.empty() && line.back() == '\r')
      line.pop_back();
    if (line.empty())
      continue;
    // The line may hold a secret.
    if (!is_header_line(line))
      throw table_error{"each line of --headers-file must be 'Name: value'",
                        exits::usage};
    result.push_back(line);
  }
  if (!in.eof())
    throw table_error{"cannot read --headers-file " + given.headers_file,
                      exits::usage};
  return result;
}

function_client::function_client(const trigger_arguments& given,
                                 const std::vector<std::string>& headers)
  : headers_(nullptr, free_header_list),
    curl_(curl_easy_init(), curl_easy_cleanup) {
  if (!curl_)
    throw std::runtime_error{"libcurl cannot be initialized"};
  // Some servers never answer "Expect: 100-continue".
  auto* list = curl_slist_append(nullptr, "Expect:");
  list = curl_slist_append(list, "Content-Type: application/json");
  for (const auto& line : headers)
    list = curl_slist_append(list, line.c_str());
  headers_.reset(list);
  auto set = [curl = curl_.get()](CURLoption option, auto value) {
    curl_easy_setopt(curl, option, value);
  };
  set(CURLOPT_URL, given.url.c_str());
  set(CURLOPT_HTTPHEADER, list);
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

core::dynamodb::function_response
function_client::post(const std::string& event,
                      const std::function<bool()>& is_stopped) {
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
