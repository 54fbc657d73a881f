// Arbitrary bytes are read safely as an RDB file and as a DUMP payload, and a
// value that is accepted survives DUMP and RESTORE.

#include "covey/core/base/check.hpp"
#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/file_reader.hpp"
#include "covey/core/redis/rdb/payload.hpp"

#include <utility>

using namespace covey::core;

namespace {

struct part_checker final : rdb::file_visitor {
  void on_part(const rdb::file_key&, rdb::value_part& part) override {
    COVEY_CHECK(part.items.size() <= rdb::part_builder::max_items + 1);
    COVEY_CHECK(part.kind == value_kind::string
                || kind_of(encode_items(part.items, part.kind)) == part.kind);
  }
  void on_skipped_key(const rdb::file_key&, const std::string&) override {}
  void on_skipped_data(const std::string&) override {}
};

void check_file(const std::string& body) {
  auto file = "REDIS0011" + body;
  std::string_view rest = file;
  rdb::input in{[&rest] {
    auto chunk = rest.substr(0, 7);
    rest.remove_prefix(chunk.size());
    return chunk;
  }};
  part_checker checker;
  rdb::read_file(in, checker);
}

void check_payload(std::string payload) {
  rdb::append_little_endian(payload, rdb::newest_version, 2);
  rdb::append_little_endian(payload, rdb::crc64(0, payload), 8);
  auto value = rdb::decode_payload(payload, SIZE_MAX);
  if (value.status != rdb::payload_status::ok)
    return;
  auto again
    = rdb::decode_payload(rdb::encode_payload(value.packed_value), SIZE_MAX);
  COVEY_CHECK(again.status == rdb::payload_status::too_large
              || again.packed_value == value.packed_value);
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer requires this name.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string bytes{reinterpret_cast<const char*>(data), size};
  check_file(bytes);
  check_payload(bytes);
  return 0;
}
