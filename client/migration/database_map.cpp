#include "covey/client/migration/database_map.hpp"

#include "covey/client/backup/manifest.hpp"
#include "covey/client/command/importer.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>
#include <set>

namespace covey::client {

bool database_map::is_skipped(uint64_t database) const {
  const auto& skipped = opts_.skipped_databases;
  return std::count(skipped.begin(), skipped.end(), database) > 0;
}

std::string database_map::name_of(uint64_t database) const {
  if (auto i = opts_.databases.find(database); i != opts_.databases.end())
    return i->second;
  auto name = database == 0          ? opts_.request.keyspace
              : opts_.keyspace_given ? std::string{}
                                     : "db" + std::to_string(database);
  auto is_taken = std::any_of(opts_.databases.begin(), opts_.databases.end(),
                              [&](const auto& x) {
                                return x.second == name;
                              });
  return is_taken ? std::string{} : name;
}

const wire::KeyspaceStatus* database_map::require(uint64_t database,
                                                  import_report& report) const {
  auto name = name_of(database);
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
  std::set<uint64_t> numbers{0};
  for (const auto& [database, name] : opts_.databases)
    numbers.insert(database);
  for (const auto& x : status_.keyspaces())
    if (x.name().rfind("db", 0) == 0)
      numbers.insert(static_cast<uint64_t>(std::max<int64_t>(
        core::to_integer(x.name().substr(2)).value_or(0), 0)));
  std::map<uint64_t, const wire::KeyspaceStatus*> result;
  for (auto database : numbers)
    if (const auto* keyspace = find_keyspace(status_, name_of(database));
        keyspace != nullptr && !is_skipped(database))
      result[database] = keyspace;
  return result;
}

std::string database_map::to_string() const {
  auto named = opts_.databases;
  named.emplace(0, name_of(0));
  for (auto database : opts_.skipped_databases)
    named[database] = "(skipped)";
  std::string result;
  for (const auto& [database, name] : named)
    result += std::to_string(database) + '=' + name + ',';
  return result + (opts_.keyspace_given ? "N=(none)" : "N=dbN");
}

std::optional<database_map> map_databases(const options& opts, client& kv,
                                          int& exit_code) {
  auto status = kv.describe(opts.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none) {
    exit_code = report(opts.command,
                       {code, status.text(), opts.command == "import", false});
    return std::nullopt;
  }
  note_cluster_clock(status);
  return database_map{opts, std::move(status)};
}

} // namespace covey::client
