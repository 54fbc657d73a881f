// Replaces a small file so that a crash leaves either its old or its new text.

#pragma once

#include <string>

namespace covey::client {

/// Writes PATH.new first. Returns false, with `errno` set, after a failure.
bool replace_file(const std::string& path, const std::string& text);

} // namespace covey::client
