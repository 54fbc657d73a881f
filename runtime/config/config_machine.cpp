#include "covey/runtime/config/config_machine.hpp"

#include "covey/core/base/name.hpp"
#include "covey/messages/network/node_list.hpp"
#include "covey/messages/network/socket.hpp"
#include "covey/runtime/config/config_addresses.hpp"
#include "covey/runtime/config/config_cluster.hpp"
#include "covey/storage/member_file.hpp"

#include <caf/io/network/interfaces.hpp>

#include <algorithm>
#include <iterator>
#include <unistd.h>

namespace covey::runtime {

namespace {

using network::listed_node;
using listed_nodes = std::vector<listed_node>;

template <class Predicate>
listed_nodes nodes_where(const listed_nodes& all, Predicate applies) {
  listed_nodes result;
  std::copy_if(all.begin(), all.end(), std::back_inserter(result), applies);
  return result;
}

std::optional<listed_node> node_named(const listed_nodes& all,
                                      const std::string& name) {
  for (const auto& x : all)
    if (x.name == name)
      return x;
  return std::nullopt;
}

/// Appends the nodes whose name and address are both new.
void add_distinct_nodes(listed_nodes& to, const listed_nodes& more) {
  for (const auto& x : more)
    if (std::none_of(to.begin(), to.end(), [&x](const listed_node& y) {
          return x.name == y.name || x.address() == y.address();
        }))
      to.push_back(x);
}

bool is_on_this_machine(const listed_node& x) {
  return network::can_listen(x.host, 0);
}

/// Stricter than the above: a machine that is booting, or that has a floating
/// address, lets a process listen on any address.
bool is_on_an_interface(const listed_node& x) {
  using namespace caf::io::network;
  auto own = interfaces::list_addresses({protocol::ipv4, protocol::ipv6});
  std::string ignored;
  auto found = network::resolve(x.host, ignored);
  return std::any_of(found.begin(), found.end(), is_loopback)
         || std::find_first_of(found.begin(), found.end(), own.begin(),
                               own.end())
              != found.end();
}

/// A node of which only the host is known.
listed_node named_after_host(listed_node x) {
  x.name = x.host.substr(0, core::max_name_size);
  std::replace(x.name.begin(), x.name.end(), ':', '-');
  return x;
}

class machine_resolver {
public:
  machine_resolver(const config_draft& draft, const std::string& certs)
    : draft_(draft), certs_(certs) {}

  implied_settings run(const text_list& join) {
    read_data_directory();
    std::string problem;
    if (!certs_.empty())
      certified_ = network::read_node_list(certs_, problem);
    if (!problem.empty())
      complain(problem);
    read_join(join);
    auto self = out_.error.empty() ? find_self() : std::nullopt;
    if (!self)
      return {{}, out_.error};
    if (!join.empty())
      add_cluster_settings(*self);
    auto is_self = [&self](const listed_node& x) {
      return x.name == self->name || x.address() == self->address();
    };
    out_.is_missing_from_join
      = !join.empty() && std::none_of(joined_.begin(), joined_.end(), is_self);
    add_own_settings(*self);
    return out_;
  }

private:
  bool is_given(const char* setting) const {
    return draft_.given.count(setting) != 0;
  }

  bool knows_cluster() const {
    return !members_.empty();
  }

  /// A mistake in the lists stops only a node that may found a cluster by them.
  void complain(const std::string& problem) {
    if (knows_cluster())
      out_.warnings.push_back(problem
                              + "; continuing with the members that the data "
                                "directory knows");
    else if (out_.error.empty())
      out_.error = problem;
  }

  /// The start reads the file again, and reports what is wrong with it.
  void read_data_directory() {
    storage::failure ignored;
    auto mark = storage::read_member(is_given("node.data-directory")
                                       ? draft_.config.node.data_directory
                                       : default_data_directory,
                                     ignored);
    if (!mark || !mark->epoch)
      return;
    for (const auto& m : mark->epoch->members) {
      if (m.id == mark->id)
        stored_name_ = m.name;
      if (m.id == mark->id || m.state != core::member_state::removed)
        members_.push_back({m.name, m.host, m.port});
    }
  }

