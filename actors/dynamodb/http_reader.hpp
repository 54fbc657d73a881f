// Reads the HTTP/1.1 requests of one connection.

#pragma once

#include "covey/core/dynamodb/api/signature.hpp"

#include <memory>
#include <string_view>

namespace covey::dynamodb {

/// Of the request line and the headers together. It also limits the line that
/// begins a chunk, and the trailers.
inline constexpr size_t max_head_bytes = 16 << 10;

struct http_request : core::dynamodb::signed_request {
  /// The connection stays open after the response.
  bool keeps_alive = true;

  /// The first value of that header, whose name must be given in lower case.
  /// Empty if there is none.
  std::string_view header(std::string_view name) const;
};

class http_reader {
public:
  enum class status : uint8_t {
    needs_input,
    /// The client waits for "100 Continue" before it sends the body.
    expects_continue,
    complete,
    // After these, no further request can be read.
    malformed,
    head_too_large,
    body_too_large,
  };

  explicit http_reader(size_t max_body_bytes);
  ~http_reader();
  http_reader(const http_reader&) = delete;
  http_reader& operator=(const http_reader&) = delete;

  /// Removes what it has used from `input`. The rest must be passed again. A
  /// body with a declared length stays there until it is whole.
  status read(std::string_view& input);
  /// After `complete`. Its body may refer to the input. After an error, it has
  /// only the headers that were read.
  const http_request& request() const;
  /// Drops the current request, so that `read` begins the next one.
  void next();
  /// The memory that it holds.
  size_t bytes() const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace covey::dynamodb
