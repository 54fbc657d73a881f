#include "covey/runtime/startup/spare_ports.hpp"

#include "covey/messages/network/socket.hpp"
#include "covey/runtime/config/config_shortcuts.hpp"

#include <cerrno>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace covey::runtime {

namespace {

/// The defaults of the two ports are this far apart.
constexpr uint16_t max_spare_ports = 100;

/// A node listens only after it has opened its store. Until then, a name in the
/// kernel's abstract namespace keeps nodes that start together from choosing
/// the same port. The process holds the name until it ends.
bool reserve_port(const std::string& host, uint16_t port) {
  if (network::listen_error(host, port) == EADDRINUSE)
    return false;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ("coveyd " + std::to_string(port) + ' ' + host)
    .copy(&address.sun_path[1], sizeof(address.sun_path) - 1);
  auto holder = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (::bind(holder, reinterpret_cast<sockaddr*>(&address), sizeof(address))
      == 0)
    return true;
  auto is_reserved = errno == EADDRINUSE;
  ::close(holder);
  return !is_reserved;
}

/// `usual` if there is no other.
uint16_t first_free_port(const node_config& config, const std::string& host,
                         uint16_t usual) {
  const std::set<uint16_t> own{
    config.node.port,           config.http.port,
    config.redis.port,          config.redis.cluster_port,
    config.redis.sentinel_port, config.memcached.port,
    config.dynamodb.port};
  for (auto port = usual; port < usual + max_spare_ports; ++port)
    if ((port == usual || own.count(port) == 0) && reserve_port(host, port))
      return port;
  return usual;
}

} // namespace

parse_result parse_with_spare_ports(int argc, const char* const* argv) {
  auto result = parse_node_config(argc, argv);
  if (!result.config || result.verify || result.config->has_file
      || !is_single_node(*result.config) || result.config->dynamodb.port == 0)
    return result;
  const auto& config = *result.config;
  std::vector<std::string> flags;
  std::vector<std::string> warnings;
  auto choose
    = [&](const std::string& setting, const std::string& host, uint16_t usual) {
        if (usual == 0 || config.written_settings.count(setting) > 0)
          return;
        auto port = first_free_port(config, host, usual);
        if (port == usual)
          return;
        flags.push_back("--" + setting + '=' + std::to_string(port));
        warnings.push_back("port " + std::to_string(usual) + " is in use, so "
                           + setting + " is " + std::to_string(port)
                           + " for this run; set it to keep one port");
      };
  // A port mapping leads to the usual port.
  if (config.node.announce_port == 0)
    choose("node.port", listen_host(config.node), config.node.port);
  choose("http.port", config.http.address, config.http.port);
  if (flags.empty())
    return result;
  std::vector<const char*> arguments{argv, argv + argc};
  for (const auto& flag : flags)
    arguments.push_back(flag.c_str());
  result
    = parse_node_config(static_cast<int>(arguments.size()), arguments.data());
  if (result.config)
    result.config->warnings.insert(result.config->warnings.end(),
                                   warnings.begin(), warnings.end());
  return result;
}

} // namespace covey::runtime