  void read_join(const text_list& join) {
    text_list unlisted;
    for (const auto& text : join) {
      auto x = network::parse_listed_node(text);
      auto found = nodes_where(certified_, [&x](const listed_node& y) {
        return x && x->name.empty() && (y.host == x->host || y.name == x->host)
               && (x->port == 0 || y.port == x->port);
      });
      if (!x || found.size() > 1)
        complain("--join: " + to_string(text)
                 + " is not the host of exactly one node; write it as for "
                   "'covey certs', or as NAME=HOST:PORT");
      else if (!found.empty())
        joined_.push_back(found.front());
      else
        joined_.push_back(x->name.empty() ? named_after_host(*x) : *x);
      if (x && x->name.empty() && found.empty() && !certified_.empty())
        unlisted.push_back(text);
    }
    has_unlisted_ = !unlisted.empty();
    // The machine may have been replaced. No node has the name that it gets
    // here, so this list can join a cluster, but never found one.
    for (const auto& text : unlisted) {
      auto line = "--join: " + to_string(text) + " is not in " + certs_ + '/'
                  + network::node_list_file
                  + "; correct it, or omit it if that machine is gone";
      if (unlisted.size() == join.size())
        complain(line);
      else
        out_.warnings.push_back(std::move(line));
    }
  }

  /// Each node once, as --join has it or else as the certificates do.
  listed_nodes hints() const {
    auto result = joined_;
    for (const auto& x : certified_)
      if (!node_named(result, x.name))
        result.push_back(x);
    return result;
  }

  /// By its name, by the only key in the directory, or by a local address.
  listed_nodes candidates_for_self() const {
    auto all = hints();
    if (is_given("node.name") || !stored_name_.empty()) {
      const auto& name
        = is_given("node.name") ? draft_.config.node.name : stored_name_;
      return {node_named(all, name).value_or(listed_node{name, {}, 0})};
    }
    // A member that has lost its data still knows where the members were.
    for (const auto& x : members_)
      if (!certs_.empty() && !node_named(all, x.name))
        all.push_back(x);
    if (!certs_.empty())
      all = nodes_where(all, [this](const listed_node& x) {
        return ::access((certs_ + '/' + x.name + ".key").c_str(), F_OK) == 0;
      });
    return !certs_.empty() && all.size() == 1
             ? all
             : nodes_where(all, is_on_this_machine);
  }

  std::optional<listed_node> find_self() {
    auto found = candidates_for_self();
    if (found.size() == 1) {
      auto stored = node_named(members_, found.front().name);
      return stored ? locate_member(*stored) : found.front();
    }
    out_.error
      = std::string{"cannot tell which node this is, because "}
        + (found.empty() ? "none of the nodes has" : "several nodes have")
        + " an address of this machine"
        + (certs_.empty() ? "" : " and a key in " + certs_)
        + "; add --node.name=NAME";
    return std::nullopt;
  }

  /// The address of a member: explicit settings win over the hints.
  listed_node locate_member(const listed_node& stored) {
    for (const auto& text : draft_.config.cluster.members)
      if (core::member m;
          parse_member(text, m).empty() && m.name == stored.name)
        return {m.name, m.host,
                is_given("node.announce-port") ? uint16_t{0} : m.port};
    const auto& node = draft_.config.node;
    auto result = is_given("node.address")
                    ? node_named(hints(), stored.name).value_or(stored)
                    : follow_hints(stored);
    if (is_given("node.address"))
      result.host = node.address;
    if (is_given("node.port") || node.announce_port != 0)
      result.port = node.port;
    return result;
  }

