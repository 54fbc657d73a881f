#include "covey/client/common/cluster_options.hpp"

#include "covey/client/common/folder_certificates.hpp"
#include "covey/client/common/password_input.hpp"
#include "covey/client/common/report.hpp"
#include "covey/messages/network/node_list.hpp"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <map>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

std::vector<node_address> parse_nodes(const std::string& text) {
  std::vector<node_address> result;
  for (size_t from = 0; from <= text.size();) {
    auto to = std::min(text.find(',', from), text.size());
    auto part = text.substr(from, to - from);
    auto node = parse_node_address(part);
    if (!node)
      throw CLI::ValidationError("--node", "'" + part
                                             + "' is not HOST:PORT, e.g. "
                                               "127.0.0.1:7101");
    result.push_back(std::move(*node));
    from = to + 1;
  }
  return result;
}

bool has_password_variable() {
  const auto* given = std::getenv("COVEY_PASSWORD");
  return given != nullptr && *given != '\0';
}

std::string password_of(const raw_cluster_options& raw) {
  if (raw.password_file.empty()) {
    if (!has_password_variable())
      throw CLI::ValidationError("--user",
                                 "needs --password-file or COVEY_PASSWORD");
    return std::getenv("COVEY_PASSWORD");
  }
  std::string error;
  auto password = read_password_file(raw.password_file, error);
  if (!password)
    throw CLI::ValidationError("--password-file",
                               raw.password_file + ": " + error);
  return *password;
}

void check_tls(const network::tls_files& files, bool has_secret) {
  if (!files.any())
    return;
  if (files.certificate.empty() != files.key.empty() || files.ca_file.empty()
      || (files.certificate.empty() && !has_secret))
    throw CLI::ValidationError(
      "TLS", "--tls-cert, --tls-key and --tls-ca must be used together, or "
             "--tls-ca with --user or, for --table, with an access key");
  auto problem = network::check(files, network::tls_role::client);
  if (!problem.empty())
    throw CLI::ValidationError("TLS", problem);
}

/// How to log in with a certificate of the directory other than that of `user`.
std::string other_certificates_advice(const std::string& directory,
                                      const std::string& user) {
  std::string names;
  for (const auto& name : users_with_keys(directory))
    if (name != user)
      names += (names.empty() ? "" : ", ") + for_terminal(name);
  if (!names.empty())
    return "add --user NAME to use the certificate of " + names;
  return "for another user, run 'covey certs " + directory
         + " --client NAME' and add --user NAME; a node's name works too, and "
           "has all rights";
}

/// The user admin, or else the only user of the directory.
std::string default_certificate(const std::string& directory) {
  if (::access((directory + "/admin.crt").c_str(), F_OK) == 0)
    return "admin";
  auto users = users_with_keys(directory);
  if (users.size() != 1)
    throw CLI::ValidationError("--certs",
                               "cannot find " + directory + "/admin.crt; "
                                 + other_certificates_advice(directory, {}));
  return users.front();
}

/// Fills in what the other options have left open.
void use_certificate_directory(const raw_cluster_options& raw,
                               bool has_access_key, cluster_options& out) {
  std::string error;
  auto nodes = network::read_node_list(raw.certs, error);
  if (!error.empty())
    throw CLI::ValidationError("--certs", error);
  if (!raw.has_nodes && !nodes.empty()) {
    out.nodes.clear();
    for (const auto& x : nodes)
      out.nodes.push_back(parse_nodes(x.address()).front());
  }
  if (out.tls.ca_file.empty())
    out.tls.ca_file = raw.certs + "/ca.crt";
  auto has_password
    = !out.login.user.empty()
      && (!raw.password_file.empty() || has_password_variable());
  if (!out.tls.certificate.empty() || !out.tls.key.empty() || has_access_key
      || has_password)
    return;
  auto user = std::exchange(out.login.user, {});
  if (user.empty()) {
    user = default_certificate(raw.certs);
    extend_login_advice([directory = raw.certs, user] {
      return ". --certs has logged in as " + for_terminal(user) + "; "
             + other_certificates_advice(directory, user);
    });
  }
  out.tls.certificate = raw.certs + '/' + user + ".crt";
  out.tls.key = raw.certs + '/' + user + ".key";
  if (::access(out.tls.certificate.c_str(), F_OK) != 0)
    throw CLI::ValidationError(
      "--user", "needs --password-file or COVEY_PASSWORD, or the certificate "
                  + out.tls.certificate);
}

} // namespace

