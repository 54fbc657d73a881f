// Script sources by their SHA-1, for EVALSHA.

#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

namespace covey::core {

/// Scripts from SCRIPT LOAD stay until `clear`, unless their user has the most
/// when another needs room. Scripts from EVAL have a budget of their own, and
/// the least recently used are evicted.
class script_cache {
public:
  using source_ptr = std::shared_ptr<const std::string>;

  static constexpr size_t max_loaded_bytes = 64 << 20;
  static constexpr size_t max_evaluated_bytes = 16 << 20;

  /// For SCRIPT LOAD. False if there is no room, and no other user would have
  /// more than `user`.
  bool load(const std::string& user, const std::string& sha,
            const std::string& source);
  /// For EVAL.
  void remember(const std::string& sha, const std::string& source);
  /// Counts as a use. Null if unknown.
  source_ptr find(const std::string& sha);
  void clear() {
    *this = {};
  }

private:
  struct script {
    std::string sha;
    source_ptr source;
  };

  struct account {
    /// Oldest first.
    std::list<script> scripts;
    size_t bytes = 0;
  };
  struct loaded_script {
    /// Of the users that have loaded it, the one that had the least.
    account* owner = nullptr;
    std::list<script>::iterator position;
  };

  /// Evicts scripts of other users until `bytes` more fit.
  bool make_room(const account& own, size_t bytes);
  /// Includes the overhead of an entry, so that their number is bounded too.
  static size_t cost(const std::string& source) {
    return source.size() + 256;
  }

  /// By user.
  std::unordered_map<std::string, account> accounts_;
  std::unordered_map<std::string, loaded_script> loaded_;
  size_t loaded_bytes_ = 0;
  /// Most recently used first.
  std::list<script> evaluated_;
  std::unordered_map<std::string, std::list<script>::iterator> positions_;
  size_t evaluated_bytes_ = 0;
};

} // namespace covey::core
