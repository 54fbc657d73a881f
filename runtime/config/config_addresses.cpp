#include "covey/runtime/config/config_addresses.hpp"

#include "covey/runtime/config/config_cluster.hpp"

#include <arpa/inet.h>

namespace covey::runtime {

namespace {

bool is_ip_address(const std::string& x) {
  in6_addr parsed{};
  return inet_pton(AF_INET, x.c_str(), &parsed) == 1
         || inet_pton(AF_INET6, x.c_str(), &parsed) == 1;
}

// Each of these returns what is wrong with `address`, or an empty string.

std::string host_problem(const std::string& address) {
  return is_host(address) ? "" : "is not a host name or an IP address";
}

std::string advertised_problem(const std::string& address) {
  if (is_wildcard(address))
    return "is a wildcard address; specify the address that peers and clients "
           "connect to, and put the wildcard in listen-address";
  return host_problem(address);
}

std::string listen_problem(const std::string& address,
                           const security_section& security) {
  auto has_tls = !security.certificate.empty();
  if (!is_host(address) || is_loopback(address) || security.insecure
      || (has_tls && security.tls == network::tls_mode::required))
    return host_problem(address);
  if (has_tls)
    return "is not a loopback address, and security.tls lets anyone connect "
           "without TLS; set it to required, or accept the risk with "
           "security.insecure = true";
  return "is not a loopback address, and without TLS anyone who can reach the "
         "port has full access; set security.certificate, key and ca-file, or "
         "accept the risk with security.insecure = true";
}

std::string http_problem(const std::string& address,
                         const security_section& security) {
  if (address != "localhost" && !is_ip_address(address))
    return "is not an IP address";
  return listen_problem(address, security);
}

} // namespace

std::vector<std::string> address_problems(const node_config& config) {
  std::vector<std::string> result;
  auto report = [&](const std::string& setting, const std::string& address,
                    const std::string& problem) {
    if (!problem.empty())
      result.push_back(setting + " = " + to_string(address) + " " + problem);
  };
  const auto& node = config.node;
  const auto& redis = config.redis;
  const auto& http = config.http;
  report("node.address", node.address, advertised_problem(node.address));
  if (!node.listen_address.empty())
    report("node.listen-address", node.listen_address,
           listen_problem(node.listen_address, config.security));
  else if (result.empty())
    report("node.address", node.address,
           listen_problem(node.address, config.security));
  if (!redis.listen_address.empty())
    report("redis.listen-address", redis.listen_address,
           listen_problem(redis.listen_address, config.security));
  if (const auto& address = config.memcached.listen_address; !address.empty())
    report("memcached.listen-address", address,
           listen_problem(address, config.security));
  if (const auto& address = config.dynamodb.listen_address; !address.empty())
    report("dynamodb.listen-address", address,
           listen_problem(address, config.security));
  if (!redis.announce_address.empty())
    report("redis.announce-address", redis.announce_address,
           advertised_problem(redis.announce_address));
  report("http.address", http.address,
         http_problem(http.address, config.security));
  if (http.tls && config.security.certificate.empty())
    result.emplace_back("http.tls = true needs the node's certificate; set "
                        "security.certificate, key and ca-file");
  if (http.port == node.port && http.address == listen_host(node))
    result.push_back(
      "http.port = " + std::to_string(http.port)
      + " is already used by node.port; choose a different port");
  return result;
}

bool is_wildcard(const std::string& address) {
  return address == "0.0.0.0" || address == "::";
}

} // namespace covey::runtime
