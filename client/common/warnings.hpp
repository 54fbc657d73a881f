// Says what a command gives up, before the command acts.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/messages/error_code.hpp"

#include <string>

namespace covey::client {

/// Prints "covey: COMMAND: warning: TEXT." to stderr.
void print_warning(const std::string& command, const std::string& text);

/// Prints the warnings of a dry run of `request`, and then sends the request
/// itself. Returns the reply to the request, or the dry run's failure.
template <class Request, class Send>
auto send_after_warnings(const std::string& command, const Request& request,
                         Send send) {
  auto trial = request;
  trial.set_dry_run(true);
  auto reply = send(trial);
  for (const auto& line : reply.warnings())
    print_warning(command, line);
  // A repeated change is refused in a dry run, but waits for the partitions.
  auto code = static_cast<errc>(reply.code());
  return request.dry_run()
             || (code != errc::none && code != errc::change_refused)
           ? reply
           : send(request);
}

/// Warns if commands on several keys that work in `original` fail in `copy`.
void warn_of_slot_rules(const std::string& command,
                        const wire::KeyspaceStatus& original,
                        const wire::KeyspaceStatus& copy);

} // namespace covey::client
