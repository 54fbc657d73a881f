#include "covey/core/dynamodb/gateway/calls.hpp"

namespace covey::core::dynamodb {

store_call begin_call(call_kind kind, std::string key,
                      const table_record* table) {
  constexpr size_t usual_argument_bytes = 256;
  store_call result{std::move(key), {}};
  result.argument.reserve(kind == call_kind::write ? usual_argument_bytes
                                                   : result.key.size() + 16);
  auto out = arguments_of(result);
  out.u8(static_cast<uint8_t>(kind));
  out.bytes(result.key);
  if (table != nullptr) {
    out.varint(table->schema.id);
    out.varint(table->schema.version);
  }
  return result;
}

std::function<void(store_result)> with_reply(reply_handler done,
                                             failure_handler on_failure) {
  return [done = std::move(done),
          on_failure = std::move(on_failure)](store_result x) {
    if (const auto* failure = std::get_if<request_failure>(&x))
      return on_failure(*failure);
    try {
      done(byte_reader{std::get<0>(x).front()});
    } catch (const api_error& error) {
      on_failure({errc::unavailable, false, error.text});
    }
  };
}

void send_call(store& data, store_call x, bool writes,
               std::function<void(store_result)> done) {
  data.run({std::move(x)}, writes, {}, std::move(done));
}

bool is_refusal(const request_failure& x, std::string_view detail) {
  return x.code == errc::procedure_refused && x.detail.rfind(detail, 0) == 0;
}

request_failure refusal_of(std::string_view detail) {
  return request_failure::from_payload(errc::procedure_refused, false,
                                       std::string{detail});
}

bool needs_operator(errc code) {
  return code == errc::bad_message || code == errc::empty_key
         || code == errc::key_too_large || code == errc::value_too_large
         || code == errc::unknown_keyspace || code == errc::disk_full
         || code == errc::over_quota || code == errc::read_only;
}

api_error error_of(const request_failure& x) {
  if (is_refusal(x, refusal::lagging))
    return error_of(
      {errc::overloaded, false,
       "The table's global indexes or stream are too far behind; retry, "
       "and check 'covey status' if this continues"});
  if (is_refusal(x, refusal::too_large))
    return {validation_error,
            "Transaction request cannot be larger than 4 MB, or 16 MB with its "
            "index entries and stream records"};
  if (x.code == errc::procedure_refused)
    return error_of(
      {errc::unavailable, false, "The table keeps changing; retry"});
  // The service has only this error for a limit on stored data. SDKs do not
  // retry it.
  api_error result{x.code == errc::over_quota
                     ? "ItemCollectionSizeLimitExceededException"
                   : asks_to_back_off(x.code) ? "ThrottlingException"
                   : needs_operator(x.code)   ? "RequestRejectedException"
                                              : "InternalServerError",
                   x.text};
  result.cause = x.code;
  return result;
}

} // namespace covey::core::dynamodb
