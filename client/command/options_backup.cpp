// Options of covey backup, restore and verify.

#include "covey/client/command/option_groups.hpp"
#include "covey/client/command/password_input.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::client {

namespace {

void add_directory(CLI::App& cmd, options& out) {
  cmd.add_option("DIR", out.directory, "Backup directory")
    ->required()
    ->option_text(" ");
}

void add_secrets_key(CLI::App& cmd, options& out) {
  auto read_key = [&out](const std::string& path) {
    constexpr size_t min_bytes = 16;
    std::string error = "the key has fewer than 16 characters; create one with "
                        "'openssl rand -hex 32'";
    out.secrets_key = read_password_file(path, error).value_or("");
    if (out.secrets_key.size() < min_bytes)
      throw CLI::ValidationError("--secrets-key-file", path + ": " + error);
  };
  cmd
    .add_option_function<std::string>("--secrets-key-file", read_key,
                                      "Include passwords and access keys, "
                                      "encrypted with the first line of FILE")
    ->option_text("FILE");
}

void add_restore(CLI::App& app, options& out) {
  auto& cmd = add_command(
    app, "restore", "Restore a backup into a cluster",
    "Restores into the original cluster or any other, of any size. Missing "
    "keyspaces\n"
    "are created. Values, siblings, expiry times and contexts are preserved.\n"
    "Examples:\n"
    "  covey --node new1:7101 restore /backups/covey\n"
    "  covey --keyspace users restore /backups/covey --as users-monday");
  add_directory(cmd, out);
  cmd
    .add_option("--at", out.at,
                "Backup to restore; 'covey verify DIR' lists the IDs")
    ->option_text("ID (default: the newest)");
  cmd.add_option("--as", out.as, "Restore the keyspace under this name")
    ->option_text("NAME");
  cmd
    .add_option("--replication", out.replication,
                "Replication for newly created keyspaces, as in 'keyspace add'")
    ->check([](const std::string& x) {
      return core::parse_replication(x)
               ? std::string{}
               : "'" + x
                   + "' is invalid; use a number from 1 to 16, or a count per "
                     "data centre such as dc1:3,dc2:2";
    })
    ->option_text("N or DC:N,...");
  cmd
    .add_option("--in-flight", out.in_flight,
                "Maximum number of keys to restore concurrently")
    ->check(CLI::Range(1u, 10'000u))
    ->option_text("1..10000 (default 512)");
  cmd.add_flag("--continue", out.go_on,
               "Allow non-empty keyspaces and restore only missing keys");
  cmd.add_flag("--skip-damaged", out.skips_damage,
               "Skip damaged parts of the backup");
  add_secrets_key(cmd, out);
  cmd
    .add_flag("--data-only", out.is_data_only,
              "Do not restore quotas, ports, caches or users")
    ->excludes("--secrets-key-file");
  cmd
    .add_flag(
      "--with-description", out.with_description,
      "Restore them also with --continue, into a cluster that is in use")
    ->excludes("--data-only");
}

} // namespace

void add_backups(CLI::App& app, options& out) {
  auto& backup = add_command(app, "backup",
                             "Back up all keys in the cluster to a directory",
                             "Reads each key at QUORUM to capture writes "
                             "acknowledged before the backup\n"
                             "started. If DIR already contains a backup, the "
                             "new backup is incremental: it\n"
                             "stores only the changes. Each partition of a "
                             "linearizable keyspace is saved as of\n"
                             "one instant.\n"
                             "Examples:\n"
                             "  covey backup /backups/covey\n"
                             "  covey backup /backups/covey --full --rate 100");
  add_directory(backup, out);
  backup.add_flag("--full", out.full,
                  "Take a full backup that does not depend on older backups");
  backup
    .add_option("--rate", out.rate_mb_per_s,
                "Maximum read rate in MB/s, to limit the impact on clients")
    ->check(CLI::Range(1u, 100'000u))
    ->option_text("MB (default 20)");
  add_secrets_key(backup, out);
  add_restore(app, out);
  auto& verify
    = add_command(app, "verify", "List backups and check their integrity",
                  "Reads every backup in DIR and marks valid ones as 'sound'. "
                  "No running node is\n"
                  "needed.\n"
                  "Exit codes: 0 all backups are valid, 1 no backup found, 3 a "
                  "backup is damaged.\n"
                  "Example:\n"
                  "  covey verify /backups/covey");
  add_directory(verify, out);
  verify.add_option("--at", out.at, "Verify only this backup")
    ->option_text("ID");
}

} // namespace covey::client
