#include "covey/runtime/startup/welcome.hpp"

#include "covey/runtime/config/config_addresses.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <spdlog/fmt/fmt.h>

#include <filesystem>
#include <system_error>

namespace covey::runtime {

std::string welcome_text(const node_config& config) {
  const auto& node = config.node;
  const auto& redis = config.redis;
  const auto& http = config.http;
  auto uses_tls = !config.security.certificate.empty();
  auto result = fmt::format("Node {} is ready.\n", node.name);
  auto add_port = [&](const char* label, const node_address& at,
                      const std::string& command) {
    result += fmt::format("  {:<16}{:<17} {}\n", label, address_text(at),
                          uses_tls ? "(TLS)" : command);
  };
  node_address native{node.address, announced_port(node)};
  add_port("Native port", native,
           "covey --node " + address_text(native) + " status");
  if (redis.port != 0) {
    node_address at{redis.announce_address, announced_port(redis)};
    if (at.host.empty())
      at.host = node.address;
    add_port("Redis port", at,
             fmt::format("redis-cli -h {} -p {}", at.host, at.port));
  }
  if (auto port = config.memcached.port; port != 0) {
    const auto& listening = listen_host(node, config.memcached);
    node_address at{is_wildcard(listening) ? node.address : listening, port};
    add_port("Memcached port", at, "memcstat --servers=" + address_text(at));
  }
  if (auto port = config.dynamodb.port; port != 0) {
    const auto& listening = listen_host(node, config.dynamodb);
    node_address at{is_wildcard(listening) ? node.address : listening, port};
    add_port("DynamoDB port", at,
             "aws dynamodb list-tables --region us-east-1 --no-sign-request "
             "--endpoint-url http://"
               + address_text(at));
  }
  if (http.port != 0) {
    const auto& host = is_wildcard(http.address) ? node.address : http.address;
    result += fmt::format("  {:<16}{}://{}/\n", "Console",
                          http.tls ? "https" : "http",
                          address_text({host, http.port}));
  }
  std::error_code code;
  auto directory = std::filesystem::canonical(node.data_directory, code);
  return result
         + fmt::format("  {:<16}{}\n", "Data directory",
                       code ? node.data_directory : directory.string());
}

} // namespace covey::runtime
