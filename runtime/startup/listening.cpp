#include "covey/runtime/startup/listening.hpp"

#include "covey/messages/network/socket.hpp"

#include <cerrno>

namespace covey::runtime {

namespace {

storage::failure diagnose_port(const std::string& address, uint16_t port,
                               const char* address_setting,
                               const char* port_setting) {
  constexpr auto transient = storage::failure_kind::passing;
  auto what = "cannot listen on " + address + ":" + std::to_string(port);
  if (auto why = network::why_unknown(address); !why.empty())
    return {transient, what + ": the host name " + address
                         + " cannot be resolved (" + why
                         + "): retry once the name resolves, or change "
                         + address_setting};
  switch (network::listen_error(address, port)) {
    case EADDRINUSE:
      return what + ": the address is in use; stop the other process or change "
             + port_setting;
    case EACCES:
      return what + ": permission denied; grant CAP_NET_BIND_SERVICE or change "
             + port_setting;
    case EADDRNOTAVAIL:
      return {transient, what
                           + ": no network interface has this address; retry "
                             "once the network is up, or change "
                           + address_setting};
    default:
      return {transient, what + ": retry; if the error persists, check "
                           + address_setting + " and the open file limit"};
  }
}

const char* listen_setting(const node_section& node) {
  return node.listen_address.empty() ? "node.address" : "node.listen-address";
}

} // namespace

storage::failure why_not_listening(const node_section& node) {
  return diagnose_port(listen_host(node), node.port, listen_setting(node),
                       "node.port");
}

storage::failure why_not_listening(const http_section& http) {
  return diagnose_port(http.address, http.port, "http.address", "http.port");
}

storage::failure why_not_listening(const node_section& node,
                                   const redis_section& redis) {
  return diagnose_port(listen_host(node, redis), redis.port,
                       redis.listen_address.empty() ? listen_setting(node)
                                                    : "redis.listen-address",
                       "redis.port");
}

storage::failure why_not_listening(const node_section& node,
                                   const memcached_section& memcached) {
  return diagnose_port(listen_host(node, memcached), memcached.port,
                       memcached.listen_address.empty()
                         ? listen_setting(node)
                         : "memcached.listen-address",
                       "memcached.port");
}

storage::failure why_not_listening(const node_section& node,
                                   const dynamodb_section& dynamodb) {
  return diagnose_port(listen_host(node, dynamodb), dynamodb.port,
                       dynamodb.listen_address.empty()
                         ? listen_setting(node)
                         : "dynamodb.listen-address",
                       "dynamodb.port");
}

storage::failure why_no_other_port(const node_config& config, uint16_t port,
                                   const char* setting) {
  return diagnose_port(listen_host(config.node, config.redis), port,
                       "redis.listen-address", setting);
}

bool can_open_ports(const node_config& config, storage::failure& error) {
  const auto& node = config.node;
  if (!network::can_listen(listen_host(node), node.port)) {
    error = why_not_listening(node);
    return false;
  }
  auto can_open = [&](const auto& section) {
    auto is_free
      = section.port == 0
        || network::can_listen(listen_host(node, section), section.port);
    if (!is_free)
      error = why_not_listening(node, section);
    return is_free;
  };
  for (auto [port, setting] :
       {std::pair{config.redis.sentinel_port, "redis.sentinel-port"},
        {config.is_cluster_port_implied ? 0 : config.redis.cluster_port,
         "redis.cluster-port"}})
    if (port != 0
        && !network::can_listen(listen_host(node, config.redis), port)) {
      error = why_no_other_port(config, port, setting);
      return false;
    }
  return can_open(config.redis) && can_open(config.memcached)
         && can_open(config.dynamodb);
}

} // namespace covey::runtime
