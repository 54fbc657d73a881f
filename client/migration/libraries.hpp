// Carries the function libraries of a source to keyspaces.

#pragma once

#include "covey/client/migration/target_port.hpp"

#include <map>
#include <set>

namespace covey::client {

/// The source code of each library, by its name.
using library_sources = std::map<std::string, std::string>;

/// The command whose reply `libraries_in` reads.
redis_command list_libraries_command();
/// Nothing if the server has refused the command.
std::optional<library_sources> libraries_in(const core::reply& list);
void add_library(library_sources& all, std::string source);

/// The libraries of one database of covey's port. A library that covey refuses
/// is named as lost.
class target_libraries {
public:
  /// The references outlive this object.
  target_libraries(target_port& port, uint64_t database, import_report& report)
    : port_(port), database_(database), report_(report) {}

  /// Empty if covey is too old to have any.
  library_sources list();
  /// Loads those that are missing or differ. With `removes_others`, it deletes
  /// and names all others.
  void load(const library_sources& wanted, bool removes_others);

private:
  target_port& port_;
  uint64_t database_;
  import_report& report_;
};

/// For an import that replays no writes. Without --redis-port, it asks a node
/// for its port.
void load_libraries_of_file(const library_sources& wanted,
                            const std::set<std::string>& keyspaces,
                            import_arguments opts, client& kv,
                            import_report& report);

} // namespace covey::client
