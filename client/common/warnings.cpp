#include "covey/client/common/warnings.hpp"

#include "covey/client/common/report.hpp"
#include "covey/core/cluster/changes/change_warnings.hpp"

#include <cstdio>

namespace covey::client {

namespace {

/// Which commands may use keys of several slots.
enum class cross_slot_commands : uint8_t { none, transactions, all };

cross_slot_commands cross_slot_commands_of(const wire::KeyspaceStatus& x) {
  return x.transactions() ? cross_slot_commands::transactions
         : x.partitions() > 1 || (!x.splits().empty() && x.splits() != "off")
           ? cross_slot_commands::none
           : cross_slot_commands::all;
}

} // namespace

void print_warning(const std::string& command, const std::string& text) {
  std::fprintf(stderr, "covey: %s: warning: %s.\n", command.c_str(),
               for_terminal(text).c_str());
}

void warn_of_slot_rules(const std::string& command,
                        const wire::KeyspaceStatus& original,
                        const wire::KeyspaceStatus& copy) {
  if (cross_slot_commands_of(copy) < cross_slot_commands_of(original))
    print_warning(command, "keyspace " + copy.name()
                             + " differs from the original: "
                             + core::describe_slot_rules(copy.transactions()));
}

} // namespace covey::client
