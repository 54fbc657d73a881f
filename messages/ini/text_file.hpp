// Small text files that people edit, such as lists, keys and credentials.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace covey::ini {

/// Without the UTF-8 byte-order mark that some editors put first.
std::string_view without_byte_order_mark(std::string_view text);

/// The text of a file or pipe, without a byte-order mark. Sets `error`, which
/// names the file, if that cannot be read or has more than 1 MB.
std::optional<std::string> read_text_file(const std::string& path,
                                          std::string& error);

} // namespace covey::ini
