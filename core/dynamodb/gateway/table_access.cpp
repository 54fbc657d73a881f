#include "covey/core/dynamodb/gateway/table_access.hpp"

#include "covey/core/dynamodb/gateway/retries.hpp"
#include "covey/core/dynamodb/gateway/table_calls.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint64_t max_page_bytes = 1 << 20;

struct page_read {
  table_ptr table;
  range_read read;
  key_span keys;
  /// Empty if the leader reads the page with the schema that it has.
  std::string carried_schema;
  std::function<void(item)> on_item;
  std::function<void(range_page)> done;
  range_page page{};
  /// The last slice; empty before the first.
  std::string reply{};
  bool is_complete = false;
};

bool may_be_stale(const api_exchange& x, access_mode mode) {
  return mode == access_mode::eventual && x.parts().data.allows_stale_reads();
}

/// The part of the schema that a replica needs for the read. Empty if the read
/// must be strong.
std::string schema_for_replica(const api_exchange& x,
                               const table_schema& schema,
                               const range_read& read) {
  std::string result;
  const auto* index = schema.find_index(read.index);
  if (!may_be_stale(x, read.mode)
      || (index != nullptr && !index->is_local
          && schema.has_synchronous_indexes))
    return result;
  table_schema part{schema.id, schema.version, schema.keys};
  if (index != nullptr)
    part.indexes.push_back({index->part, {}, index->is_local, index->keys});
  byte_writer out{result};
  write_schema(out, part);
  return result;
}

store_call slice_call(const page_read& x) {
  const auto& read = x.read;
  const auto& key = read.is_reverse ? x.keys.end : x.keys.first;
  auto call = x.carried_schema.empty()
                ? begin_call(call_kind::read_slice, key, x.table.get())
                : begin_call(call_kind::read_slice_eventually, key);
  auto out = arguments_of(call);
  out.raw(x.carried_schema);
  out.bytes(read.is_reverse ? x.keys.first : x.keys.end);
  out.u32(read.index);
  for (auto flag : {read.is_reverse, read.counts_only, read.fetches_items})
    out.u8(flag ? 1 : 0);
  out.varint(read.limit != 0 ? read.limit - x.page.scanned : UINT32_MAX);
  out.varint(max_page_bytes - x.page.bytes);
  write_condition(out, read.filter);
  // Most Queries end with their first slice.
  call.is_bulk = read.partition.empty() || !x.reply.empty();
  return call;
}

/// Returns the slice's items.
byte_reader add_slice(page_read& x, std::string reply) {
  x.reply = std::move(reply);
  byte_reader in{x.reply};
  auto& page = x.page;
  auto next = in.bytes();
  (x.read.is_reverse ? x.keys.end : x.keys.first) = next;
  for (auto* sum :
       {&page.count, &page.scanned, &page.bytes, &page.fetched_units})
    *sum += in.varint();
  page.last_key = read_optional_item(in);
  check_intact(in);
  x.is_complete = next.empty() || page.last_key;
  return in;
}

void read_next_slice(api_exchange& x, const std::shared_ptr<page_read>& read);

/// A distant leader sends long slices, which are converted in several turns.
void take_items(api_exchange& x, const std::shared_ptr<page_read>& read,
                byte_reader in) {
  auto rest = in.remaining() - std::min(in.remaining(), short_slice.bytes);
  for (size_t i = 0; i < short_slice.rows && in.remaining() > rest; ++i)
    read->on_item(read_item(in));
  if (in.remaining() > 0)
    x.parts().data.after(0, x.guard([&x, read, in] {
      take_items(x, read, in);
    }));
  else if (read->is_complete)
    read->done(std::move(read->page));
  else
    read_next_slice(x, read);
}

void read_next_slice(api_exchange& x, const std::shared_ptr<page_read>& read) {
  auto on_reply = [&x, read](std::string& reply) {
    take_items(x, read, add_slice(*read, std::move(reply)));
  };
  if (read->carried_schema.empty())
    call_table(x, read->table, slice_call(*read), std::nullopt,
               std::move(on_reply), {});
  else
    read_eventually(x, *read->table, slice_call(*read), std::move(on_reply),
                    {});
}

