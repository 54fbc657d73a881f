#include "covey/client/common/tool_error.hpp"

#include "covey/client/common/report.hpp"

#include <cstdio>

namespace covey::client {

int report_failure(const std::string& command, const tool_error& error) {
  if (error.code != errc::none)
    return report(command, {error.code, error.what()});
  std::fprintf(stderr, "covey: %s: %s.\n", command.c_str(),
               for_terminal(error.what()).c_str());
  return error.cause == tool_error::kind::usage ? exits::usage
                                                : exits::unavailable;
}

} // namespace covey::client
