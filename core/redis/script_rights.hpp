// Carries a user's rights to redis.acl_check_cmd, in a comment at the end of
// the script. Every release can run such a script. Only that function reads the
// comment; the port enforces the rights before it sends the script.

#pragma once

#include "covey/core/redis/client_rights.hpp"

namespace covey::core {

/// Whether the script names the function.
bool checks_rights(std::string_view source);

/// Appends the rights of a restricted user to a script, or to its SHA-1.
void attach_rights(std::string& source, const client_rights& rights,
                   size_t database);

/// Whether the user who has sent `source` meets `need`.
bool script_meets(std::string_view source, command_need need);

} // namespace covey::core
