#include "covey/core/dynamodb/rows/range_rows.hpp"

#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t read_unit_bytes = 4096;
/// Each of them may fetch an item of 400 KB.
constexpr size_t max_fetches = 16;
/// Each term of a filter may read the whole item.
constexpr size_t max_filtered_bytes = 4 << 20;
constexpr size_t filter_passes_per_slice = 8;

/// Counts and filters what a slice reads.
struct page_filler {
  range_page page;
  uint64_t item_room = 0;
  uint64_t byte_room = 0;
  bool counts_only = false;
  std::optional<expression> filter;
  std::vector<std::string> filtered_names;
  std::string matches{};

  bool is_full() const {
    return page.scanned >= item_room || page.bytes >= byte_room;
  }
  void add(const stored_item& x) {
    ++page.scanned;
    page.bytes += x.size;
    if (filter && !holds(*filter, x.decode(filtered_names)))
      return;
    ++page.count;
    if (!counts_only)
      matches += x.attributes;
  }
};

void write_next(const leader_call& call, const key_span& rest,
                bool is_reverse = false) {
  call.out().bytes(rest.empty() ? std::string{}
                   : is_reverse ? rest.end
                                : rest.first);
}

key_span range_of(leader_call& call) {
  return {std::string{call.key}, std::string{call.in.bytes()}};
}

void fill_slice(leader_call& call, const table_schema& schema) {
  auto keys = range_of(call);
  auto part = call.in.u32();
  auto is_reverse = call.in.u8() != 0;
  auto counts_only = call.in.u8() != 0;
  auto fetches_items = call.in.u8() != 0;
  page_filler filler;
  filler.item_room = call.in.varint();
  filler.byte_room = call.in.varint();
  filler.counts_only = counts_only;
  filler.filter = read_condition(call.in);
  if (filler.filter)
    filler.filtered_names = attribute_names_in(*filler.filter);
  auto& page = filler.page;
  auto end_page_at = [&](const stored_item& x) {
    if (filler.is_full())
      page.last_key = key_of(schema, schema.find_index(part), x.decode());
    return !filler.is_full();
  };
  if (is_reverse)
    std::swap(keys.first, keys.end);
  uint64_t terms = 0;
  if (filler.filter)
    for_each_path(*filler.filter, [&terms](const document_path&) {
      ++terms;
    });
  auto limit = size_of_bulk_slice(call.db.context());
  auto filter_bytes
    = std::min(filter_passes_per_slice * limit.bytes, max_filtered_bytes);
  std::vector<std::string> fetched;
  auto visit = [&](std::string_view key, std::string_view value) {
    if (!holds_item(key) || part_of_key(key) != part)
      return true;
    auto x = decode_stored_item(value);
    if (fetches_items) {
      fetched.push_back(item_key(schema, x.decode()));
      return fetched.size() < max_fetches;
    }
    filler.add(x);
    return end_page_at(x) && page.bytes * terms < filter_bytes;
  };
  auto rest = scan_slice(call.db, std::move(keys), is_reverse, visit, limit);
  for (const auto& key : fetched) {
    std::string_view value;
    if (!call.db.find(key, value))
      continue;
    auto x = decode_stored_item(value);
    page.fetched_units += (x.size + read_unit_bytes - 1) / read_unit_bytes;
    filler.add(x);
    if (!end_page_at(x))
      break;
  }
  write_next(call, rest, is_reverse);
  auto out = call.out();
  for (auto x : {page.count, page.scanned, page.bytes, page.fetched_units})
    out.varint(x);
  write_optional_item(out, page.last_key);
  out.raw(filler.matches);
}

} // namespace

void read_slice(leader_call& call) {
  fill_slice(call, call.table->schema);
}

void read_slice_with_schema(leader_call& call) {
  auto schema = read_schema(call.in);
  check_intact(call.in);
  fill_slice(call, schema);
}

void purge_slice(leader_call& call) {
  std::vector<std::string> keys;
  auto rest = scan_slice(call.db, range_of(call), false,
                         [&keys](std::string_view key, std::string_view) {
                           keys.emplace_back(key);
                           return keys.size() < max_purged_keys;
                         });
  for (const auto& key : keys)
    remove_key(call.db, key);
  write_next(call, rest);
}

} // namespace covey::core::dynamodb
