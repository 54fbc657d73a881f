// The contents of redis.users-file.

#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

class users_file {
public:
  struct entry {
    std::string name;
    /// The SHA-256 of a password, in lowercase hex digits.
    std::string hash;
  };

  /// Adds the "NAME SHA256" lines of `text`; a name may have several. Skips
  /// empty lines and those that start with #. Returns the problem, or nothing.
  std::string parse(std::string_view text);

  /// Empty for an unknown name.
  std::vector<std::string> hashes_of(const std::string& name) const;
  /// Does not take constant time, so it must not be used to check a password.
  bool contains(const entry& x) const;

private:
  std::multimap<std::string, std::string> hashes_;
};

} // namespace covey::core
