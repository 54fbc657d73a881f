// Options of covey certs, describe and apply.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

void add_description_commands(CLI::App& app, options& out) {
  auto& certs = add_command(
    app, "certs", "Create a CA and certificates for nodes and users",
    "A new DIR also gets a certificate for the user admin. Existing "
    "certificates\n"
    "are kept, so you can run the command again for a new node.\n"
    "Example:\n"
    "  covey certs certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3");
  certs.add_option("DIR", out.certs.directory, "Certificate directory")
    ->required()
    ->option_text(" ");
  certs.add_option("NODES", out.certs.nodes, "NAME=HOST or NAME=HOST:PORT")
    ->option_text("...");
  certs
    .add_option("--client", out.certs.clients,
                "Create a certificate for this user; may be repeated")
    ->allow_extra_args(false)
    ->option_text("NAME");
  certs
    .add_option("--host", out.certs.hosts,
                "Further host name of the nodes, such as a load balancer's; "
                "may be repeated")
    ->allow_extra_args(false)
    ->option_text("HOST");
  add_command(app, "describe",
              "Print the keyspaces, quotas, ports and users, without secrets",
              "Example:\n"
              "  covey describe > cluster.conf");
  auto& apply
    = add_command(app, "apply", "Make the cluster match a description",
                  "Checks the whole file first, and prints each change. It is "
                  "safe to repeat.\n"
                  "Example:\n"
                  "  covey --certs certs apply cluster.conf --dry-run");
  apply
    .add_option("FILE", out.file, "The description; '-' reads it from stdin")
    ->required()
    ->option_text(" ");
  apply.add_flag("--dry-run", out.apply.is_dry_run, "Only print the changes");
  apply.add_flag(
    "--prune", out.apply.prunes,
    "If FILE lists users or keyspaces, remove the others of that kind");
  apply.add_flag("--delete-data", out.apply.deletes_data,
                 "Allow removing keyspaces and shortening change feeds");
  apply
    .add_option("--wait-s", out.apply.wait_s,
                "Maximum time to wait for the cluster to form")
    ->option_text("SECONDS (default 60)");
}

} // namespace covey::client
