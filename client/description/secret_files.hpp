// Small files that only their owner may read.

#pragma once

#include <string>

namespace covey::client {

/// Creates and syncs the file, and never replaces one. Returns an error, or
/// nothing.
std::string create_secret_file(const std::string& path,
                               const std::string& text);

bool file_exists(const std::string& path);

} // namespace covey::client
