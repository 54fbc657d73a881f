#include "covey/runtime/http/host_header.hpp"

#include "covey/core/base/text.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <absl/strings/match.h>
#include <arpa/inet.h>

namespace covey::runtime {

host_kind kind_of_host(std::string_view header) {
  auto is_bracketed = header.rfind('[', 0) == 0;
  header.remove_prefix(is_bracketed ? 1 : 0);
  auto name
    = core::lower(header.substr(0, header.find(is_bracketed ? ']' : ':')));
  if (absl::EndsWith(name, "."))
    name.pop_back();
  if (header.empty() || is_loopback(name) || absl::EndsWith(name, ".localhost"))
    return host_kind::loopback;
  in6_addr ignored{};
  auto is_address
    = ::inet_pton(is_bracketed ? AF_INET6 : AF_INET, name.c_str(), &ignored)
      == 1;
  return is_address || absl::EndsWith(name, ".internal") ? host_kind::forwarded
                                                         : host_kind::foreign;
}

} // namespace covey::runtime
