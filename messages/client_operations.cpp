#include "covey/messages/client_operations.hpp"

namespace covey {

client_answer error_response(errc code, std::string text, bool maybe_written) {
  client_answer result;
  result.code = code;
  result.text = std::move(text);
  result.maybe_written = maybe_written;
  return result;
}

client_answer error_response(const request_failure& x) {
  return error_response(x.code, x.payload(), x.maybe_written);
}

} // namespace covey
