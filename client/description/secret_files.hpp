// Small files that only their owner may read.

#pragma once

#include <optional>
#include <string>

namespace covey::client {

/// Creates and syncs the file, and never replaces one. Returns an error, or
/// nothing.
std::string create_secret_file(const std::string& path,
                               const std::string& text);

/// The first 64 KB. Sets `error` if the file cannot be read.
std::optional<std::string> read_secret_file(const std::string& path,
                                            std::string& error);

bool file_exists(const std::string& path);

} // namespace covey::client
