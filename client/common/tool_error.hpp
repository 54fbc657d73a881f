// The exception of the commands in which nearly every call is I/O.

#pragma once

#include "covey/messages/error_code.hpp"

#include <stdexcept>
#include <string>

namespace covey::client {

struct tool_error : std::runtime_error {
  enum class kind {
    /// Says nothing about the stored objects. A later attempt may succeed.
    failed,
    missing,
    damaged,
    /// Another writer has created the object.
    conflict,
    /// The command line is wrong for this location, cluster or endpoint.
    usage,
    /// Repeating the command unchanged would fail again.
    rejected,
    /// A comparison has found differences.
    drift,
  };

  /// `text` says what to do.
  explicit tool_error(const std::string& text, kind why = kind::failed,
                      std::string type = {})
    : std::runtime_error(text), cause(why), error_type(std::move(type)) {}
  tool_error(const std::string& text, errc from_cluster)
    : std::runtime_error(text), code(from_cluster) {}

  bool is_data_loss() const {
    return cause == kind::missing || cause == kind::damaged;
  }
  int exit_code() const;

  kind cause = kind::failed;
  /// Set if the cluster has failed a request.
  errc code = errc::none;
  /// Set if a DynamoDB endpoint has failed a request, for example to
  /// "ValidationException".
  std::string error_type;
};

/// Prints the error, and returns the exit code.
int report_failure(const std::string& command, const tool_error& error);

/// Returns a result or page of the client library, or throws its error.
template <class Result>
Result checked(Result x) {
  if (!x.ok())
    throw tool_error{x.text.empty() ? to_string(x.code) : x.text, x.code};
  return x;
}

/// Likewise for a Protobuf reply.
template <class Reply>
Reply checked_reply(Reply x) {
  if (auto code = static_cast<errc>(x.code()); code != errc::none)
    throw tool_error{x.text().empty() ? to_string(code) : x.text(), code};
  return x;
}

} // namespace covey::client
