#include "covey/runtime/config/config_shortcuts.hpp"

#include "covey/messages/network/node_list.hpp"
#include "covey/messages/network/socket.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <algorithm>
#include <iterator>
#include <unistd.h>

namespace covey::runtime {

namespace {

using network::listed_node;
using listed_nodes = std::vector<listed_node>;
using setting_map = std::map<std::string, std::string>;

// A single preset leaves `serves` empty, so that it founds the same epoch as in
// release 0.4.

void bind_linearizable(const std::string& name, const std::string& port,
                       setting_map& out) {
  out["keyspaces." + name + ".serves"] = port;
  // The default depends on whether all members have started by then.
  out["keyspaces." + name + ".stale-reads"] = "auto";
}

void add_redis_preset(bool is_combined, setting_map& out) {
  constexpr int databases = 16;
  out["redis.port"] = "6379";
  out["redis.cluster"] = "false";
  out["limits.value-bytes"] = "16777216";
  for (int i = 0; i < databases; ++i) {
    auto name = i == 0 ? "default" : "db" + std::to_string(i);
    out["redis.databases"] += name + ',';
    out["keyspaces." + name + ".policy"] = "linearizable";
    if (is_combined)
      bind_linearizable(name, "redis:" + std::to_string(i), out);
  }
}

void add_memcached_preset(bool is_combined, setting_map& out) {
  out["memcached.port"] = "11211";
  if (!is_combined) {
    out["keyspaces.default.policy"] = "cache";
    return;
  }
  out["memcached.keyspace"] = "memcached";
  out["keyspaces.memcached.policy"] = "cache";
  out["keyspaces.memcached.serves"] = "memcached";
}

void add_dynamodb_preset(bool is_combined, setting_map& out) {
  out["dynamodb.port"] = "8000";
  out["keyspaces.dynamodb.policy"] = "linearizable";
  out["keyspaces.dynamodb.ordered"] = "true";
  out["keyspaces.dynamodb.splits"] = "auto";
  if (is_combined)
    bind_linearizable("dynamodb", "dynamodb", out);
}

template <class Predicate>
listed_nodes nodes_where(const listed_nodes& all, Predicate applies) {
  listed_nodes result;
  std::copy_if(all.begin(), all.end(), std::back_inserter(result), applies);
  return result;
}

/// Completes an entry of --join from the list of the certificates.
std::optional<listed_node> founder_of(const std::string& text,
                                      const listed_nodes& certified) {
  auto x = network::parse_listed_node(text);
  if (!x || !x->name.empty())
    return x;
  if (certified.empty())
    return listed_node{x->host, x->host, x->port};
  auto found = nodes_where(certified, [&x](const listed_node& y) {
    return (y.host == x->host || y.name == x->host)
           && (x->port == 0 || y.port == x->port);
  });
  return found.size() == 1 ? std::optional{found.front()} : std::nullopt;
}

/// By its name, by the only key in the directory, or by a local address.
listed_nodes candidates_for_self(const config_draft& draft,
                                 const std::string& certs, listed_nodes all) {
  if (draft.given.count("node.name") != 0)
    return nodes_where(all, [&draft](const listed_node& x) {
      return x.name == draft.config.node.name;
    });
  if (!certs.empty())
    all = nodes_where(all, [&certs](const listed_node& x) {
      return ::access((certs + '/' + x.name + ".key").c_str(), F_OK) == 0;
    });
  if (!certs.empty() && all.size() == 1)
    return all;
  return nodes_where(all, [](const listed_node& x) {
    return network::can_listen(x.host, 0);
  });
}

void add_own_settings(const listed_node& self, const std::string& certs,
                      setting_map& out) {
  out["node.name"] = self.name;
  if (!self.host.empty())
    out["node.address"] = self.host;
  if (self.port != 0)
    out["node.port"] = std::to_string(self.port);
  // A machine's own name often resolves to a loopback address.
  if (!self.host.empty() && !is_loopback(self.host))
    out["node.listen-address"]
      = self.host.find(':') == std::string::npos ? "0.0.0.0" : "::";
  if (certs.empty())
    return;
  out["security.ca-file"] = certs + "/ca.crt";
  out["security.certificate"] = certs + '/' + self.name + ".crt";
  out["security.key"] = certs + '/' + self.name + ".key";
  out["security.client-certificate"] = "optional";
}

} // namespace

implied_settings preset_settings(const text_list& names) {
  const std::set<std::string> distinct{names.begin(), names.end()};
  auto is_combined = distinct.size() > 1;
  setting_map out{{"redis.port", "0"},
                  {"keyspaces.default.policy", "siblings"}};
  if (is_combined)
    out["http.port"] = "7201";
  for (const auto& name : distinct)
    if (name == "redis")
      add_redis_preset(is_combined, out);
    else if (name == "memcached")
      add_memcached_preset(is_combined, out);
    else if (name == "dynamodb")
      add_dynamodb_preset(is_combined, out);
    else
      return {{},
              "the preset \"" + name
                + "\" is unknown; use redis, memcached or dynamodb, or several "
                  "of them with commas"};
  return {out, {}};
}

implied_settings machine_settings(const config_draft& draft,
                                  const std::string& certs,
                                  const text_list& join) {
  implied_settings result;
  if (!certs.empty() && ::access((certs + "/ca.crt").c_str(), R_OK) != 0)
    return {{},
            "--certs: cannot read " + certs
              + "/ca.crt; name a directory of 'covey certs'"};
  if (!join.empty()
      && !(draft.config.cluster.members.empty()
           && draft.config.cluster.join.empty()))
    return {
      {},
      "--join replaces cluster.members and cluster.join; omit these settings"};
  const auto certified = certs.empty()
                           ? listed_nodes{}
                           : network::read_node_list(certs, result.error);
  if (!result.error.empty())
    return result;
  auto all = certified;
  for (const auto& text : join) {
    auto x = founder_of(text, certified);
    if (!x)
      return {{},
              "--join: " + to_string(text)
                + " is not the host of exactly one node; write it as for "
                  "'covey certs', or as NAME=HOST:PORT"};
    result.values["cluster.members"] += x->name + '=' + x->address() + ',';
    result.values["cluster.join"] += x->address() + ',';
    all = nodes_where(all, [&x](const listed_node& y) {
      return y.name != x->name;
    });
    all.push_back(*x);
  }
  auto found = candidates_for_self(draft, certs, all);
  if (found.empty() && draft.given.count("node.name") != 0)
    found.push_back({draft.config.node.name, {}, 0});
  if (found.size() != 1)
    return {{},
            std::string{"cannot tell which node this is, because "}
              + (found.empty() ? "none of the nodes has" : "several nodes have")
              + " an address of this machine"
              + (certs.empty() ? "" : " and a key in " + certs)
              + "; add --node.name=NAME"};
  add_own_settings(found.front(), certs, result.values);
  return result;
}

} // namespace covey::runtime
