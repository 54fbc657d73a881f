// Finds the functions of a keyspace's catalog by name.

#pragma once

#include "covey/core/redis/function_catalog.hpp"

#include <memory>
#include <unordered_map>

namespace covey::redis {

class function_index {
public:
  /// A library in the form in which it travels to a leader.
  struct script {
    std::string sha;
    std::shared_ptr<const std::string> text;
    /// A call has named it to a leader.
    bool was_named = false;
  };
  struct callable {
    script* library = nullptr;
    const core::library_function* function = nullptr;
  };

  /// Bytes that are no catalog give an empty one, which the next FUNCTION LOAD
  /// replaces.
  explicit function_index(std::string_view encoded = {});
  function_index(const function_index&) = delete;
  function_index& operator=(const function_index&) = delete;

  const core::function_catalog& catalog() const {
    return catalog_;
  }
  /// Ignores case. Null if there is no such function.
  const callable* find(std::string_view name) const;

private:
  core::function_catalog catalog_;
  std::vector<script> scripts_;
  /// By their names in lower case.
  std::unordered_map<std::string, callable> functions_;
};

/// The last argument of a call of the function's library.
inline std::string function_argument(const core::library_function& x,
                                     bool is_local) {
  return static_cast<char>(x.flags | (is_local ? core::function_is_local : 0))
         + x.name;
}

inline constexpr const char* no_such_function = "ERR Function not found";

} // namespace covey::redis