  /// A hint moves a member only to an address that its machine really has.
  listed_node follow_hints(const listed_node& stored) {
    auto is_at_home = is_on_an_interface(stored);
    auto is_possible = [this, &stored, is_at_home](const listed_node& x) {
      auto holders = nodes_where(members_, [&](const listed_node& y) {
        return y.name != stored.name && y.address() == x.address();
      });
      return (holders.empty() || !is_at_home)
             && (!is_loopback(x.host) || is_loopback(stored.host))
             && is_on_an_interface(x);
    };
    auto is_own = [&stored](const listed_node& x) {
      return x.name == stored.name;
    };
    auto own = nodes_where(joined_, is_own);
    if (auto x = node_named(certified_, stored.name))
      own.push_back(*x);
    // Without certificates, --join has no names.
    auto unknown = nodes_where(joined_, [this](const listed_node& x) {
      return !node_named(members_, x.name) && !node_named(certified_, x.name);
    });
    if (!is_at_home)
      if (unknown = nodes_where(unknown, is_possible); unknown.size() == 1)
        own.push_back(
          {stored.name, unknown.front().host, unknown.front().port});
    for (const auto& x : own)
      if (is_possible(x))
        return x;
    own = nodes_where(own, [&stored](const listed_node& x) {
      return x.address() != stored.address();
    });
    if (!own.empty())
      out_.warnings.push_back(
        stored.name + " is listed at " + own.front().address()
        + ", which is no free network address of this machine, and stays at "
        + stored.address()
        + "; correct --join and the file 'nodes', or move the node with "
          "--node.address");
    return stored;
  }

  void add_cluster_settings(listed_node self) {
    auto founders = joined_;
    auto asked = joined_;
    if (has_unlisted_)
      for (const auto& x : certified_)
        if (!node_named(asked, x.name))
          asked.push_back(x);
    // These founders found nothing. They only tell where members may be, and
    // must form a valid list whatever the hints say.
    if (knows_cluster()) {
      if (auto port = draft_.config.node.announce_port; port != 0)
        self.port = port;
      founders = self.host.empty() ? listed_nodes{} : listed_nodes{self};
      add_distinct_nodes(founders,
                         nodes_where(hints(), [this](const listed_node& x) {
                           return !is_wildcard(x.host)
                                  && (node_named(members_, x.name)
                                      || node_named(joined_, x.name));
                         }));
      add_distinct_nodes(founders, members_);
      if (asked.empty())
        asked = members_;
    }
    for (const auto& x : founders)
      out_.values["cluster.members"] += x.name + '=' + x.address() + ',';
    for (const auto& x : asked)
      out_.values["cluster.join"] += x.address() + ',';
  }

  void add_own_settings(const listed_node& self) {
    auto& out = out_.values;
    out["node.name"] = self.name;
    if (!self.host.empty())
      out["node.address"] = self.host;
    if (self.port != 0)
      out["node.port"] = std::to_string(self.port);
    if (!self.host.empty() && !is_loopback(self.host)
        && !is_given("node.listen-address"))
      choose_listen_address(self.host);
    if (certs_.empty())
      return;
    out["security.ca-file"] = certs_ + "/ca.crt";
    out["security.certificate"] = certs_ + '/' + self.name + ".crt";
    out["security.key"] = certs_ + '/' + self.name + ".key";
    out["security.client-certificate"] = "optional";
  }

  /// A machine's own name often resolves to a loopback address, and its address
  /// may be that of a NAT. Only a node that requires TLS may therefore listen
  /// on all addresses.
  void choose_listen_address(const std::string& host) {
    const auto& security = draft_.config.security;
    if ((!certs_.empty() || !security.certificate.empty())
        && security.tls == network::tls_mode::required) {
      out_.values["node.listen-address"]
        = host.find(':') == std::string::npos ? "0.0.0.0" : "::";
      return;
    }
    std::string ignored;
    auto addresses = network::resolve(host, ignored);
    auto is_unreachable
      = !addresses.empty()
        && (is_loopback(addresses.front()) || !network::can_listen(host, 0));
    if (is_unreachable && !is_given("node.address"))
      out_.warnings.push_back(
        "without required TLS, the node listens only on " + addresses.front()
        + ", which is no network address of this machine; name one with "
          "--node.listen-address");
  }

  const config_draft& draft_;
  const std::string& certs_;
  implied_settings out_;
  /// As the data directory had them at the last start.
  listed_nodes members_;
  /// Empty unless the data directory is a member's.
  std::string stored_name_;
  /// From the file `nodes`.
  listed_nodes certified_;
  /// From --join, each with a name.
  listed_nodes joined_;
  /// Whether --join has a host that the file `nodes` lacks.
  bool has_unlisted_ = false;
};

} // namespace

implied_settings machine_settings(const config_draft& draft,
                                  const std::string& certs,
                                  const text_list& join) {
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
  return machine_resolver{draft, certs}.run(join);
}

} // namespace covey::runtime
