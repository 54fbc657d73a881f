// One worker's access to the script cache of its node.

#pragma once

#include "covey/actors/redis/base/shared_port_state.hpp"

#include <string>
#include <unordered_map>

namespace covey::redis {

/// Remembers its lookups until the node's cache changes, so that running a
/// known script takes no lock. The first lookup after a change counts as a use.
class known_scripts {
public:
  struct script {
    core::script_cache::source_ptr source;
    /// A call has named it to a leader since the node's cache last changed.
    bool was_named = false;
  };

  explicit known_scripts(shared_port_state& node) : node_(node) {}

  /// For SCRIPT LOAD. False if there is no room.
  bool load(const std::string& user, const std::string& sha,
            const std::string& source);
  /// For EVAL.
  void remember(const std::string& sha, const std::string& source);
  /// Null if unknown; valid until the next call.
  script* find(const std::string& sha);
  void clear();
  /// Forgets outdated lookups, and so releases scripts that were removed.
  void refresh();

private:
  shared_port_state& node_;
  std::unordered_map<std::string, script> found_;
  uint64_t version_ = 0;
};

} // namespace covey::redis
