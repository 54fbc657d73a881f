// The JSON that `covey transact` reads and prints.

#pragma once

#include "covey/client.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::client {

/// On failure, `why` names the place and the fix. Unknown and repeated fields
/// are errors, because ignoring one could drop a condition.
std::optional<transaction> parse_transaction(std::string_view text,
                                             std::string& why);

/// One line without its end. `r` is the successful result of `body`.
std::string transaction_result_line(const transaction& body, const result& r);

} // namespace covey::client
