// Reads a password as people save or type it.

#pragma once

#include <cstdio>
#include <optional>
#include <string>

namespace covey::client {

/// The first line, without its line end or a UTF-8 byte-order mark. A terminal
/// gets a prompt and does not echo. Nothing, and `error`, if the line is empty,
/// too long or not UTF-8.
std::optional<std::string> read_password(std::FILE* from, std::string& error);
std::optional<std::string> read_password_file(const std::string& path,
                                              std::string& error);

} // namespace covey::client
