// Carries a user's rights to redis.acl_check_cmd, in a comment at the end of
// the script. Every release can run such a script. Only that function reads the
// comment; the port enforces the rights before it sends the script.

#pragma once

#include "covey/core/redis/client_rights.hpp"

namespace covey::core {

/// Changes only the scripts of restricted users that name the function.
void attach_rights(std::string& source, const client_rights& rights,
                   size_t database);

/// Whether the user who has sent `source` meets `need`.
bool script_meets(std::string_view source, command_need need);

} // namespace covey::core
