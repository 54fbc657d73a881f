// The page docs/reference/redis-commands.md.

#pragma once

#include <string>

namespace covey::redis {

/// Lists the command table in Markdown.
std::string commands_reference();

} // namespace covey::redis
