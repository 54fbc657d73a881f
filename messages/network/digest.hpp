// Digests for scripts and uploads, and the comparison of secrets.

#pragma once

#include <cstdio>
#include <string>
#include <string_view>

namespace covey::network {

/// Returns lowercase hexadecimal digits.
std::string sha1(std::string_view text);

/// The MD5 (16 bytes) and SHA-256 (32 bytes) of the rest of the file, for an
/// upload. The MD5 is empty if the system forbids that algorithm.
std::pair<std::string, std::string> md5_and_sha256(std::FILE* file);

/// Takes the same time wherever the strings differ.
bool is_same_secret(const std::string& x, const std::string& y);

} // namespace covey::network
