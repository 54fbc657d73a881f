// Settings from COVEYD_* environment variables.

#pragma once

#include <string>
#include <vector>

namespace covey::runtime {

struct environment_setting {
  /// "COVEYD_STORAGE_CACHE_MB"
  std::string variable;
  /// "storage.cache-mb"
  std::string name;
  std::string value;
};

struct environment_settings {
  /// COVEYD_CONFIG_FILE, or empty.
  std::string file;
  /// COVEYD_PRESET, COVEYD_CERTS and COVEYD_JOIN, or empty.
  std::string preset;
  std::string certs;
  std::string join;
  std::vector<environment_setting> settings;
  /// One line for each COVEYD_ variable that names no setting.
  std::vector<std::string> errors;
};

/// Takes "NAME=VALUE" entries. Values are trimmed, and empty ones are skipped.
environment_settings read_environment(const std::vector<std::string>& entries);

} // namespace covey::runtime
