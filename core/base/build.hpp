// The version and commit that this program was built from.

#pragma once

#include <string>

namespace covey::core {

inline constexpr const char* build_version = "0.7.0";

/// Seven hex digits, followed by "-dirty" if tracked files were modified; or
/// "unknown". Defined by core/commit.cmake.
const char* build_commit();

/// Both in one word that satisfies `is_name`: "0.4.0-1a2b3c4".
inline std::string build_id() {
  return std::string{build_version} + "-" + build_commit();
}

/// The output of `--version`: "coveyd 0.4.0 (commit 1a2b3c4)".
inline std::string version_line(const std::string& program) {
  return program + " " + build_version + " (commit " + build_commit() + ")";
}

} // namespace covey::core
