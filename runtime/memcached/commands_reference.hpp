// The table of commands in docs/reference/memcached.md.

#pragma once

#include <string>

namespace covey::runtime {

/// Markdown, made from the tables that dispatch requests.
std::string memcached_commands_reference();

} // namespace covey::runtime
