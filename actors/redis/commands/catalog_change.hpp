// Changes the function libraries of a client's databases.

#pragma once

#include "covey/actors/redis/services/function_cache.hpp"
#include "covey/actors/redis/session/redis_call.hpp"
#include "covey/core/flow/source_window.hpp"

#include <map>

namespace covey::redis {

/// Passes a new copy of the catalog to `use`, or an error to `done`.
void read_catalog(redis_host& host, function_cache& cache, uint32_t keyspace,
                  const reply_to& done,
                  std::function<void(const function_cache::copy&)> use);

/// What a FUNCTION command does to libraries.
struct catalog_edit {
  /// Returns an error, or nil. A database other than the selected one gets only
  /// the added libraries of which it has a version.
  core::reply apply(core::function_catalog& catalog, bool is_selected) const;
  /// The reason to refuse the edit, or nil, from the libraries of a database
  /// other than the selected one, before and after `apply`.
  core::reply check_elsewhere(const core::function_catalog& old,
                              const core::function_catalog& next) const;

  /// Only their sources are set at first.
  std::vector<core::function_library> added{};
  core::function_catalog::conflict on_conflict
    = core::function_catalog::conflict::refuse;
  std::optional<std::string> deleted{};
  bool deletes_all = false;
  bool is_restore = false;
};

/// In Redis a library belongs to the server. A change therefore reaches every
/// database in which its user would otherwise run another version of the
/// library. It is refused if the user may not change one of them.
class catalog_change : public std::enable_shared_from_this<catalog_change> {
public:
  /// Takes over `call.done`, which gets `result` after a success.
  catalog_change(redis_call& call, function_cache& cache, catalog_edit edit,
                 core::reply result);

  /// Compiles one library in each time slice, and then makes the change.
  void start();

private:
  struct target {
    size_t database = 0;
    uint32_t keyspace = 0;
    bool may_change = false;
    /// Its libraries differ from those that the edit would leave.
    bool is_affected = false;
  };

  /// Of one survey.
  struct findings {
    /// Notes the code that `catalog` has for the edit's libraries and
    /// functions.
    void compare(const catalog_edit& edit,
                 const core::function_catalog& catalog);

    /// The reads that have not ended, and those that have succeeded.
    size_t left = 0;
    size_t catalogs = 0;
    core::reply error;
    /// Of the first target that has one.
    size_t error_at = SIZE_MAX;
    /// The hash of the first source that was found for each name.
    std::map<std::string, uint64_t> sources;
    /// Two databases have different code for one name.
    bool disagree = false;
  };

  /// Reads and judges all catalogs.
  void survey();
  void conclude(const findings& x);
  /// Returns the reason to refuse the change, or nil.
  core::reply judge(target& x, const core::function_catalog& old);
  /// Changes the targets one by one.
  void write_next();
  /// A concurrent change may have overtaken this one in some databases. The
  /// change that writes last finds that out, and writes again.
  void check();
  void write(const function_cache::copy& old);
  /// Returns false if the write must wait for room. It then starts again.
  bool reserve_copy(const core::function_catalog& next);
  void finish_write(const core::reply& outcome);
  void finish(const core::reply& x);

  redis_host& host_;
  function_cache& cache_;
  catalog_edit edit_;
  core::reply result_;
  reply_to done_;
  /// The selected database comes first.
  std::vector<target> targets_;
  /// A cluster client sends FUNCTION DELETE to each master.
  bool accepts_absent_;
  /// Later commands of its transaction use the cache without a lookup.
  bool is_in_transaction_;
  size_t compiled_ = 0;
  /// The target that is being changed.
  size_t next_ = 0;
  uint32_t attempts_ = 0;
  bool may_have_written_ = false;
  bool is_checking_ = false;
  /// For the copy of all libraries in the request that is in flight.
  core::source_window::reservation copies_;
};

} // namespace covey::redis
