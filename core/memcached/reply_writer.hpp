// Replies in the protocol of their command.

#pragma once

#include "covey/core/memcached/command.hpp"

#include <utility>
#include <vector>

namespace covey::core::memcached {

/// Appends the reply, which may be empty. The value of an `action::version` is
/// the version.
void write_reply(const reply_form& form, const outcome& x, std::string& out);

using statistics = std::vector<std::pair<std::string_view, std::string>>;

void write_statistics(const reply_form& form, const statistics& lines,
                      std::string& out);

} // namespace covey::core::memcached
