#include "covey/client/common/tool_error.hpp"

#include "covey/client/common/report.hpp"

#include <cstdio>

namespace covey::client {

int tool_error::exit_code() const {
  if (code != errc::none)
    return covey::client::exit_code(code);
  switch (cause) {
    case kind::usage:
      return exits::usage;
    case kind::rejected:
      return exits::rejected;
    case kind::drift:
      return exits::drift;
    default:
      return exits::unavailable;
  }
}

int report_failure(const std::string& command, const tool_error& error) {
  if (error.code != errc::none)
    return report(command, {error.code, error.what()});
  std::fprintf(stderr, "covey: %s: %s.\n", command.c_str(),
               for_terminal(error.what()).c_str());
  return error.exit_code();
}

} // namespace covey::client
