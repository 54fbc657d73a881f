#include "covey/core/usage/keyspace_usage.hpp"

#include "covey/core/base/bytes.hpp"

#include <cmath>
#include <utility>

namespace covey::core {

namespace {

// DO NOT CHANGE: the flags travel.
constexpr uint8_t usage_is_complete = 1;
constexpr uint8_t usage_is_estimate = 2;
constexpr uint8_t usage_is_throttled = 4;
constexpr uint8_t usage_is_stream_trimmed = 8;

/// For keyspaces and tables.
template <class Usage>
uint8_t flags_of_rate(const Usage& x) {
  return (x.is_throttled ? usage_is_throttled : 0)
         | (x.is_stream_trimmed ? usage_is_stream_trimmed : 0);
}

template <class Usage>
void set_flags_of_rate(uint8_t flags, Usage& x) {
  x.is_throttled = (flags & usage_is_throttled) != 0;
  x.is_stream_trimmed = (flags & usage_is_stream_trimmed) != 0;
}

void write_table_sizes(byte_writer& out, const std::vector<table_size>& xs) {
  out.varint(xs.size());
  for (const auto& x : xs) {
    out.u32(x.id);
    out.varint(x.items);
    out.varint(x.bytes);
    out.bytes(x.name);
  }
}

std::vector<table_size> read_table_sizes(byte_reader& in) {
  std::vector<table_size> result;
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.push_back(
      {in.u32(), in.varint(), in.varint(), std::string{in.bytes()}});
  return result;
}

void write_table_usage(byte_writer& out, const keyspace_usage& row) {
  for (const auto& x : row.data.partitions)
    write_table_sizes(out, x.tables);
  write_table_sizes(out, row.data.tables);
  out.varint(row.table_rates.size());
  for (const auto& [id, x] : row.table_rates) {
    out.u32(id);
    out.varint(x.rate);
    out.u8(flags_of_rate(x));
    out.varint(x.member_millirate);
  }
}

void read_table_usage(byte_reader& in, keyspace_usage& row) {
  for (auto& x : row.data.partitions)
    x.tables = read_table_sizes(in);
  row.data.tables = read_table_sizes(in);
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& x = row.table_rates[in.u32()];
    x.rate = in.varint();
    set_flags_of_rate(in.u8(), x);
    x.member_millirate = in.varint();
  }
}

/// `Count` is a `data_count`, which may be const.
template <class Count, class Visit>
void for_each_table_size(Count& count, Visit visit) {
  for (auto& partition : count.partitions)
    for (auto& table : partition.tables)
      visit(table);
  for (auto& table : count.tables)
    visit(table);
}

void write_part_sizes(byte_writer& out, const data_count& count) {
  for_each_table_size(count, [&out](const table_size& table) {
    out.varint(table.parts.size());
    for (const auto& x : table.parts)
      for (auto number : {uint64_t{x.part}, x.items, x.bytes})
        out.varint(number);
  });
}

void read_part_sizes(byte_reader& in, data_count& count) {
  for_each_table_size(count, [&in](table_size& table) {
    for (auto n = in.varint(); n > 0 && in.ok(); --n)
      table.parts.push_back(
        {static_cast<uint32_t>(in.varint()), in.varint(), in.varint()});
  });
}

void write_stream_sizes(byte_writer& out, const data_count& count) {
  out.varint(count.stream_bytes);
  for_each_table_size(count, [&out](const table_size& table) {
    out.varint(table.stream_bytes);
  });
}

void read_stream_sizes(byte_reader& in, data_count& count) {
  count.stream_bytes = in.varint();
  for_each_table_size(count, [&in](table_size& table) {
    table.stream_bytes = in.varint();
  });
}

void write_claims(byte_writer& out, const data_count& x) {
  out.varint(x.claims.size());
  for (const auto& [partition, claim] : x.claims) {
    out.u32(partition);
    out.varint(claim.bytes);
    out.varint(claim.used_bytes);
    out.varint(claim.fixed_bytes);
  }
}

void read_claims(byte_reader& in, data_count& x) {
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& claim = x.claims[in.u32()];
    claim = {in.varint(), in.varint(), in.varint()};
  }
}

} // namespace

void data_count::add(const data_count& x) {
  keys += x.keys;
  bytes += x.bytes;
  garbage_bytes += x.garbage_bytes;
  slots += x.slots;
  is_estimate = is_estimate || x.is_estimate;
}

uint64_t share_of(uint64_t x, uint64_t part, uint64_t whole) {
  return static_cast<uint64_t>(
    std::round(static_cast<double>(x)
               * (static_cast<double>(part) / static_cast<double>(whole))));
}

std::string encode_usage(const usage_list& x) {
  std::string result;
  byte_writer out{result};
  out.varint(x.size());
  for (const auto& row : x) {
    out.u32(row.keyspace);
    out.varint(row.data.keys);
    out.varint(row.data.bytes);
    out.varint(row.data.slots);
    out.u8((row.data.is_complete ? usage_is_complete : 0)
           | (row.data.is_estimate ? usage_is_estimate : 0)
           | flags_of_rate(row));
    out.varint(row.rate);
    out.varint(row.member_millirate);
    out.varint(row.data.layout);
    out.varint(row.data.partitions.size());
    for (const auto& partition : row.data.partitions) {
      out.u32(partition.id);
      out.varint(partition.keys);
      out.varint(partition.bytes);
    }
  }
  for (const auto& row : x)
    out.varint(row.data.garbage_bytes);
  for (const auto& row : x)
    write_table_usage(out, row);
  for (const auto& row : x)
    write_claims(out, row.data);
  for (const auto& row : x)
    write_part_sizes(out, row.data);
  for (const auto& row : x)
    write_stream_sizes(out, row.data);
  return result;
}

std::optional<usage_list> decode_usage(std::string_view bytes) {
  byte_reader in{bytes};
  usage_list result;
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    keyspace_usage row{in.u32(), {in.varint(), in.varint(), in.varint()}};
    auto flags = in.u8();
    row.data.is_complete = (flags & usage_is_complete) != 0;
    row.data.is_estimate = (flags & usage_is_estimate) != 0;
    set_flags_of_rate(flags, row);
    row.rate = in.varint();
    row.member_millirate = in.varint();
    row.data.layout = in.varint();
    for (auto left = in.varint(); left > 0 && in.ok(); --left)
      row.data.partitions.push_back({in.u32(), in.varint(), in.varint()});
    result.push_back(std::move(row));
  }
  for (auto& row : result)
    row.data.garbage_bytes = in.varint();
  for (auto& row : result)
    read_table_usage(in, row);
  for (auto& row : result)
    read_claims(in, row.data);
  for (auto& row : result)
    read_part_sizes(in, row.data);
  for (auto& row : result)
    read_stream_sizes(in, row.data);
  // A later release may append more.
  if (!in.ok())
    return std::nullopt;
  return result;
}

} // namespace covey::core
