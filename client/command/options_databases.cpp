// The options of an import from Redis or Valkey.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Each database may be named once.
uint64_t new_database(const import_arguments& out, const char* option,
                      const std::string& text) {
  auto parsed = core::to_integer(text);
  if (!parsed || *parsed < 0)
    throw CLI::ValidationError(option,
                               "'" + text + "' is not a database number");
  auto number = static_cast<uint64_t>(*parsed);
  const auto& skipped = out.skipped_databases;
  if (out.databases.count(number) > 0
      || std::count(skipped.begin(), skipped.end(), number) > 0)
    throw CLI::ValidationError(option, "database " + text + " is named twice");
  return number;
}

void map_database(import_arguments& out, const std::string& text) {
  auto sign = text.find('=');
  if (sign == std::string::npos || sign + 1 == text.size())
    throw CLI::ValidationError("--database",
                               "expected N=KEYSPACE, such as 1=cache");
  auto keyspace = text.substr(sign + 1);
  for (const auto& [number, other] : out.databases)
    if (other == keyspace)
      throw CLI::ValidationError(
        "--database", "two databases cannot share keyspace " + keyspace
                        + ", because their keys may collide");
  auto number = new_database(out, "--database", text.substr(0, sign));
  out.databases[number] = std::move(keyspace);
}

void add_source_tls_options(CLI::App& import, network::tls_files& out) {
  auto add = [&import](const char* name, std::string& file, const char* help) {
    return import.add_option(name, file, help)->option_text("FILE");
  };
  add("--source-tls-ca", out.ca_file,
      "rediss://: the CAs to trust instead of the system's");
  auto* certificate = add("--source-tls-cert", out.certificate,
                          "rediss://: a client certificate");
  certificate->needs(
    add("--source-tls-key", out.key, "rediss://: its key")->needs(certificate));
}

} // namespace

void add_migration_options(CLI::App& import, import_arguments& out) {
  auto& mode = out.migration;
  import
    .add_option("--redis-port", mode.redis_ports,
                "covey's redis.port, through which writes are replayed and\n"
                "functions loaded; one port, or one for each --node")
    ->allow_extra_args(false)
    ->delimiter(',')
    ->check(CLI::Range(1, 65535))
    ->option_text("PORT");
  auto* follow
    = import.add_flag("--follow", mode.follows,
                      "Server: keep replaying its writes, and show the lag");
  auto* finish
    = import
        .add_flag("--finish", mode.finishes,
                  "Server: wait until its writes stop, then end the import")
        ->excludes(follow);
  auto* verify = import.add_flag("--verify", mode.verifies,
                                 "Server: compare every key with its copy");
  import.add_flag(
    "--resync", mode.may_resync,
    "Server: empty the keyspaces and copy again if it cannot resume");
  import.add_flag("--one-shard", mode.is_one_shard,
                  "Copy one shard of a Redis Cluster, without the others");
  import.add_flag("--scan", mode.scans,
                  "Server: use SCAN and notifications without trying PSYNC");
  add_source_tls_options(import, mode.source_tls);
  import
    .add_flag("--no-wait", mode.no_wait,
              "With --finish: do not contact the server")
    ->needs(finish)
    ->excludes(verify);
}

void add_database_options(CLI::App& import, import_arguments& out) {
  using texts = std::vector<std::string>;
  import
    .add_option_function<texts>(
      "--database",
      [&out](const texts& all) {
        for (const auto& text : all)
          map_database(out, text);
},
      "RDB: import Redis database N into KEYSPACE; may be repeated")
    ->allow_extra_args(false)
    ->delimiter(',')
    ->option_text("N=KEYSPACE");
  import
    .add_option_function<texts>(
      "--skip-database",
      [&out](const texts& all) {
        for (const auto& text : all)
          out.skipped_databases.push_back(
            new_database(out, "--skip-database", text));
  } // namespace covey::client
,
      "RDB: leave out Redis database N; may be repeated")
    ->allow_extra_args(false)
    ->delimiter(',')
    ->option_text("N");
}

} // namespace covey::client
