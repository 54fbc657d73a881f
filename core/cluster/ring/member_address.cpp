#include "covey/core/cluster/ring/member_address.hpp"

namespace covey::core {

std::string address_of(const member& m) {
  auto host
    = m.host.find(':') == std::string::npos ? m.host : "[" + m.host + "]";
  return host + ":" + std::to_string(m.port);
}

} // namespace covey::core
