// Runs the calls of an exchange that need the schemas of its tables.

#pragma once

#include "covey/core/dynamodb/gateway/courier.hpp"
#include "covey/core/dynamodb/gateway/eventual_reads.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"

namespace covey::core::dynamodb {

/// Reloads the tables if they are outdated. Otherwise passes the error to
/// `on_error`, or ends the exchange if that is null.
void handle_failure(api_exchange& x, const request_failure& failure,
                    const error_handler& on_error);

/// False if the table's rate quota refuses the request, which has then been
/// handled as by `handle_failure`.
bool admit_request(api_exchange& x, const table_record& table,
                   const error_handler& on_error = {});

/// Calls `store::note_access` with the partition key among `attributes`.
void note_item(api_exchange& x, const table_record& table,
               const item& attributes);
/// The same for the values of a partition key. A Scan has none.
void note_partition(api_exchange& x, const table_record& table,
                    const std::vector<attribute>& values);

/// `done` takes the reply as a `std::string&`.
template <class Done>
auto with_table_reply(api_exchange& x, Done done, error_handler on_error) {
  return x.guard([&x, done = std::move(done),
                  on_error = std::move(on_error)](store_result result) mutable {
    if (const auto* failure = std::get_if<request_failure>(&result))
      return handle_failure(x, *failure, on_error);
    done(std::get<0>(result).front());
  });
}

template <class Done>
void call_table(api_exchange& x, const table_ptr& table, store_call call,
                std::optional<request_id> write, Done done,
                error_handler on_error) {
  std::vector<store_call> calls;
  calls.push_back(std::move(call));
  x.parts().tables.run(
    std::move(calls), {table}, write.has_value(), write.value_or(request_id{}),
    with_table_reply(x, std::move(done), std::move(on_error)));
}

/// For a call that any replica can run.
template <class Done>
void read_eventually(api_exchange& x, const table_record& table,
                     store_call&& call, Done done, error_handler on_error) {
  x.parts().eventual.run(
    std::move(call), table,
    with_table_reply(x, std::move(done), std::move(on_error)));
}

/// `stamp` is only for `write_mode::stamped`.
store_call write_call(const table_record& table, const item_write& write,
                      write_mode mode, bool is_full,
                      std::string_view stamp = {});
std::optional<item> read_found_item(std::string_view reply);

/// Starts the deliveries of a written item. `done` is called at once, or with
/// synchronous indexes once the deliveries have been made.
void pass_on(api_exchange& x, const table_ptr& table, std::string_view key,
             std::function<void()> done, error_handler on_error = {});

} // namespace covey::core::dynamodb
