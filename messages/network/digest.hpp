// SHA-1 for the names of scripts, and the comparison of secrets.

#pragma once

#include <string>

namespace covey::network {

/// Returns lowercase hexadecimal digits.
std::string sha1(const std::string& text);

/// Takes the same time wherever the strings differ.
bool is_same_secret(const std::string& x, const std::string& y);

} // namespace covey::network
