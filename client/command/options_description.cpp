// Options of covey certs, describe and apply.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

void add_description_commands(CLI::App& app, options& out) {
  auto& certs = add_command(
    app, "certs", "Create or renew a CA and certificates for nodes and users",
    "A new DIR also gets a certificate for the user admin. Existing "
    "certificates\n"
    "are kept, so you can run the command again for a new node. DIR "
    "remembers the\n"
    "host names of each node.\n"
    "Examples:\n"
    "  covey certs certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3\n"
    "  covey certs certs --renew\n"
    "  covey certs certs --renew n3=10.0.0.5");
  certs.add_option("DIR", out.certs.directory, "Certificate directory")
    ->required()
    ->option_text(" ");
  certs
    .add_option("NODES", out.certs.nodes,
                "NAME=HOST or NAME=HOST:PORT; with --renew also the NAME of a "
                "node or user")
    ->option_text("...");
  certs
    .add_option("--client", out.certs.clients,
                "Create a certificate for this user; may be repeated")
    ->allow_extra_args(false)
    ->option_text("NAME");
  certs
    .add_option("--host", out.certs.hosts,
                "Further host name of all nodes, also later ones, such as a "
                "load\nbalancer's; NAME=HOST is for one node; may be repeated")
    ->allow_extra_args(false)
    ->option_text("HOST");
  auto* renew = certs.add_flag(
    "--renew", out.certs.renews,
    "Replace the named certificates and their keys, or all if none is named");
  certs
    .add_option("--drop-host", out.certs.dropped_hosts,
                "With --renew, remove a name that --host has added; may be "
                "repeated")
    ->allow_extra_args(false)
    ->needs(renew)
    ->option_text("HOST");
  certs
    .add_option(
      "--renew-ca", out.certs.authority_step,
      "Replace the CA in three steps, and copy the files after each:\n"
      "begin adds a new CA to ca.crt, switch renews all certificates "
      "with it,\nand finish removes the old CA")
    ->check(CLI::IsMember({"begin", "switch", "finish"}))
    ->option_text("STEP");
  add_command(app, "describe",
              "Print the keyspaces, users and settings, without secrets",
              "Example:\n"
              "  covey describe > cluster.conf");
  auto& apply
    = add_command(app, "apply", "Make the cluster match a description",
                  "Makes all changes at once, or none, and prints them. It is "
                  "safe to repeat.\n"
                  "Example:\n"
                  "  covey --certs certs apply cluster.conf --dry-run");
  apply
    .add_option("FILE", out.file, "The description; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  apply.add_flag("--dry-run", out.apply.is_dry_run, "Only print the changes");
  apply.add_flag_callback(
    "--check",
    [&out] {
      out.apply.checks = out.apply.is_dry_run = true;
    },
    "Like --dry-run, but exit with 6 if the cluster differs from FILE");
  apply.add_flag("--prune", out.apply.prunes,
                 "If FILE lists users, keyspaces or settings, remove the "
                 "others of that kind");
  add_delete_data(apply, out);
  apply
    .add_option("--wait-s", out.apply.wait_s,
                "Maximum time to wait for the cluster to form")
    ->option_text("SECONDS (default 60)");
}

} // namespace covey::client
