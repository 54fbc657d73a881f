// The flags of the meta commands mg, ms, md, ma and mn, and their replies.

#pragma once

#include "covey/core/memcached/command.hpp"

namespace covey::core::memcached {

/// The second letters of the commands' names.
inline constexpr std::string_view meta_letters = "gsdan";

/// `letter` ends the command's name, and `line` follows it. Returns the size of
/// the data block, if one follows.
std::optional<size_t> parse_meta(char letter, std::string_view line,
                                 command& out);

/// Appends the reply to an `action::item` whose outcome is no error.
void write_meta_reply(const reply_form& form, const outcome& x,
                      std::string& out);

} // namespace covey::core::memcached
