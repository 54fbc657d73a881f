// From the sections [cluster], [node] and [keyspaces] to an epoch.

#pragma once

#include "covey/runtime/config/config_schema.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::runtime {

/// Parses an entry of `cluster.members` into `result`, without an id:
/// "n1=127.0.0.1:7101 rack=r1 dc=dc1 weight=1", where all after the port may
/// be left out. A numeric IPv6 address stands in square brackets.
/// Returns what is wrong with the text, or an empty string.
std::string parse_member(std::string_view text, core::member& result);

/// Parses "HOST:PORT", a numeric IPv6 address in square brackets.
std::optional<node_address> parse_address(std::string_view text);

/// The reverse of `parse_address`.
std::string address_text(const node_address& x);

/// True for what may be a host name or an IP address.
bool is_host(std::string_view x);

/// True for addresses that only processes of this machine can reach.
bool is_loopback(const std::string& address);

/// Fills in what [node] leaves to the members' list, builds the epoch and
/// checks what concerns several knobs. Returns one line for each problem.
std::vector<std::string> complete(config_draft& draft);

} // namespace covey::runtime
