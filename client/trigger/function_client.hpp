// Posts events to a function's URL.

#pragma once

#include "covey/client/common/http_connection.hpp"
#include "covey/client/trigger/trigger_arguments.hpp"
#include "covey/core/dynamodb/trigger/function_reply.hpp"

#include <functional>

namespace covey::client {

/// The lines of --headers-file. Throws a `tool_error` if it or --post-ca
/// cannot be used.
std::vector<std::string> read_function_headers(const trigger_arguments& given);

/// For one thread at a time. It keeps its connection open, follows no redirects
/// and uses no proxy.
class function_client {
public:
  /// `headers` are sent until --headers-file has other valid ones. It is read
  /// for each request, so that tokens can be rotated.
  function_client(const trigger_arguments& given,
                  const std::vector<std::string>& headers, uint64_t term);

  /// Ends within a second once `is_stopped` is true.
  core::dynamodb::function_response
  post(const std::string& event, const std::function<bool()>& is_stopped);

private:
  void set_headers(const std::vector<std::string>& lines);
  void renew_headers();

  std::string headers_file_;
  uint64_t term_;
  /// What all requests have in common.
  http_request request_;
  http_connection link_;
};

} // namespace covey::client
