// Options of covey backup, restore and verify.

#include "covey/client/command/option_groups.hpp"
#include "covey/client/common/password_input.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::client {

namespace {

void add_key_file(CLI::App& cmd, const char* name, const char* help,
                  std::string& out) {
  auto read_key = [name, &out](const std::string& path) {
    constexpr size_t min_bytes = 16;
    std::string error = "the key has fewer than 16 characters; create one with "
                        "'openssl rand -hex 32'";
    out = read_password_file(path, error).value_or("");
    out.erase(out.find_last_not_of(" \t") + 1);
    // Such a line is the same in many files.
    if (out.rfind("-----", 0) == 0 || out.rfind("# ", 0) == 0)
      throw CLI::ValidationError(
        name, path
                + ": the first line is a header or comment, not a key; create "
                  "one with 'openssl rand -hex 32'");
    if (out.size() < min_bytes)
      throw CLI::ValidationError(name, path + ": " + error);
  };
  cmd.add_option_function<std::string>(name, read_key, help)
    ->option_text("FILE");
}

/// How to reach and decrypt the location.
void add_location_access(CLI::App& cmd, location_arguments& out) {
  auto& s3 = out.s3;
  cmd
    .add_option("--s3-endpoint", s3.endpoint,
                "S3 service (default: $AWS_ENDPOINT_URL_S3)")
    ->option_text("URL");
  cmd
    .add_option("--s3-region", s3.region,
                "Region of the bucket (default: $AWS_REGION, or us-east-1)")
    ->option_text("NAME");
  cmd
    .add_option("--s3-credentials-file", s3.credentials_file,
                "Access key (default: AWS's environment variables, or ~/.aws)")
    ->option_text("FILE");
  cmd.add_flag("--s3-virtual-host", s3.is_virtual_host,
               "The endpoint's host name includes the bucket");
  cmd
    .add_option("--s3-sse", s3.server_encryption,
                "Ask the service to encrypt new objects")
    ->check([](const std::string& x) {
      return x.find_first_of(" \r\n") == std::string::npos
               ? ""
               : "use AES256, aws:kms, or the ID of a KMS key";
    })
    ->option_text("AES256|aws:kms|KEY");
  add_key_file(cmd, "--encryption-key-file",
               "The backups are encrypted with the first line of FILE",
               out.encryption_key);
}

void add_location(CLI::App& cmd, location_arguments& out) {
  cmd
    .add_option("DIR", out.directory, "Backup directory, or s3://BUCKET/PREFIX")
    ->required()
    ->option_text(" ");
  add_location_access(cmd, out);
}

void add_at(CLI::App& cmd, choice_arguments& out) {
  cmd
    .add_option("--at", out.at,
                "A backup's ID, a time such as 2027-01-05T14:03:00Z, an age "
                "such as 10m, or point:NUMBER")
    ->each([&out](const std::string&) {
      out.has_at = true;
    })
    ->option_text("WHEN (default: the newest)");
}

void add_accept_earlier(CLI::App& cmd, choice_arguments& out) {
  cmd.add_flag("--accept-earlier", out.accepts_earlier,
               "If --at is in a gap, take the point before the gap");
}

void add_secrets_key(CLI::App& cmd, std::string& out) {
  add_key_file(
    cmd, "--secrets-key-file",
    "Include passwords and access keys, encrypted with the first line of FILE",
    out);
}

void add_follow_options(CLI::App& cmd, backup_arguments& out) {
  auto* follow = cmd.add_flag("--follow", out.follows,
                              "Keep running, and add restore points");
  auto add_time = [&](const char* name, uint64_t& value, const char* help,
                      const char* text) {
    auto* option = cmd.add_option(name, value, help)->needs(follow);
    take_time(*option, max_ttl_s);
    option->check(CLI::Range(uint64_t{1}, max_ttl_s))->option_text(text);
    return option;
  };
  add_time("--every", out.interval_s,
           "Interval between the points of a keyspace", "TIME (default 10s)");
  add_time("--scan-every", out.scan_interval_s,
           "A longer interval for leaderless keyspaces, whose points are scans",
           "TIME (default: as --every)");
  add_time("--compare-every", out.compare_interval_s,
           "Compare the points with the cluster at least this often",
           "TIME (default 7d)");
  // A bare 35 may mean days, and would delete nearly all points.
  add_time("--keep", out.keep_s,
           "How long points stay restorable (default: as before, or 35d)",
           "TIME")
    ->transform(CLI::Validator{[](const std::string& x) {
                                 return x.find_last_of("smhdw") + 1 == x.size()
                                          ? ""
                                          : "add a unit: s, m, h, d or w";
                               },
                               ""});
  cmd
    .add_option("--memory-mb", out.memory_mb,
                "Memory for a keyspace's changed keys; more go to $TMPDIR")
    ->needs(follow)
    ->check(CLI::Range(1U, 1U << 20))
    ->option_text("MB (default 256)");
  cmd
    .add_flag("--unfollow", out.unfollows,
              "Only tell the cluster to expect no more points")
    ->excludes(follow)
    ->excludes("--full");
}

void add_restore_modes(CLI::App& cmd, restore_arguments& out) {
  auto* table
    = cmd.add_option("--table", out.table, "Restore only this DynamoDB table")
        ->option_text("NAME");
  table->check([](const std::string& x) {
    return x.empty() ? "the name is empty" : "";
  });
  for (const auto* other : {"--skip-damaged", "--secrets-key-file",
                            "--with-description", "--missing-keys"})
    table->excludes(other);
  auto* follow
    = cmd.add_flag("--follow", out.follows,
                   "Make the cluster a standby, and keep applying new points");
  auto* promote
    = cmd.add_flag("--promote", out.promotes,
                   "Apply the newest point to a standby, and admit clients");
  for (auto* mode :
       {follow->excludes("--skip-damaged"), promote->excludes(follow)})
    for (const auto* other :
         {"--at", "--as", "--table", "--continue", "--missing-keys"})
      mode->excludes(other)->option_text(" ");
  follow->excludes("--accept-earlier");
  for (const auto* flag : {"--continue", "--missing-keys", "--skip-damaged",
                           "--with-description", "--accept-earlier"})
    cmd.get_option(flag)->option_text(" ");
}

void add_restore(CLI::App& app, restore_arguments& out) {
  auto& cmd = add_command(
    app, "restore", "Restore a backup into a cluster",
    "Restores into the original cluster or any other, of any size. Missing "
    "keyspaces\n"
    "are created. Values, siblings, expiry times and contexts are preserved.\n"
    "Examples:\n"
    "  covey --node new1:7101 restore /backups/covey\n"
    "  covey --keyspace users restore /backups/covey --as users-monday\n"
    "  covey restore s3://backups/prod --table Orders --at 10m");
  add_location(cmd, out.location);
  add_at(cmd, out.choice);
  add_accept_earlier(cmd, out.choice);
  cmd
    .add_option("--as", out.as, "Restore the keyspace or table under this name")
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
  cmd.add_flag("--continue", out.go_on, "Resume an interrupted restore");
  cmd
    .add_flag(
      "--missing-keys", out.adds_missing_keys,
      "Add the keys that a keyspace in use lacks, even if they were deleted")
    ->excludes("--continue");
  cmd.add_flag("--skip-damaged", out.choice.skips_damage,
               "Skip damaged parts of the backup");
  add_secrets_key(cmd, out.secrets_key);
  cmd
    .add_flag("--data-only", out.choice.is_data_only,
              "Restore no quotas, ports, caches, users or access control")
    ->excludes("--secrets-key-file");
  cmd
    .add_flag("--with-description", out.with_description,
              "Let the saved rights, secrets and ports replace this cluster's")
    ->excludes("--data-only");
  add_restore_modes(cmd, out);
}

void add_backup(CLI::App& app, backup_arguments& out) {
  auto& backup = add_command(
    app, "backup", "Back up all keys in the cluster to a directory or to S3",
    "Reads each key at QUORUM to capture writes "
    "acknowledged before the backup\n"
    "started. If DIR already contains a backup, the "
    "new backup is incremental: it\n"
    "stores only the changes. Each partition of a "
    "linearizable keyspace is saved as of\n"
    "one instant. If DIR has restore points, this command adds points.\n"
    "Examples:\n"
    "  covey backup /backups/covey\n"
    "  covey backup /backups/covey --full --rate 100\n"
    "  covey backup s3://backups/prod --follow --keep 7d");
  add_location(backup, out.location);
  backup.add_flag("--full", out.full,
                  "Take a full backup that does not depend on older backups");
  backup
    .add_option("--rate", out.rate_mb_per_s,
                "Maximum read rate in MB/s, to limit the impact on clients")
    ->check(CLI::Range(1u, 100'000u))
    ->option_text("MB (default 20)");
  add_secrets_key(backup, out.secrets_key);
  add_follow_options(backup, out);
}

void add_verify(CLI::App& app, verify_arguments& out) {
  auto& verify
    = add_command(app, "verify", "List backups and check their integrity",
                  "Reads every backup in DIR and marks valid ones as 'sound'. "
                  "No running node is\n"
                  "needed.\n"
                  "Exit codes: 0 all backups are valid, 1 no backup found, 3 a "
                  "backup is damaged.\n"
                  "Example:\n"
                  "  covey verify /backups/covey");
  add_location(verify, out.location);
  verify
    .add_option("--at", out.choice.at,
                "Verify only this backup, or what restores this time")
    ->option_text("WHEN");
  add_accept_earlier(verify, out.choice);
  verify.add_flag("--list", out.only_lists,
                  "Only list the backups, restorable times and gaps");
}

} // namespace

CLI::Option* add_backup_source(CLI::App& command, location_arguments& location,
                               choice_arguments& choice) {
  auto* backup = command
                   .add_option("--backup", location.directory,
                               "Read the table from this backup directory, or\n"
                               "s3://BUCKET/PREFIX")
                   ->option_text("LOCATION");
  auto earlier = command.get_options().size();
  add_at(command, choice);
  add_accept_earlier(command, choice);
  add_location_access(command, location);
  command.remove_option(command.get_option("--s3-sse"));
  auto all = command.get_options({});
  for (auto i = earlier; i < all.size(); ++i)
    all[i]->needs(backup);
  return backup;
}

void add_backups(CLI::App& app, options& out) {
  add_backup(app, out.backup);
  add_restore(app, out.restore);
  add_verify(app, out.verify);
}

} // namespace covey::client
