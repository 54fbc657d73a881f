#include "covey/client/dynamodb/item_loader.hpp"

#include "covey/core/dynamodb/values/json_writer.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

using item_batch = std::vector<imported_item>;
using response_kind = dynamodb_response::kind;

constexpr size_t max_batch_items = 25;
/// A batch may exceed this by its last item.
constexpr size_t max_batch_bytes = 256 << 10;
constexpr size_t max_connections = 64;

std::string batch_request(const std::string& table, const item_batch& items) {
  core::dynamodb::json_writer out;
  out.begin_object().name("RequestItems").begin_object();
  out.name(table).begin_array();
  for (const auto& x : items) {
    auto is_put = !x.content.json.empty();
    out.begin_object()
      .name(is_put ? "PutRequest" : "DeleteRequest")
      .begin_object();
    out.name(is_put ? "Item" : "Key")
      .raw(is_put ? x.content.json : x.content.key);
    out.end_object().end_object();
  }
  return out.end_array().end_object().end_object().take();
}

/// Counts and removes the written items. False if the response is malformed.
bool keep_unprocessed(const target_table& table, std::string_view response,
                      item_batch& items, batch_outcome& outcome) {
  auto keys = core::dynamodb::parse_unprocessed_keys(table.schema, response);
  if (!keys)
    return false;
  auto is_unprocessed = [&left = *keys](const imported_item& x) {
    return std::find(left.begin(), left.end(), x.content.key) != left.end();
  };
  auto end = std::partition(items.begin(), items.end(), is_unprocessed);
  if (static_cast<size_t>(end - items.begin()) != keys->size())
    return false;
  outcome.written += static_cast<uint64_t>(items.end() - end);
  items.erase(end, items.end());
  return true;
}

void write_items(const target_table& table, dynamodb_connection& connection,
                 item_batch items, batch_outcome& outcome) {
  auto retries = table.endpoint.retries();
  while (!items.empty() && !outcome.failure) {
    auto response = connection.call(
      "BatchWriteItem", batch_request(table.name, items), retries, true);
    if (response.error_type == "ValidationException") {
      // One invalid item fails its whole batch, and the error does not name it.
      if (items.size() == 1)
        outcome.refused.emplace_back(std::move(items.front()), response.text);
      else
        for (auto& x : items)
          write_items(table, connection, {std::move(x)}, outcome);
      return;
    }
    auto sent = items.size();
    if (response.what != response_kind::success)
      outcome.failure = std::move(response);
    else if (!keep_unprocessed(table, response.text, items, outcome))
      outcome.failure = {response_kind::refused, "a response is malformed"};
    else if (!items.empty() && !retries.pause())
      outcome.failure = {response_kind::transient, "items stay unprocessed"};
    // A table with little capacity takes a few items at a time.
    if (items.size() < sent)
      retries.extend(table.endpoint.retry_limit);
  }
}

} // namespace

item_loader::item_loader(const target_table& table, size_t items_in_flight,
                         outcome_handler on_outcome)
  : table_(table), batch_items_(std::min(items_in_flight, max_batch_items)),
    on_outcome_(std::move(on_outcome)) {
  auto count = std::min(items_in_flight / batch_items_, max_connections);
  while (lanes_.size() < count)
    lanes_.emplace_back(table.endpoint);
}

void item_loader::collect(lane& x) {
  if (!x.running.valid())
    return;
  auto outcome = x.running.get();
  has_failed_ = has_failed_ || outcome.failure.has_value();
  on_outcome_(outcome);
}

void item_loader::send_next(lane& x) {
  collect(x);
  x.next_bytes = 0;
  auto items = std::exchange(x.next, {});
  if (items.empty() || has_failed_)
    return;
  auto write = [&table = table_, &connection = x.connection](item_batch batch) {
    batch_outcome outcome;
    write_items(table, connection, std::move(batch), outcome);
    return outcome;
  };
  x.running = std::async(std::launch::async, write, std::move(items));
}

void item_loader::put(imported_item x) {
  const auto& key = x.content.key;
  auto& to = lanes_[std::hash<std::string>{}(key) % lanes_.size()];
  auto has_same_key = [&key](const imported_item& other) {
    return other.content.key == key;
  };
  // A batch must not have a key twice.
  if (std::any_of(to.next.begin(), to.next.end(), has_same_key))
    send_next(to);
  to.next_bytes += x.content.json.size();
  to.next.push_back(std::move(x));
  if (to.next.size() == batch_items_ || to.next_bytes >= max_batch_bytes)
    send_next(to);
}

void item_loader::finish() {
  for (auto& x : lanes_)
    send_next(x);
  for (auto& x : lanes_)
    collect(x);
}

} // namespace covey::client
