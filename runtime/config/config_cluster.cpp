#include "covey/runtime/config/config_cluster.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/base/parsing.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <optional>
#include <utility>

namespace covey::runtime {

namespace {

std::string bracketed(const std::string& host) {
  return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

/// Reads "n1=127.0.0.1:7101".
bool parse_name_and_address(std::string_view word, core::member& result) {
  auto equals = word.find('=');
  if (equals == std::string_view::npos)
    return false;
  auto address = parse_address(word.substr(equals + 1));
  if (!core::is_name(word.substr(0, equals)) || !address)
    return false;
  result.name = word.substr(0, equals);
  result.host = std::move(address->host);
  result.port = address->port;
  return true;
}

/// Reads one of the words after the address.
bool parse_property(std::string_view word, core::member& result) {
  auto equals = std::min(word.find('='), word.size());
  auto key = word.substr(0, equals);
  auto value = word.substr(std::min(equals + 1, word.size()));
  if (key == "weight") {
    auto weight = core::to_number<uint32_t>(value, 1, 64);
    result.weight = weight.value_or(0);
    return weight.has_value();
  }
  if (!core::is_name(value) || (key != "rack" && key != "dc"))
    return false;
  (key == "rack" ? result.rack : result.data_centre) = value;
  return true;
}

} // namespace

std::string parse_member(std::string_view text, core::member& result) {
  node_section defaults;
  result = {};
  result.rack = defaults.rack;
  result.data_centre = defaults.data_centre;
  auto rest = text;
  if (!parse_name_and_address(core::take_word(rest), result))
    return "does not start with NAME=HOST:PORT, as in n1=127.0.0.1:7101";
  std::vector<std::string_view> seen;
  for (auto word = core::take_word(rest); !word.empty();
       word = core::take_word(rest)) {
    auto key = word.substr(0, word.find('='));
    if (std::find(seen.begin(), seen.end(), key) != seen.end())
      return "specifies " + std::string{key} + " twice";
    seen.push_back(key);
    if (!parse_property(word, result))
      return "has \"" + std::string{word}
             + "\" after the address; only rack=NAME, dc=NAME and weight=1 to "
               "64 are allowed";
  }
  return {};
}

std::optional<node_address> parse_address(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return std::nullopt;
  auto host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return std::nullopt;
  auto port = core::to_number<uint16_t>(text.substr(colon + 1), 1);
  if (!is_host(host) || !port)
    return std::nullopt;
  return node_address{std::string{host}, *port};
}

std::string address_text(const node_address& x) {
  return bracketed(x.host) + ":" + std::to_string(x.port);
}

bool is_host(std::string_view x) {
  return !x.empty() && x.size() <= 255
         && x.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "abcdefghijklmnopqrstuvwxyz0123456789.:-_%")
              == std::string_view::npos;
}

bool is_loopback(const std::string& address) {
  in_addr v4{};
  in6_addr v6{};
  if (inet_pton(AF_INET, address.c_str(), &v4) == 1)
    return ntohl(v4.s_addr) >> 24 == 127;
  if (inet_pton(AF_INET6, address.c_str(), &v6) == 1)
    return IN6_IS_ADDR_LOOPBACK(&v6);
  return address == "localhost";
}

} // namespace covey::runtime
