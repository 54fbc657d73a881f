#include "covey/messages/replica_operations.hpp"

namespace covey {

replica_verb replica_op::verb() const {
  return std::visit(
    [](const auto& x) {
      return std::decay_t<decltype(x)>::verb;
    },
    body);
}

std::string_view replica_op::payload() const {
  if (const auto* x = find<record_transfer>())
    return x->record.view();
  if (const auto* x = find<replica_put>())
    return x->value.view();
  if (const auto* x = find<replica_restore>())
    return x->record.view();
  if (const auto* x = find<replica_edit>())
    return x->payload.view();
  if (const auto* x = find<replica_hint>())
    return x->record.view();
  if (const auto* x = find<replica_forward>())
    return x->request.view();
  if (const auto* x = find<replica_scan>())
    return x->prefix.view();
  if (const auto* x = find<replica_cache>())
    return x->request.view();
  return "";
}

} // namespace covey
