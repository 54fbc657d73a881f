// The addresses and host names that belong into the certificate of each node.

#pragma once

#include "covey/client/common/folder_certificates.hpp"
#include "covey/messages/network/node_list.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace covey::client {

/// Has a "HOST" for all nodes, or a "NAME=HOST" for one, on each line.
inline constexpr const char* host_list_file = "hosts";

/// The contents of the files `nodes` and `hosts`. Methods that return a string
/// return an error, or nothing.
class certificate_names {
public:
  /// Reads both files, and adds the further names in the nodes' certificates.
  /// Earlier releases wrote no `hosts`. Without it, a name counts for all nodes
  /// if two certificates have it, or if there is only one.
  std::string load(const std::string& directory,
                   const folder_certificates& existing);

  /// Both take an entry as the file `hosts` has it.
  std::string add_host(const std::string& entry);
  std::string drop_host(const std::string& entry);

  /// What the node's certificate must be valid for, apart from loopback.
  std::vector<std::string> hosts_of(const std::string& node) const;
  /// Those of `hosts_of` that the certificate lacks.
  std::vector<std::string>
  missing_in(const std::string& node,
             const network::certificate_facts& certificate) const;
  /// The names of the certificate that `hosts_of` lacks.
  std::vector<std::string>
  surplus_in(const std::string& node,
             const network::certificate_facts& certificate) const;

  std::string nodes_text() const;
  std::string hosts_text() const;

  /// By name.
  std::map<std::string, network::listed_node> nodes;

private:
  std::string learn(const folder_certificates& existing, bool guesses_shared);

  /// By node. Those under the empty name are for all nodes.
  std::map<std::string, std::set<std::string>> hosts_;
};

} // namespace covey::client
