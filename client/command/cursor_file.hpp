// The file in which covey changes keeps its cursor.

#pragma once

#include <string>

namespace covey::client {

/// Both functions return what has failed and what to do, or nothing.

/// A file that is missing or empty gives an empty cursor.
std::string read_cursor_file(const std::string& path, std::string& cursor);
/// After a crash, the file has either the old or the new cursor.
std::string write_cursor_file(const std::string& path,
                              const std::string& cursor);

} // namespace covey::client
