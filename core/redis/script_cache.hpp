// Script sources by their SHA-1, for EVALSHA.

#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

namespace covey::core {

/// Scripts from SCRIPT LOAD stay until `clear`. Scripts from EVAL have a budget
/// of their own, and the least recently used are evicted.
class script_cache {
public:
  using source_ptr = std::shared_ptr<const std::string>;

  static constexpr size_t max_loaded_bytes = 64 << 20;
  static constexpr size_t max_evaluated_bytes = 16 << 20;

  /// For SCRIPT LOAD. False if there is no room.
  bool load(const std::string& sha, const std::string& source);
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

  /// Includes the overhead of an entry, so that their number is bounded too.
  static size_t cost(const std::string& source) {
    return source.size() + 256;
  }

  std::unordered_map<std::string, source_ptr> loaded_;
  size_t loaded_bytes_ = 0;
  /// Most recently used first.
  std::list<script> evaluated_;
  std::unordered_map<std::string, std::list<script>::iterator> positions_;
  size_t evaluated_bytes_ = 0;
};

} // namespace covey::core
