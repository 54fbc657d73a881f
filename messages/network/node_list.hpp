// The nodes of `covey certs`, `coveyd --join` and a certificate directory.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::network {

struct listed_node {
  /// Empty if the text has none.
  std::string name;
  std::string host;
  /// 0 if the text has none.
  uint16_t port = 0;

  /// "HOST:PORT", with the default port for 0.
  std::string address() const;
};

/// Reads "[NAME=]HOST[:PORT]", with an IPv6 address in square brackets.
std::optional<listed_node> parse_listed_node(std::string_view text);

/// The words of a list file, without a byte-order mark and without comments,
/// which start with # or ;. Empty if the file cannot be read.
std::vector<std::string> read_list_entries(const std::string& path);

/// Has one "NAME=HOST:PORT" on each line.
inline constexpr const char* node_list_file = "nodes";

/// Empty if the directory has no list. Sets `error` if the list is malformed.
std::vector<listed_node> read_node_list(const std::string& directory,
                                        std::string& error);

} // namespace covey::network
