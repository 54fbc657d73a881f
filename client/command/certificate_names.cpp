#include "covey/client/command/certificate_names.hpp"

#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/base/text.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>

namespace covey::client {

namespace {

/// One spelling for each name and address.
std::string canonical_host(const std::string& host) {
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(AF_INET6, host.c_str(), &address) != 1)
    return core::lower(host);
  return ::inet_ntop(AF_INET6, &address, text.data(), text.size());
}

/// Reads "[NAME=]HOST". The host may start with "*.", and an IPv6 address needs
/// no brackets.
std::optional<network::listed_node> parse_host_entry(const std::string& entry) {
  auto equals = entry.find('=');
  auto name = equals == std::string::npos ? "" : entry.substr(0, equals);
  auto host = entry.substr(equals + 1);
  std::string wildcard = host.rfind("*.", 0) == 0 ? "*." : "";
  auto is_bare_ipv6 = host.find(':') != std::string::npos && host[0] != '[';
  auto x = network::parse_listed_node(
    is_bare_ipv6 ? '[' + host + ']' : host.substr(wildcard.size()));
  if (!x || !x->name.empty() || x->port != 0
      || (equals != std::string::npos && !core::is_name(name)))
    return std::nullopt;
  return network::listed_node{name, wildcard + canonical_host(x->host), 0};
}

} // namespace

std::string certificate_names::load(const std::string& directory,
                                    const folder_certificates& existing) {
  std::string error;
  for (auto& x : network::read_node_list(directory, error))
    nodes[x.name] = x;
  auto path = directory + '/' + host_list_file;
  auto has_list = file_exists(path);
  // An unreadable list must not pass for an empty one.
  for (const auto& file : {path, directory + '/' + network::node_list_file})
    if (error.empty() && file_exists(file))
      ini::read_text_file(file, error);
  if (!error.empty())
    return error;
  auto entries = network::read_list_entries(path);
  for (size_t i = 0; i < entries.size(); ++i)
    if (!add_host(entries[i]).empty())
      return path + ": entry " + std::to_string(i + 1)
             + " is not HOST or NAME=HOST in plain ASCII; correct it";
  return learn(existing, !has_list);
}

std::string certificate_names::learn(const folder_certificates& existing,
                                     bool guesses_shared) {
  std::map<std::string, std::vector<std::string>> owners;
  size_t node_count = 0;
  for (const auto& [name, x] : existing) {
    if (!x.facts.is_node || !core::is_name(name))
      continue;
    ++node_count;
    for (const auto& host : surplus_in(name, x.facts))
      owners[host].push_back(name);
  }
  for (const auto& [host, names] : owners) {
    if (!parse_host_entry(host) || host.find('=') != std::string::npos)
      return names.front() + ".crt has the name '" + host
             + "', which is not a host name; move the file away";
    // A node that the list lacks has its own address among these names.
    auto is_only_node = node_count == 1 && nodes.count(names.front()) != 0;
    if (guesses_shared && (names.size() > 1 || is_only_node))
      hosts_[""].insert(host);
    else
      for (const auto& name : names)
        hosts_[name].insert(host);
  }
  return {};
}

std::string certificate_names::add_host(const std::string& entry) {
  auto x = parse_host_entry(entry);
  if (!x)
    return "--host '" + entry + "' is not a host name or an IP address";
  hosts_[x->name].insert(x->host);
  return {};
}

std::string certificate_names::drop_host(const std::string& entry) {
  auto x = parse_host_entry(entry);
  size_t dropped = 0;
  for (auto& [name, hosts] : hosts_)
    if (x && (x->name.empty() || x->name == name))
      dropped += hosts.erase(x->host);
  if (dropped == 0)
    return "--drop-host '" + entry + "' is not in the file " + host_list_file
           + ", which has the names that --host has added";
  return {};
}

std::vector<std::string>
certificate_names::hosts_of(const std::string& node) const {
  std::set<std::string> result{canonical_host(node)};
  if (auto i = nodes.find(node); i != nodes.end())
    result.insert(canonical_host(i->second.host));
  for (const auto& name : {std::string{}, node})
    if (auto i = hosts_.find(name); i != hosts_.end())
      result.insert(i->second.begin(), i->second.end());
  return {result.begin(), result.end()};
}

std::vector<std::string> certificate_names::missing_in(
  const std::string& node,
  const network::certificate_facts& certificate) const {
  auto result = hosts_of(node);
  for (const auto& host : certificate.hosts)
    result.erase(
      std::remove(result.begin(), result.end(), canonical_host(host)),
      result.end());
  return result;
}

std::vector<std::string> certificate_names::surplus_in(
  const std::string& node,
  const network::certificate_facts& certificate) const {
  std::set<std::string> result;
  for (const auto& host : certificate.hosts)
    result.insert(canonical_host(host));
  for (const auto& host : hosts_of(node))
    result.erase(host);
  for (const auto* host : {"localhost", "127.0.0.1", "::1"})
    result.erase(host);
  return {result.begin(), result.end()};
}

std::string certificate_names::nodes_text() const {
  std::string result;
  for (const auto& [name, x] : nodes)
    result.append(name).append("=").append(x.address()).append("\n");
  return result;
}

std::string certificate_names::hosts_text() const {
  std::string result;
  for (const auto& [name, hosts] : hosts_)
    for (const auto& host : hosts)
      result.append(name)
        .append(name.empty() ? "" : "=")
        .append(host)
        .append("\n");
  return result;
}

} // namespace covey::client
