#include "covey/core/dynamodb/gateway/table_calls.hpp"

#include "covey/core/dynamodb/values/number.hpp"

namespace covey::core::dynamodb {

namespace {

/// The attributes of a partition key are separated by commas.
void append_key_text(const attribute& x, std::string& out) {
  if (!out.empty())
    out += ',';
  if (x.type == attribute_type::number)
    out += format_number(x.bytes);
  else
    out += x.bytes;
}

} // namespace

void note_item(api_exchange& x, const table_record& table,
               const item& attributes) {
  std::string text;
  for (const auto& key : table.schema.keys.partition)
    if (const auto* value = find_attribute(attributes, key.name))
      append_key_text(*value, text);
  x.parts().data.note_access(table.name, text);
}

void note_partition(api_exchange& x, const table_record& table,
                    const std::vector<attribute>& values) {
  std::string text;
  for (const auto& value : values)
    append_key_text(value, text);
  x.parts().data.note_access(table.name, text);
}

void handle_failure(api_exchange& x, const request_failure& failure,
                    const error_handler& on_error) {
  if (is_refusal(failure, refusal::outdated))
    x.reload_tables();
  else if (on_error)
    on_error(error_of(failure));
  else
    x.fail(error_of(failure));
}

bool admit_request(api_exchange& x, const table_record& table,
                   const error_handler& on_error) {
  auto failure = x.quotas().charge(table);
  if (!failure)
    return true;
  // An error that reached `with_tables` would make it read the catalog.
  x.guard(handle_failure)(x, *failure, on_error);
  return false;
}

store_call write_call(const table_record& table, const item_write& write,
                      write_mode mode, bool is_full, std::string_view stamp) {
  auto result = begin_call(call_kind::write,
                           item_key(table.schema, write.attributes), &table);
  auto out = arguments_of(result);
  out.u8(static_cast<uint8_t>(mode) | (is_full ? table_is_full : 0));
  if (mode == write_mode::stamped)
    out.bytes(stamp);
  write_request(out, write);
  return result;
}

std::optional<item> read_found_item(std::string_view reply) {
  return reply.empty() ? std::nullopt
                       : std::optional{decode_stored_item(reply).decode()};
}

void pass_on(api_exchange& x, const table_ptr& table, std::string_view key,
             std::function<void()> done, error_handler on_error) {
  if (!table->schema.has_synchronous_indexes) {
    x.parts().deliveries.notify(table, key);
    return done();
  }
  auto on_failure
    = [&x, on_error = std::move(on_error)](const request_failure& failure) {
        // The write has been applied, so only its retry may run it again.
        handle_failure(
          x,
          {errc::unavailable, false,
           "The item was written, but its indexes are not yet updated: "
             + failure.text},
          on_error);
      };
  x.parts().deliveries.flush_item(table, key, x.guard(std::move(done)),
                                  x.guard(std::move(on_failure)));
}

} // namespace covey::core::dynamodb