void add_cluster_options(CLI::App& app, cluster_options& out,
                         raw_cluster_options& raw,
                         const std::string& about_nodes,
                         const std::string& about_keyspace) {
  app.add_option("--node", raw.nodes, about_nodes)
    ->envname("COVEY_NODES")
    ->option_text("HOST:PORT,... (or COVEY_NODES; default 127.0.0.1:7101)")
    ->each([&raw](const std::string&) {
      raw.has_nodes = true;
    });
  app
    .add_option("--certs", raw.certs,
                "Directory of 'covey certs': connect to its nodes with the\n"
                "certificate of --user, of admin, or of its only user")
    ->envname("COVEY_TLS_DIR")
    ->option_text("DIR (or COVEY_TLS_DIR)");
  app
    .add_option("--tls-cert", out.tls.certificate,
                "Client certificate for TLS, in PEM format")
    ->envname("COVEY_TLS_CERT")
    ->option_text("FILE (or COVEY_TLS_CERT)");
  app
    .add_option("--tls-key", out.tls.key,
                "Private key for the client certificate")
    ->envname("COVEY_TLS_KEY")
    ->option_text("FILE (or COVEY_TLS_KEY)");
  app
    .add_option("--tls-ca", out.tls.ca_file,
                "CA certificate used to verify the nodes")
    ->envname("COVEY_TLS_CA")
    ->option_text("FILE (or COVEY_TLS_CA)");
  app
    .add_option(
      "--user", out.login.user,
      "Log in as this user, with the password in --password-file or\n"
      "COVEY_PASSWORD, or else with the user's certificate in --certs")
    ->envname("COVEY_USER")
    ->option_text("NAME (or COVEY_USER)");
  app
    .add_option(
      "--password-file", raw.password_file,
      "File whose first line is the password; /dev/tty prompts for it")
    ->envname("COVEY_PASSWORD_FILE")
    ->option_text("FILE (or COVEY_PASSWORD_FILE)");
  app.add_option("--keyspace", out.request.keyspace, about_keyspace)
    ->option_text("NAME (default: default)");
  app
    .add_option(
      "--consistency", out.consistency,
      "Number of replicas that must respond; 'covey --help' lists the levels")
    ->option_text("LEVEL (default: the keyspace's)");
  app
    .add_option(
      "--data-centre", out.data_centre,
      "Preferred data centre, also used by the LOCAL consistency levels")
    ->envname("COVEY_DATA_CENTRE")
    ->option_text("NAME (or COVEY_DATA_CENTRE)");
  const std::map<std::string, failover_policy> policies{
    {"never", failover_policy::never},
    {"when-gone", failover_policy::when_gone},
    {"nearest", failover_policy::nearest}};
  app
    .add_option(
      "--failover", out.failover,
      "When to use other data centres: never, when all local nodes are\n"
      "unreachable (when-gone), or by lowest round-trip time (nearest)")
    ->transform(CLI::CheckedTransformer(policies))
    ->option_text("never, when-gone, nearest (default when-gone)");
  app
    .add_option("--timeout-ms", raw.timeout_ms,
                "Timeout for each request, in milliseconds")
    ->check(CLI::Range(1u, 600'000u))
    ->option_text("1..600000 (default 5000)");
}

void check_cluster_options(cluster_options& out, const raw_cluster_options& raw,
                           bool has_access_key) {
  out.nodes = parse_nodes(raw.nodes);
  if (!raw.certs.empty())
    use_certificate_directory(raw, has_access_key, out);
  if (!out.login.user.empty() && !out.tls.any())
    throw CLI::ValidationError(
      "--user", "needs --tls-ca, so that the password is not sent in clear");
  if (!out.login.user.empty())
    out.login.password = password_of(raw);
  check_tls(out.tls, has_access_key || !out.login.user.empty());
  if (!out.consistency.empty()) {
    auto level = core::parse_consistency(out.consistency);
    if (!level)
      throw CLI::ValidationError(
        "--consistency",
        "'" + out.consistency
          + "' is not a consistency level; see 'covey --help'");
    out.request.level = *level;
  }
  if (out.failover == failover_policy::never && out.data_centre.empty())
    throw CLI::ValidationError(
      "--failover",
      "'never' requires --data-centre to identify the local data centre");
  out.request.timeout = std::chrono::milliseconds{raw.timeout_ms};
}

} // namespace covey::client
