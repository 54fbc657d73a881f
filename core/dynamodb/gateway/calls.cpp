#include "covey/core/dynamodb/gateway/calls.hpp"

#include "covey/core/linearizable/rows/database.hpp"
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
    if (const auto* failure = std::get_if<store_failure>(&x))
      return on_failure(*failure);
    try {
      done(byte_reader{std::get<0>(x).front()});
    } catch (const api_error& error) {
      on_failure({store_failure::kind::unavailable, error.text});
    }
  };
}

void send_call(store& data, store_call x, bool writes,
               std::function<void(store_result)> done) {
  data.run({std::move(x)}, writes, {}, std::move(done));
}

bool is_refusal(const store_failure& x, std::string_view text) {
  return x.what == store_failure::kind::refused && x.text.rfind(text, 0) == 0;
}

store_failure refusal_of(std::string_view text) {
  return {store_failure::kind::refused, std::string{text}};
}

api_error error_of(const store_failure& x) {
  if (is_refusal(x, refusal::lagging))
    return {"ThrottlingException",
            "The table's global indexes or stream are too far behind; retry, "
            "and check 'covey status' if this continues"};
  if (is_refusal(x, refusal::too_large))
    return {validation_error,
            "Transaction request cannot be larger than 4 MB, or 16 MB with its "
            "index entries and stream records"};
  // The service's only error for a limit on stored data. SDKs do not retry it.
  if (is_over_quota_text(x.text))
    return {"ItemCollectionSizeLimitExceededException",
            std::string{over_quota_text}};
  switch (x.what) {
    case store_failure::kind::overloaded:
      return {"ThrottlingException", x.text};
    case store_failure::kind::rejected:
      return {"RequestRejectedException", x.text};
    case store_failure::kind::refused:
      return {"InternalServerError", "The table keeps changing; retry"};
    default:
      return {"InternalServerError", x.text};
  }
}

} // namespace covey::core::dynamodb
