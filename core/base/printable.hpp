// Makes text from outside safe to show.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

/// Valid UTF-8 of at most `max_bytes`, cut between characters. A question mark
/// replaces each invalid byte, control character, line separator and change of
/// the writing direction.
std::string printable_text(std::string_view bytes, size_t max_bytes);

/// Valid UTF-8 with `\xNN` for each byte that `printable_text` would replace.
std::string escaped_text(std::string_view bytes);

} // namespace covey::core
