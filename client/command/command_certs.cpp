// covey certs: a private CA, and certificates for nodes and users.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/name.hpp"
#include "covey/messages/network/issuing.hpp"
#include "covey/messages/network/node_list.hpp"

#include <cstdio>
#include <filesystem>
#include <set>

namespace covey::client {

namespace {

/// Each step returns an error, or nothing.
class certificate_directory {
public:
  explicit certificate_directory(const options& opts)
    : opts_(opts), folder_(opts.certs.directory + '/') {}

  std::string run() {
    for (auto step : {&certificate_directory::plan_nodes,
                      &certificate_directory::plan_clients,
                      &certificate_directory::open_authority,
                      &certificate_directory::write_node_list,
                      &certificate_directory::issue_all})
      if (auto error = (this->*step)(); !error.empty())
        return error;
    return {};
  }

private:
  std::string plan_nodes() {
    std::string error;
    for (const auto& x : network::read_node_list(opts_.certs.directory, error))
      addresses_[x.name] = x.address();
    std::vector<std::string> shared_hosts;
    for (const auto& text : opts_.certs.hosts)
      if (auto x = network::parse_listed_node(text);
          x && x->name.empty() && x->port == 0)
        shared_hosts.push_back(x->host);
      else
        return "--host '" + text + "' is not a host name or an IP address";
    for (const auto& text : opts_.certs.nodes) {
      auto x = network::parse_listed_node(text);
      if (!x || x->name.empty())
        return "'" + text
               + "' is not NAME=HOST or NAME=HOST:PORT, as in n1=10.0.0.1";
      if (x->name == "ca" || x->name == "admin" || hosts_.count(x->name) != 0)
        return "the name " + x->name
               + " is reserved or given twice; choose another";
      if (std::exchange(addresses_[x->name], x->address()) != x->address()
          && has_files(x->name))
        return x->name
               + " has a certificate already, which may not be valid for "
               + x->host + "; move its .crt and .key files away first";
      auto& hosts = hosts_[x->name] = shared_hosts;
      hosts.insert(hosts.end(), {x->name, x->host});
    }
    std::set<std::string> distinct;
    for (const auto& [name, address] : addresses_)
      if (!distinct.insert(address).second)
        return "two nodes have the address " + address
               + "; give them different ports, or remove a retired node from "
               + folder_ + network::node_list_file;
    return error;
  }

  std::string plan_clients() {
    if (hosts_.empty() && opts_.certs.clients.empty())
      return "name the nodes, as in n1=10.0.0.1, or a user with --client";
    if (!has_files("ca"))
      hosts_["admin"];
    for (const auto& name : opts_.certs.clients) {
      // A node's certificate has all rights, and must not pass for a user's.
      if (!core::is_name(name) || name == "ca" || addresses_.count(name) != 0)
        return "'" + name
               + "' is no valid user name, or is the name of the CA or a node; "
                 "choose another";
      hosts_[name];
    }
    return {};
  }

  std::string open_authority() {
    std::string error;
    if (has_files("ca")) {
      authority_ = {read_secret_file(folder_ + "ca.crt", error).value_or(""),
                    read_secret_file(folder_ + "ca.key", error).value_or("")};
      return error.empty() ? error
                           : error + "; run the command where the CA's key is";
    }
    std::error_code ignored;
    std::filesystem::create_directories(folder_, ignored);
    auto created = network::create_authority();
    if (!created)
      return "OpenSSL cannot create a CA; check its configuration";
    authority_ = *created;
    return store("ca", authority_);
  }

  std::string write_node_list() {
    std::string text;
    for (const auto& [name, address] : addresses_)
      text.append(name).append("=").append(address).append("\n");
    auto path = folder_ + network::node_list_file;
    std::error_code code;
    std::filesystem::remove(path + ".new", code);
    if (auto error = create_public_file(path + ".new", text); !error.empty())
      return error;
    std::filesystem::rename(path + ".new", path, code);
    return code ? "cannot write '" + path + "': " + code.message() : "";
  }

  std::string issue_all() {
    for (const auto& [name, hosts] : hosts_) {
      if (has_files(name)) {
        print("kept " + name
              + "; to renew it, move its .crt and .key files away\n");
        continue;
      }
      auto issued = network::issue_certificate(authority_, name, hosts);
      if (!issued)
        return "cannot sign with " + folder_
               + "ca.key; check that it belongs to the first certificate in "
                 "ca.crt";
      if (auto error = store(name, *issued); !error.empty())
        return error;
      print((hosts.empty() ? "created user certificate "
                           : "created node certificate ")
            + name + ", valid for " + std::to_string(network::certificate_days)
            + " days\n");
    }
    if (!opts_.certs.nodes.empty())
      print(
        "Copy ca.crt, nodes, and its own .crt and .key files to each node.\n"
        "Keep ca.key off the nodes: anyone who has it can join the cluster.\n");
    return {};
  }

  bool has_files(const std::string& name) const {
    return file_exists(folder_ + name + ".crt")
           || file_exists(folder_ + name + ".key");
  }

  static std::string create_public_file(const std::string& path,
                                        const std::string& text) {
    auto error = create_secret_file(path, text);
    if (std::error_code ignored; error.empty())
      std::filesystem::permissions(path, std::filesystem::perms{0644}, ignored);
    return error;
  }

  std::string store(const std::string& name, const network::pem_pair& x) const {
    auto error = create_secret_file(folder_ + name + ".key", x.key);
    return error.empty()
             ? create_public_file(folder_ + name + ".crt", x.certificate)
             : error;
  }

  const options& opts_;
  std::string folder_;
  /// Of all nodes, by name.
  std::map<std::string, std::string> addresses_;
  /// Of the requested certificates, by name. A user's has none.
  std::map<std::string, std::vector<std::string>> hosts_;
  network::pem_pair authority_;
};

} // namespace

int run_certs(const options& opts) {
  auto error = certificate_directory{opts}.run();
  if (error.empty())
    return exits::done;
  std::fprintf(stderr, "covey: certs: %s.\n", for_terminal(error).c_str());
  return exits::usage;
}

} // namespace covey::client
