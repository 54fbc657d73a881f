// covey certs: a private CA, and certificates for nodes and users.

#include "covey/client/command/certificate_folder.hpp"
#include "covey/client/command/certificate_names.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/base/utc_text.hpp"

#include <cstdio>
#include <ctime>
#include <set>

namespace covey::client {

namespace {

std::string host_list_text(const std::vector<std::string>& hosts) {
  std::string result;
  for (const auto& x : hosts)
    result += (result.empty() ? "" : ", ") + x;
  return result;
}

/// Each step returns an error, or nothing. No file changes before the arguments
/// have been checked.
class certs_run {
public:
  explicit certs_run(const certs_options& opts)
    : opts_(opts), folder_(opts.directory),
      existing_(read_folder_certificates(opts.directory)) {}

  std::string run() {
    auto has_names = !opts_.nodes.empty() || !opts_.clients.empty();
    if (!opts_.authority_step.empty())
      return has_names || opts_.renews || !opts_.hosts.empty()
               ? "--renew-ca takes no names and no other options; run those "
                 "as a command of their own"
               : renew_authority(opts_.authority_step);
    if (opts_.renews && !folder_.has_files("ca"))
      return "there is nothing to renew, because " + opts_.directory
             + " has no CA; check the directory";
    if (!has_names && !opts_.renews
        && (opts_.hosts.empty() || !folder_.has_files("ca")))
      return "name the nodes, as in n1=10.0.0.1, or a user with --client";
    renews_all_ = opts_.renews && !has_names;
    return take({&certs_run::load_names, &certs_run::plan_nodes,
                 &certs_run::plan_clients, &certs_run::plan_hosts,
                 &certs_run::open_authority, &certs_run::plan_all,
                 &certs_run::check_dropped_hosts, &certs_run::issue_all,
                 &certs_run::advise});
  }

private:
  using step = std::string (certs_run::*)();

  std::string take(std::initializer_list<step> steps) {
    for (auto x : steps)
      if (auto error = (this->*x)(); !error.empty())
        return error;
    return {};
  }

  bool is_node(const std::string& name) const {
    auto i = existing_.find(name);
    return names_.nodes.count(name) != 0
           || (i != existing_.end() && i->second.facts.is_node);
  }

  std::string load_names() {
    return names_.load(opts_.directory, existing_);
  }

  std::string plan_node(const std::string& text) {
    if (opts_.renews && core::is_name(text)) {
      wanted_.insert(text);
      return is_node(text) || existing_.count(text) != 0
               ? ""
               : "there is no node or user '" + text + "' in " + opts_.directory
                   + "; write a new node as NAME=HOST, and a user with "
                     "--client";
    }
    auto x = network::parse_listed_node(text);
    if (!x || x->name.empty())
      return "'" + text
             + "' is not NAME=HOST or NAME=HOST:PORT, as in n1=10.0.0.1";
    auto is_user = existing_.count(x->name) != 0 && !is_node(x->name);
    if (x->name == "ca" || x->name == "admin" || is_user
        || !wanted_.insert(x->name).second)
      return "the name " + x->name
             + " is reserved, a user's or given twice; choose another";
    if (x->port == 0)
      x->port = names_.nodes[x->name].port;
    if (std::exchange(names_.nodes[x->name], *x).address() != x->address()
        && folder_.has_files(x->name) && !opts_.renews)
      return x->name + " has a certificate already, which may not be valid for "
             + x->host + "; add --renew to replace it";
    return {};
  }

  std::string plan_nodes() {
    for (const auto& text : opts_.nodes)
      if (auto error = plan_node(text); !error.empty())
        return error;
    std::set<std::string> distinct;
    for (const auto& [name, x] : names_.nodes)
      if (!distinct.insert(x.address()).second)
        return "two nodes have the address " + x.address()
               + "; give them different ports, or remove a retired node from "
               + folder_.path_of(network::node_list_file);
    return {};
  }

  std::string plan_clients() {
    if (!folder_.has_files("ca"))
      wanted_.insert("admin");
    for (const auto& name : opts_.clients) {
      // A node's certificate has all rights, and must not pass for a user's.
      if (!core::is_name(name) || name == "ca" || is_node(name))
        return "'" + name
               + "' is no valid user name, or is the name of the CA or a node; "
                 "choose another";
      wanted_.insert(name);
    }
    return {};
  }

  std::string plan_hosts() {
    for (const auto& entry : opts_.dropped_hosts)
      if (auto error = names_.drop_host(entry); !error.empty())
        return error;
    for (const auto& entry : opts_.hosts) {
      if (auto error = names_.add_host(entry); !error.empty())
        return error;
      if (auto equals = entry.find('=');
          equals != std::string::npos && !is_node(entry.substr(0, equals)))
        return "--host '" + entry + "' names no node; check the name before =";
    }
    return {};
  }

  std::string open_authority() {
    if (auto error = folder_.open_authority(); !error.empty())
      return error;
    constexpr int64_t day_s = 86'400;
    auto expiry_s = network::read_certificate_facts(folder_.signer())
                      .value_or(network::certificate_facts{})
                      .expiry_s;
    auto left_s = expiry_s - std::time(nullptr);
    auto advice = " on " + core::utc_text(expiry_s, "%F")
                  + "; replace it, starting with --renew-ca begin";
    if (left_s <= 0)
      return "the CA expired" + advice;
    if (left_s < network::certificate_days * day_s)
      print_warning("certs", "all certificates expire with the CA" + advice);
    return {};
  }

