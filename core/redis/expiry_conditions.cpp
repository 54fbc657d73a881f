#include "covey/core/redis/expiry_conditions.hpp"

#include "covey/core/base/text.hpp"

namespace covey::core {

std::string expiry_conditions::read(const command_line& xs, size_t end) {
  for (size_t i = 3; i < end; ++i) {
    auto option = lower(xs[i]);
    auto* flag = option == "nx"   ? &never
                 : option == "xx" ? &expires
                 : option == "gt" ? &later
                 : option == "lt" ? &sooner
                                  : nullptr;
    if (flag == nullptr)
      return "ERR Unsupported option " + std::string{xs[i]};
    *flag = true;
  }
  if (never && (expires || later || sooner))
    return "ERR NX and XX, GT or LT options at the same time are not "
           "compatible";
  return later && sooner
           ? "ERR GT and LT options at the same time are not compatible"
           : "";
}

} // namespace covey::core
