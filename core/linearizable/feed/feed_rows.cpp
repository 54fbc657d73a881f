#include "covey/core/linearizable/feed/feed_rows.hpp"

#include "covey/core/cluster/ring/key_span.hpp"

#include <utility>

namespace covey::core {

namespace {

/// Of the chunks that one request reads, even if its filter matches nothing.
constexpr size_t max_scanned_feed_bytes = 512 << 10;
// DO NOT CHANGE: stored in place of `is_partial`.
constexpr uint8_t split_mark_chunk = 2;
constexpr uint8_t merge_mark_chunk = 3;

bool is_requested(const feed_record& record, const feed_request& x) {
  if (record.what == feed_record::kind::flush)
    return x.key.empty()
           || key_span{std::string{record.key},
                       std::string{record.value.value_or("")}}
                .has(x.key);
  return (x.key.empty() || record.key == x.key)
         && record.key.substr(0, x.prefix.size()) == x.prefix;
}

bool has_position(const feed_chunk& chunk, const feed_position& x) {
  return x.era == chunk.last.era && x.counter <= chunk.last.counter
         && chunk.last.counter - x.counter < chunk.count;
}

/// Adds the requested records after the page's position. False if the chunk is
/// damaged.
bool add_chunk(const feed_chunk& chunk, const feed_request& x,
               feed_page& page) {
  byte_reader in{chunk.records};
  feed_position at{chunk.last.era, chunk.last.counter - chunk.count};
  while (at.counter < chunk.last.counter && in.ok() && !chunk.is_mark()) {
    ++at.counter;
    auto record = read_feed_record(in);
    if (page.position < at && is_requested(record, x))
      page.add(at, record);
  }
  page.position = chunk.last;
  page.is_partial = chunk.is_partial;
  page.split_slot = chunk.split_slot;
  page.merged_slot = chunk.merged_slot;
  page.merged_end_slot = chunk.merged_end_slot;
  page.merged_position = chunk.merged_position;
  return in.done();
}

} // namespace

std::string encode(const feed_state& x) {
  std::string result;
  byte_writer out{result};
  out.u8(x.is_open ? 1 : 0);
  for (uint64_t number :
       {uint64_t{x.generation}, x.trimmed.era, x.trimmed.counter, x.last.era,
        x.last.counter, x.bytes, x.oldest_ms, uint64_t{x.end_slot}})
    out.varint(number);
  out.u8(x.begins_at_split ? 1 : 0);
  out.varint(x.newest_ms);
  return result;
}

std::optional<feed_state> decode_feed_state(std::string_view bytes) {
  byte_reader in{bytes};
  feed_state result{in.u8() != 0,
                    static_cast<uint32_t>(in.varint()),
                    {in.varint(), in.varint()},
                    {in.varint(), in.varint()},
                    in.varint(),
                    in.varint(),
                    static_cast<uint32_t>(in.varint()),
                    in.u8() != 0};
  result.newest_ms = in.remaining() > 0 ? in.varint() : 0;
  return in.done() ? std::optional{result} : std::nullopt;
}

std::string feed_chunk_prefix(uint32_t generation) {
  std::string result{row_key::feed_chunks};
  byte_writer{result}.u32(generation);
  return result;
}

std::string feed_chunk_key(uint32_t generation, const feed_position& last) {
  auto result = feed_chunk_prefix(generation);
  byte_writer out{result};
  out.u64(last.era);
  out.u64(last.counter);
  return result;
}

std::string encode(const feed_chunk& x) {
  constexpr size_t max_header_bytes = 21;
  std::string result;
  result.reserve(max_header_bytes + x.records.size());
  byte_writer out{result};
  out.varint(x.count);
  out.varint(x.newest_ms);
  if (x.split_slot != 0) {
    out.u8(split_mark_chunk);
    out.varint(x.split_slot);
  } else if (x.merged_slot != 0) {
    out.u8(merge_mark_chunk);
    out.varint(x.merged_slot);
    out.varint(x.merged_end_slot);
    out.varint(x.merged_position.era);
    out.varint(x.merged_position.counter);
  } else {
    out.u8(x.is_partial ? 1 : 0);
    out.raw(x.records);
  }
  return result;
}

bool scan_feed_chunks(
  row_reader& rows, const feed_state& state, const feed_position& from,
  const std::function<bool(const feed_chunk&, size_t)>& visit) {
  auto prefix = feed_chunk_prefix(state.generation);
  auto is_valid = true;
  rows.scan(feed_chunk_key(state.generation, from), prefix_end(prefix),
            [&](std::string_view key, std::string_view value) {
              byte_reader name{key.substr(prefix.size())};
              byte_reader in{value};
              feed_chunk x{
                {name.u64(), name.u64()}, in.varint(), in.varint(), false, {}};
              auto kind = in.u8();
              x.is_partial = kind == 1;
              if (kind == split_mark_chunk)
                x.split_slot = static_cast<uint32_t>(in.varint());
              if (kind == merge_mark_chunk) {
                x.merged_slot = static_cast<uint32_t>(in.varint());
                x.merged_end_slot = static_cast<uint32_t>(in.varint());
                x.merged_position = {in.varint(), in.varint()};
              }
              x.records = in.raw(in.remaining());
              is_valid = name.done() && in.done();
              return is_valid && visit(x, key.size() + value.size());
            });
  return is_valid;
}

feed_page read_feed_page(database& db, const feed_state& state,
                         const feed_request& x) {
  feed_page page;
  auto is_from_oldest
    = !x.after || (x.after == position_after_split && state.begins_at_split);
  page.position = is_from_oldest ? state.trimmed : x.after;
  auto is_known = page.position == state.trimmed || page.position == state.last;
  page.end_slot = state.end_slot;
  auto skips_marks = !x.after;
  auto is_intact = true;
  size_t scanned = 0;
  auto visit = [&](const feed_chunk& chunk, size_t bytes) {
    is_known = is_known || has_position(chunk, page.position);
    if (!is_known || x.what != feed_request::kind::read)
      return false;
    // Otherwise the page might not advance.
    if (chunk.last == page.position)
      return true;
    // No record precedes such a mark, so the partitions can be read apart.
    skips_marks = skips_marks && chunk.is_mark();
    if (skips_marks) {
      page.position = chunk.last;
      if (chunk.split_slot != 0)
        page.end_slot = chunk.split_slot;
      return true;
    }
    is_intact = add_chunk(chunk, x, page);
    scanned += bytes;
    return is_intact && !chunk.is_mark() && page.records.size() < x.max_bytes
           && scanned < max_scanned_feed_bytes;
  };
  // A scan before `trimmed` would pass all rows that were deleted recently.
  if (!(page.position < state.trimmed) && page.position < state.last
      && !(scan_feed_chunks(db.changes(), state, page.position, visit)
           && is_intact))
    db.fail_damaged();
  if (!is_known)
    db.fail(operation_status::cursor_lost,
            "the feed no longer has the changes after this cursor: they "
            "exceeded the retention, perhaps in a partition that a split has "
            "added, the feed was turned off, the keyspace "
            "was emptied or lost data, or the cursor is of another keyspace");
  page.is_at_end = page.position == state.last;
  return page;
}

} // namespace covey::core
