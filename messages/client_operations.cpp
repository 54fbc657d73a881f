#include "covey/messages/client_operations.hpp"

namespace covey {

std::string_view client_op::payload() const {
  if (const auto* x = find<client_put>())
    return x->value.view();
  if (const auto* x = find<client_mutate>())
    return x->command.view();
  if (const auto* x = find<client_restore>())
    return x->record.view();
  if (const auto* x = find<client_scan>())
    return x->prefix.view();
  if (const auto* x = find<partition_operation>())
    return x->operation.view();
  return "";
}

size_t client_op::size() const {
  if (const auto* transact = find<client_transact>())
    return transact->bytes;
  const auto* put = find<client_put>();
  return key.size() + payload().size()
         + (put != nullptr ? put->context.size() : 0);
}

} // namespace covey
