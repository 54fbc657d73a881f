#include "covey/runtime/startup/welcome.hpp"

#include "covey/messages/network/socket.hpp"
#include "covey/runtime/config/config_addresses.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <spdlog/fmt/fmt.h>

#include <filesystem>
#include <string_view>
#include <system_error>

namespace covey::runtime {

namespace {

/// Collects the open ports of one node.
class port_list {
public:
  explicit port_list(const node_config& config)
    : config_(config), sockets_(network::listening_addresses()) {}

  /// Where clients find a port that listens at `host`.
  std::string reachable(const std::string& host) const {
    return is_wildcard(host) ? config_.node.address : host;
  }

  bool is_open(uint16_t port) const {
    return sockets_.count(port) > 0;
  }

  /// For a port that follows the section [security].
  void add(const char* name, const node_address& configured,
           const std::string& command) {
    const auto& security = config_.security;
    if (security.certificate.empty())
      add(name, configured, "plaintext", command);
    else if (security.tls == network::tls_mode::required)
      add(name, configured, "TLS", {});
    else
      add(name, configured, "TLS and plaintext", {});
  }

  void add(const char* name, node_address at, const char* transport,
           const std::string& example) {
    if (at.port == 0)
      return;
    // Two ports may have the same number at different addresses.
    if (sockets_.count(at.port) == 1)
      at.host = sockets_.find(at.port)->second;
    ports.push_back({name, std::move(at), transport, example});
  }

  std::vector<open_port> ports;

private:
  const node_config& config_;
  std::multimap<uint16_t, std::string> sockets_;
};

std::string port_remarks(const open_port& x) {
  return x.transport
         + std::string{is_wildcard(x.bound.host) ? ", all addresses" : ""};
}

} // namespace

std::vector<open_port> open_ports(const node_config& config) {
  const auto& node = config.node;
  const auto& redis = config.redis;
  const auto& http = config.http;
  port_list list{config};
  list.add("Native", {listen_host(node), node.port},
           "covey --node " + address_text({node.address, announced_port(node)})
             + " status");
  const auto& redis_host = listen_host(node, redis);
  list.add("Redis", {redis_host, redis.port},
           fmt::format("redis-cli -h {} -p {}",
                       redis.announce_address.empty()
                         ? list.reachable(redis_host)
                         : redis.announce_address,
                       announced_port(redis)));
  if (list.is_open(redis.cluster_port))
    list.add("Cluster", {redis_host, redis.cluster_port}, {});
  list.add("Sentinel", {redis_host, redis.sentinel_port}, {});
  node_address at{listen_host(node, config.memcached), config.memcached.port};
  list.add("Memcached", at,
           "memcstat --servers="
             + address_text({list.reachable(at.host), at.port}));
  at = {listen_host(node, config.dynamodb), config.dynamodb.port};
  list.add("DynamoDB", at,
           "aws dynamodb list-tables --region us-east-1 --no-sign-request "
           "--endpoint-url http://"
             + address_text({list.reachable(at.host), at.port}));
  list.add(
    "HTTP", {http.address, http.port}, http.tls ? "TLS" : "plaintext",
    fmt::format("{}://{}/", http.tls ? "https" : "http",
                address_text({list.reachable(http.address), http.port})));
  return std::move(list.ports);
}

std::string ports_summary(const std::vector<open_port>& ports) {
  std::string result;
  for (const auto& x : ports)
    result += fmt::format("{}{} ({} port, {})", result.empty() ? "" : ", ",
                          address_text(x.bound), x.name, port_remarks(x));
  return result;
}

std::string welcome_text(const node_config& config,
                         const std::vector<open_port>& ports) {
  const auto& node = config.node;
  auto result = fmt::format("Node {} is ready.\n", node.name);
  for (const auto& x : ports) {
    auto is_console = std::string_view{x.name} == "HTTP";
    auto text = x.example;
    if (text.empty() || is_wildcard(x.bound.host))
      text += (text.empty() ? "(" : "  (") + port_remarks(x) + ')';
    if (is_console)
      result += fmt::format("  {:<16}{}\n", "Console", text);
    else
      result
        += fmt::format("  {:<16}{:<17} {}\n", x.name + std::string{" port"},
                       address_text(x.bound), text);
  }
  std::error_code code;
  auto directory = std::filesystem::canonical(node.data_directory, code);
  return result
         + fmt::format("  {:<16}{}\n", "Data directory",
                       code ? node.data_directory : directory.string());
}

} // namespace covey::runtime