  /// Renewing a certificate of another CA would give it rights that it lacks.
  std::string plan_all() {
    if (!renews_all_)
      return {};
    for (const auto& [name, x] : names_.nodes)
      if (existing_.count(name) == 0)
        wanted_.insert(name);
    for (const auto& [name, x] : existing_)
      if (!network::is_signed_by(x.pem, folder_.trusted()))
        print_warning("certs",
                      for_terminal(name)
                        + ".crt is not renewed, because no CA in "
                          "ca.crt has signed it; name it after --renew");
      else if (opts_.renews || !network::is_signed_by(x.pem, folder_.signer()))
        wanted_.insert(name);
    return {};
  }

  /// The next run would learn a dropped name again from a certificate.
  std::string check_dropped_hosts() {
    for (const auto& [name, x] : existing_)
      if (!opts_.dropped_hosts.empty() && x.facts.is_node
          && wanted_.count(name) == 0
          && !names_.surplus_in(name, x.facts).empty())
        return name + " has a name of --drop-host too; renew it as well";
    return {};
  }

  std::string issue(const std::string& name) {
    auto old = existing_.find(name);
    auto is_renewal = old != existing_.end();
    auto hosts
      = is_node(name) ? names_.hosts_of(name) : std::vector<std::string>{};
    auto line = (is_renewal ? "renewed " : "created ")
                + std::string{hosts.empty() ? "user" : "node"} + " certificate "
                + name + ", valid for "
                + std::to_string(network::certificate_days) + " days";
    if (!hosts.empty())
      line += ", for " + host_list_text(hosts);
    if (is_renewal && hosts.empty()) {
      if (auto error = folder_.keep_replaced(name, old->second.pem);
          !error.empty())
        return error;
      line += "; the old one, " + name + ".crt.old with serial "
              + old->second.facts.serial + ", works until it is revoked";
    }
    auto error
      = folder_.issue(name, is_renewal ? old->second.facts.name : name, hosts);
    if (error.empty())
      print(for_terminal(line) + '\n');
    return error;
  }

  /// The lists come first, so that an interruption loses no name.
  std::string issue_all() {
    auto error
      = folder_.write_public(network::node_list_file, names_.nodes_text());
    if (error.empty())
      error = folder_.write_public(host_list_file, names_.hosts_text());
    for (auto i = wanted_.begin(); i != wanted_.end() && error.empty(); ++i)
      if (opts_.renews || renews_all_ || !folder_.has_files(*i))
        error = issue(*i);
      else
        print("kept " + *i + "; add --renew to replace it\n");
    return error;
  }

  std::string advise() {
    for (const auto& [name, x] : existing_)
      if (auto missing = names_.missing_in(name, x.facts);
          x.facts.is_node && (wanted_.count(name) == 0 || !opts_.renews)
          && !missing.empty())
        print_warning(
          "certs", for_terminal(
                     (name + ".crt is not valid for " + host_list_text(missing)
                      + "; run 'covey certs " + opts_.directory + " --renew ")
                       .append(name)
                     + '\''));
    if (opts_.renews)
      print("Copy each renewed .crt and .key file to its node or client. Nodes "
            "load them\nwithout a restart. A new machine also needs ca.crt and "
            "nodes.\n");
    else if (!opts_.nodes.empty())
      print(
        "Copy ca.crt, nodes, and its own .crt and .key files to each node.\n"
        "Keep ca.key off the nodes: anyone who has it can join the cluster.\n");
    return {};
  }

  std::string switch_authority() {
    return folder_.switch_authority();
  }

  std::string finish_authority() {
    return folder_.finish_authority(existing_);
  }

  std::string renew_authority(const std::string& name) {
    if (!folder_.has_files("ca"))
      return opts_.directory + " has no CA; check the directory";
    auto next_step
      = "\nThen run: covey certs " + opts_.directory + " --renew-ca ";
    std::string error;
    std::string advice;
    if (name == "begin") {
      error = folder_.begin_next_authority();
      advice = "ca.crt now has the old and the new CA. Copy it to every node "
               "and client, and\nmake the clients load it. Keep next-ca.pem "
               "off the nodes: it has the new key."
               + next_step + "switch\n";
    } else if (name == "switch") {
      renews_all_ = true;
      error = take({&certs_run::load_names, &certs_run::switch_authority,
                    &certs_run::open_authority, &certs_run::plan_all,
                    &certs_run::issue_all});
      advice = "The new CA now signs. Copy each .crt and .key file to its node "
               "or client. Renew\nuser certificates that are not in this "
               "directory with --client."
               + next_step + "finish\n";
    } else {
      error = take({&certs_run::open_authority, &certs_run::finish_authority});
      advice = "ca.crt now has only the new CA. Copy it to every node and "
               "client. If one of them\nstill has an old certificate, its new "
               "connections fail; ca.crt.old has both CAs.\n";
      if (network::parse_certificates(folder_.trusted()).size() == 1)
        advice = "ca.crt has only one CA, so nothing was changed.\n";
    }
    if (error.empty())
      print(advice);
    return error;
  }

  const certs_options& opts_;
  certificate_folder folder_;
  /// As they were before this command.
  const folder_certificates existing_;
  certificate_names names_;
  /// The nodes and users that are to have a certificate.
  std::set<std::string> wanted_;
  bool renews_all_ = false;
};

} // namespace

int run_certs(const options& opts) {
  auto error = certs_run{opts.certs}.run();
  if (error.empty())
    return exits::done;
  std::fprintf(stderr, "covey: certs: %s.\n", for_terminal(error).c_str());
  return exits::usage;
}

} // namespace covey::client
