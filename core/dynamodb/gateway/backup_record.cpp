#include "covey/core/dynamodb/gateway/backup_record.hpp"

#include "covey/core/dynamodb/rows/call_format.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint8_t backup_record_format = 1;

} // namespace

std::string encode(const backup_record& x) {
  std::string result;
  byte_writer out{result};
  out.u8(backup_record_format);
  out.u8(static_cast<uint8_t>(x.state));
  out.bytes(x.id);
  out.bytes(x.name);
  for (auto number : {x.created_ms, x.data_ms, x.items, x.bytes})
    out.varint(number);
  out.bytes(encode(x.table));
  return result;
}

backup_record decode_backup_record(std::string_view bytes) {
  auto in = reader_of_format(bytes, backup_record_format);
  backup_record result{static_cast<backup_record::kind>(in.u8()),
                       std::string{in.bytes()},
                       std::string{in.bytes()},
                       in.varint(),
                       in.varint(),
                       in.varint(),
                       in.varint(),
                       decode_table_record(in.bytes())};
  check_intact(in);
  return result;
}

} // namespace covey::core::dynamodb
