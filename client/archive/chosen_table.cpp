#include "covey/client/archive/chosen_table.hpp"

#include "covey/client/backup/backup_time.hpp"

namespace covey::client {

chosen_table choose_table(backup_location& location,
                          const common_arguments& opts,
                          const choice_arguments& choice,
                          const std::string& name) {
  auto chosen
    = choose_backup(location, opts, choice, &wire::KeyspaceStatus::ordered);
  const auto& newest = chosen.chain.back();
  saved_table from{location.store(), chosen.chain, {}};
  std::vector<std::pair<std::string, ddb::table_record>> found;
  for (const auto& ks : newest.keyspaces) {
    from.keyspace = ks.settings.name();
    if (ks.settings.ordered()
        && (!opts.keyspace_given || from.keyspace == opts.request.keyspace))
      for (auto& table : from.all_tables())
        if (table.name == name)
          found.emplace_back(from.keyspace, std::move(table));
  }
  if (found.empty())
    throw tool_error{
      "backup " + newest.id + " has no table " + name
        + "; if the table was deleted, give an earlier time with --at",
      tool_error::kind::usage};
  if (found.size() > 1)
    throw tool_error{"several keyspaces have a table " + name
                       + "; select one with --keyspace",
                     tool_error::kind::usage};
  auto& [keyspace, record] = found.front();
  from.keyspace = keyspace;
  from.id = record.schema.id;
  auto time = chosen.times.find(keyspace);
  from.time_ms = time != chosen.times.end()
                   ? time->second
                   : std::max(newest.time_ms, start_of_backup(newest.id));
  return {std::move(from), std::move(record)};
}

} // namespace covey::client