struct write_in_flight {
  table_ptr table;
  store_call call;
  uint64_t position = 0;
  std::function<void(write_outcome)> done;
  error_handler on_error;
  write_outcome outcome{};
};

void finish_single_write(api_exchange& x,
                         const std::shared_ptr<write_in_flight>& write) {
  const auto& schema = write->table->schema;
  // The first attempt of a retry may have met another schema.
  if (!write->outcome.has_deliveries
      || (!schema.stream && schema.indexes.empty()))
    return write->done(std::move(write->outcome));
  pass_on(
    x, write->table, write->call.key,
    [write] {
      write->done(std::move(write->outcome));
    },
    write->on_error);
}

/// `call` is 0, or from `identify_call`.
void send_write(api_exchange& x, const std::shared_ptr<write_in_flight>& write,
                uint64_t call) {
  auto on_reply = [&x, write, call](std::string_view reply) {
    byte_reader in{reply};
    auto stamp = take_extension(in) ? in.bytes() : std::string_view{};
    write->outcome = read_outcome(in);
    if (call != 0)
      return finish_single_write(x, write);
    identify_call(
      x, write->position, stamp, write->table->schema.id,
      [&x, write](uint64_t other) {
        if (other != 0)
          return send_write(x, write, other);
        finish_single_write(x, write);
      },
      write->on_error);
  };
  auto id = x.request(write->position);
  id.low += call;
  call_table(x, write->table, write->call, id, std::move(on_reply),
             write->on_error);
}

/// The leader does not know the name of the table that is full.
error_handler with_size_rejection(api_exchange& x, const table_ptr& table,
                                  error_handler next) {
  return [&x, table, next = std::move(next)](const api_error& error) {
    if (error.cause == errc::over_quota)
      handle_failure(x, x.quotas().reject_for_size(*table), next);
    else if (next)
      next(error);
    else
      x.fail(error);
  };
}

} // namespace

void get_item(api_exchange& x, const table_ptr& table, const item& key,
              access_mode mode, std::function<void(std::optional<item>)> done,
              error_handler on_error) {
  note_item(x, *table, key);
  if (!admit_request(x, *table, on_error))
    return;
  auto stored_key = item_key(table->schema, key);
  auto on_reply = [done = std::move(done)](std::string_view reply) {
    done(read_found_item(reply));
  };
  if (may_be_stale(x, mode))
    read_eventually(
      x, *table, begin_call(call_kind::get_eventually, std::move(stored_key)),
      std::move(on_reply), std::move(on_error));
  else
    call_table(x, table,
               begin_call(call_kind::get, std::move(stored_key), table.get()),
               std::nullopt, std::move(on_reply), std::move(on_error));
}

void write_item(api_exchange& x, const table_ptr& table,
                const item_write& write, uint64_t position,
                std::function<void(write_outcome)> done,
                error_handler on_error) {
  note_item(x, *table, write.attributes);
  if (!admit_request(x, *table, on_error))
    return;
  auto is_full = x.quotas().lacks_room(*table, write);
  if (is_full)
    on_error = with_size_rejection(x, table, std::move(on_error));
  auto stamp = x.request() ? stamp_of(x, table->schema.id) : std::string{};
  auto call = write_call(
    *table, write, stamp.empty() ? write_mode::single : write_mode::stamped,
    is_full, stamp);
  send_write(
    x,
    std::make_shared<write_in_flight>(write_in_flight{
      table, std::move(call), position, std::move(done), std::move(on_error)}),
    0);
}

void read_range(api_exchange& x, const table_ptr& table, const range_read& read,
                std::function<void(item)> on_item,
                std::function<void(range_page)> done) {
  note_partition(x, *table, read.partition);
  if (!admit_request(x, *table))
    return;
  read_next_slice(x, std::make_shared<page_read>(
                       page_read{table, read, keys_of_read(table->schema, read),
                                 schema_for_replica(x, table->schema, read),
                                 std::move(on_item), std::move(done)}));
}

std::string identity_of(const table_record& table, const item& key) {
  return item_key(table.schema, key);
}

} // namespace covey::core::dynamodb
