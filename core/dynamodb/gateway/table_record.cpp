#include "covey/core/dynamodb/gateway/table_record.hpp"

#include "covey/core/dynamodb/rows/call_format.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr uint8_t record_format = 1;

} // namespace

bool table_record::has_job(table_job::kind what, part_number part) const {
  return std::any_of(jobs.begin(), jobs.end(), [&](const table_job& x) {
    return x.what == what && x.part == part;
  });
}

bool table_record::has_open_stream() const {
  return std::any_of(streams.begin(), streams.end(), [](const auto& x) {
    return x.closed_ms == 0;
  });
}

std::string encode(const table_record& x) {
  std::string result;
  byte_writer out{result};
  out.u8(record_format);
  out.bytes(x.name);
  write_schema(out, x.schema);
  out.bytes(x.settings);
  out.varint(x.revision);
  out.varint(x.created_ms);
  out.u32(x.last_part);
  out.varint(x.jobs.size());
  for (const auto& job : x.jobs) {
    out.u8(static_cast<uint8_t>(job.what));
    out.u32(job.part);
    out.bytes(job.cursor);
  }
  out.varint(x.streams.size());
  for (const auto& stream : x.streams) {
    write_stream_schema(out, stream.schema);
    out.varint(stream.created_ms);
    out.varint(stream.closed_ms);
  }
  out.varint(x.statistics.size());
  for (const auto& part : x.statistics) {
    out.u32(part.part);
    out.varint(part.items);
    out.varint(part.bytes);
  }
  out.varint(x.counted_ms);
  out.u64(x.last_request.high);
  out.u64(x.last_request.low);
  const auto& source = x.restored;
  auto has_recovery_fields = x.recoverable_since_ms != 0
                             || !source.table.empty() || !x.regions.empty();
  if (x.recovery_era || !x.replicas.empty() || has_recovery_fields) {
    out.varint(x.recovery_era.value_or(0));
    out.varint(x.last_rewound_part);
  }
  if (!x.replicas.empty() || has_recovery_fields)
    out.bytes(x.replicas);
  if (has_recovery_fields) {
    out.varint(x.recoverable_since_ms);
    out.varint(x.recovery_days);
    out.bytes(source.table);
    out.u32(source.table_id);
    out.varint(source.table_created_ms);
    out.bytes(source.backup);
    out.u8(source.is_copy ? 1 : 0);
    out.varint(source.time_ms);
    out.u8(source.is_in_progress ? 1 : 0);
  }
  if (!x.regions.empty()) {
    out.varint(x.regions.size());
    for (const auto& region : x.regions)
      out.bytes(region);
  }
  return result;
}

table_record decode_table_record(std::string_view bytes) {
  auto in = reader_of_format(bytes, record_format);
  table_record x{std::string{in.bytes()},
                 read_schema(in),
                 std::string{in.bytes()},
                 in.varint(),
                 in.varint(),
                 in.u32()};
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    x.jobs.push_back({static_cast<table_job::kind>(in.u8()), in.u32(),
                      std::string{in.bytes()}});
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    x.streams.push_back({read_stream_schema(in), in.varint(), in.varint()});
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    x.statistics.push_back({in.u32(), in.varint(), in.varint()});
  x.counted_ms = in.varint();
  x.last_request = {in.u64(), in.u64()};
  if (in.remaining() > 0) {
    x.recovery_era = in.varint();
    x.last_rewound_part = static_cast<part_number>(in.varint());
  }
  if (in.remaining() > 0)
    x.replicas = in.bytes();
  if (in.remaining() > 0) {
    x.recoverable_since_ms = in.varint();
    x.recovery_days = in.varint();
    x.restored = {std::string{in.bytes()},
                  in.u32(),
                  in.varint(),
                  std::string{in.bytes()},
                  in.u8() != 0,
                  in.varint(),
                  in.u8() != 0};
  }
  if (in.remaining() > 0)
    for (auto n = in.varint(); n > 0 && in.ok(); --n)
      x.regions.emplace(in.bytes());
  check_intact(in);
  return x;
}

} // namespace covey::core::dynamodb
