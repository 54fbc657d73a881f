#include "covey/client/migration/database_map.hpp"

#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>
#include <set>

namespace covey::client {

namespace {

database_map::mapping mapping_of_options(const import_arguments& opts) {
  database_map::mapping result{
    opts.databases,
    {opts.skipped_databases.begin(), opts.skipped_databases.end()},
    !opts.keyspace_given};
  auto is_taken = std::any_of(opts.databases.begin(), opts.databases.end(),
                              [&](const auto& x) {
                                return x.second == opts.request.keyspace;
                              });
  if (result.skipped.count(0) == 0)
    result.named.emplace(0, is_taken ? std::string{} : opts.request.keyspace);
  return result;
}

} // namespace

const wire::KeyspaceStatus* database_map::require(uint64_t database,
                                                  import_report& report) const {
  auto name = names_.keyspace_of(database);
  const auto* keyspace = find_keyspace(status_, name);
  if (keyspace != nullptr)
    return keyspace;
  auto number = std::to_string(database);
  report.stop("the source has keys in database " + number + ", but "
                + (name.empty() ? "no keyspace is given for it"
                                : "there is no keyspace " + name)
                + "; use --database " + number + "=KEYSPACE or --skip-database "
                + number,
              exits::usage);
  return nullptr;
}

std::map<uint64_t, const wire::KeyspaceStatus*> database_map::all() const {
  std::set<uint64_t> numbers;
  for (const auto& [database, name] : names_.named)
    numbers.insert(database);
  for (const auto& x : status_.keyspaces())
    if (x.name().rfind("db", 0) == 0)
      numbers.insert(static_cast<uint64_t>(std::max<int64_t>(
        core::to_integer(x.name().substr(2)).value_or(0), 0)));
  std::map<uint64_t, const wire::KeyspaceStatus*> result;
  for (auto database : numbers)
    if (const auto* keyspace
        = find_keyspace(status_, names_.keyspace_of(database));
        keyspace != nullptr)
      result[database] = keyspace;
  return result;
}

std::optional<database_map> map_databases(const import_arguments& opts,
                                          client& kv, int& exit_code) {
  auto status = kv.describe(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none) {
    exit_code = report(opts.command,
                       {code, status.text(), opts.command == "import", false});
    return std::nullopt;
  }
  note_cluster_clock(status);
  return database_map{mapping_of_options(opts), std::move(status)};
}

} // namespace covey::client
