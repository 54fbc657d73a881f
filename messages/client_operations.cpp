#include "covey/messages/client_operations.hpp"

namespace covey {

std::string_view client_op::payload() const {
  if (const auto* x = find<client_put>())
    return x->value.view();
  if (const auto* x = find<client_mutate>())
    return x->command.view();
  if (const auto* x = find<client_restore>())
    return x->record.view();
  if (const auto* x = find<page_read>())
    return x->prefix.view();
  if (const auto* x = find<partition_operation>())
    return x->operation.view();
  return "";
}

std::string_view client_op::context() const {
  if (const auto* x = find<client_put>())
    return x->context;
  if (const auto* x = find<client_mutate>())
    return x->context;
  return "";
}

size_t client_op::size() const {
  if (const auto* transact = find<client_transact>())
    return transact->bytes;
  return key.size() + payload().size() + context().size();
}

client_answer error_response(errc code, std::string text, bool maybe_written) {
  client_answer result;
  result.code = code;
  result.text = std::move(text);
  result.maybe_written = maybe_written;
  return result;
}

client_answer error_response(const request_failure& x) {
  return error_response(x.code, x.payload(), x.maybe_written);
}

} // namespace covey
