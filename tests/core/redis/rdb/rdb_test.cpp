// RDB files and DUMP payloads. process.redis_migration checks them against a
// running Redis 7.0.

#define CAF_SUITE core.rdb

#include "covey/core/base/bytes.hpp"
#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/file_reader.hpp"
#include "covey/core/redis/rdb/payload.hpp"
#include "covey/core/values/hash_value.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

namespace rdb_test {

using namespace covey::core;
using namespace std::string_literals;
using rdb::payload_status;

/// What DUMP returns for the same list, hash, sorted set, set, set of integers
/// and stream, without version and checksum.
using samples = std::array<const char*, 6>;

// NOLINTBEGIN(bugprone-suspicious-missing-comma)
constexpr samples redis_6_2{
  "0e01c335407504750000002b200314080000016103f802fe9c03c02c0104f070110105d0"
  "2017024006e02005201c0500000a404678e03b000178ff",
  "0d11110000000d0000000200000166030176ff",
  "0c1c1c00000016000000040000016203042d696e660601610303312e35ff",
  "0202c0fb0161",
  "0b10040000000200000090eefeff01000000",
  "0f0110000000000000000100000000000000053a3a000000160002010101010181660200"
  "01020100010001816102040103010101dffb02816202040100010201dffc020101816702"
  "8163020601ff02030101016701050100000000000000010000000000000005a86342afa2"
  "01000001010163a86342afa20100000100000000000000010000000000000005"};
constexpr samples redis_7_2{
  "120102c3304070167000000008008161020701df9c02c12c02f270110104f32015024005"
  "f4200508000001000009e04678e03c000148ff",
  "100d0d0000000200816602817602ff",
  "1118180000000400816202842d696e660581610283312e3504ff",
  "140d0d0000000200816102dffb02ff",
  "0b10040000000200000090eefeff01000000",
  "150110000000000000000100000000000000053a3a000000160002010101010181660200"
  "01020100010001816102040103010101dffb02816202040100010201dffc020101816702"
  "8163020601ff020301010502000301016701050101000000000000000100000000000000"
  "05806642afa201000001010163806642afa2010000806642afa201000001000000000000"
  "00010000000000000005"};
// NOLINTEND(bugprone-suspicious-missing-comma)

std::string from_hex(const std::string& digits) {
  std::string result;
  for (size_t i = 0; i < digits.size(); i += 2)
    result += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  return result;
}

std::string with_checksum(std::string bytes) {
  rdb::append_little_endian(bytes, rdb::crc64(0, bytes), 8);
  return bytes;
}

rdb::decoded_payload restore(const std::string& body) {
  return rdb::decode_payload(with_checksum(body + "\x0b\x00"s), 100'000);
}

/// The values of a sample's items, or its fields if it is a set.
std::string contents(const char* sample) {
  auto value = restore(from_hex(sample)).packed_value;
  auto kind = kind_of(value);
  auto items = decode_items(value, kind).value();
  std::string result = to_string(kind);
  for (const auto& [field, held] : items)
    result.append(" ").append(kind == value_kind::set ? field : held);
  return result;
}

/// A key of a file.
std::string entry(const std::string& key, const std::string& body) {
  return body.substr(0, 1) + static_cast<char>(key.size()) + key
         + body.substr(1);
}

std::string file_of(const std::string& records) {
  return with_checksum("REDIS0011" + records + '\xff');
}

struct file_log final : rdb::file_visitor {
  explicit file_log(std::string_view file) {
    rdb::input in{[&file] {
      auto chunk = file.substr(0, 5);
      file.remove_prefix(chunk.size());
      return chunk;
    }};
    error = rdb::read_file(in, *this);
  }
  void on_part(const rdb::file_key& key, rdb::value_part& part) override {
    text += std::to_string(key.database) + ':' + key.name + '@'
            + std::to_string(key.expires_at_ms) + '#'
            + std::to_string(part.items.size()) + (part.is_last ? ";" : "+");
  }
  void on_skipped_key(const rdb::file_key& key,
                      const std::string& why) override {
    text += key.name + ": " + why + ';';
  }
  void on_library(const std::string& source) override {
    text += source + ';';
  }
  void on_skipped_data(const std::string& what) override {
    text += what + ';';
  }

  std::string text;
  std::string error;
};

std::string file_of_samples() {
  std::string records;
  for (const auto& version : {redis_6_2, redis_7_2})
    for (const auto* sample : version)
      records += entry("k", from_hex(sample));
  return file_of(records);
}

CAF_TEST(the checksum is that of Redis) {
  CAF_CHECK_EQUAL(rdb::crc64(0, "123456789"), 0xe9c6d914c4b8d9caU);
}

CAF_TEST(the encodings of Redis 6 and 7 give the same items) {
  for (const auto& x : {redis_6_2, redis_7_2}) {
    CAF_CHECK_EQUAL(contents(x[0]),
                    "list a 7 -100 300 70000 1073741824 1099511627776 "
                      + std::string(70, 'x'));
    CAF_CHECK_EQUAL(contents(x[1]), "hash v");
    CAF_CHECK_EQUAL(contents(x[2]), "zset " + from_hex("3ff8000000000000") + ' '
                                      + from_hex("fff0000000000000"));
    CAF_CHECK_EQUAL(contents(x[3]), "set -5 a");
    CAF_CHECK_EQUAL(contents(x[4]), "set -70000 1");
    auto stream = restore(from_hex(x[5])).packed_value;
    auto items = decode_items(stream, value_kind::stream).value();
    std::string tags;
    for (const auto& item : items)
      tags += item.first.front();
    CAF_REQUIRE_EQUAL(tags, "aeeghp");
    CAF_CHECK_EQUAL(items[2].first,
                    "e" + from_hex("00000000000000030000000000000001"));
    CAF_CHECK_EQUAL(items[2].second, "\2\1g\1c");
  }
}

CAF_TEST(a large collection arrives in bounded parts) {
  auto list = "\x01\x80\x00\x00\x23\x28"s;
  for (int i = 0; i < 9000; ++i)
    list += "\1x";
  file_log log{file_of("\xfe\x02\xfc\x09\0\0\0\0\0\0\0"s + entry("l", list)
                       + entry("s", "\0\1v"s))};
  CAF_CHECK_EQUAL(log.error, "");
  CAF_CHECK_EQUAL(log.text, "2:l@9#4096+2:l@9#4096+2:l@9#808;2:s@0#0;");
  CAF_CHECK(rdb::decode_payload(with_checksum(list + "\x09\x00"s), 8999).status
            == payload_status::too_large);
}

CAF_TEST(what cannot be imported is named and the rest is read) {
  // The type ReJSON-RL, with an integer, a double and a string.
  auto module = from_hex("8145e25238df912c03020504") + "12345678\5\1x\0"s;
  // Claims to expand to 4 GB.
  auto bomb = from_hex("00c30280ffffffff0061");
  file_log log{file_of("\xf5\x10#!lua name=lib\nx\xf7" + module
                       + entry("m", '\7' + module) + entry("b", bomb)
                       + entry("e", "\2\0"s) + entry("s", "\0\1v"s))};
  CAF_CHECK_EQUAL(log.error, "");
  CAF_CHECK_EQUAL(
    log.text,
    "#!lua name=lib\nx;global data of module 'ReJSON-RL';m: it has the "
    "module type 'ReJSON-RL', and covey has no modules;b: it has a string of "
    "4294967295 bytes, which is above any limits.value-bytes;e: it has no "
    "elements;0:s@0#0;");
}

CAF_TEST(a file has no time of a field that Redis would refuse) {
  auto hash_with = [](uint64_t expires_at_ms) {
    return encode_items({{"far", encode(hash_value{"v", expires_at_ms})},
                         {"near", encode(hash_value{"v", 5})}},
                        value_kind::hash);
  };
  auto record = rdb::key_record("k", hash_with(INT64_MAX), 0);
  auto without_key = record.erase(1, 2);
  auto found = rdb::decode_payload(with_checksum(without_key + "\x0c\x00"s), 9);
  CAF_CHECK_EQUAL(found.packed_value, hash_with(rdb::max_field_expiry_ms));
}

CAF_TEST(declared sizes are not trusted) {
  for (const auto* body :
       {"0181ffffffffffffffff", "008001000000", "00c30280010000000061",
        "0f81ffffffffffffffff", "0b0808000000ffffffff", "020201610161", "0100"})
    CAF_CHECK(restore(from_hex(body)).status == payload_status::malformed);
  CAF_CHECK(rdb::decode_payload("short", 1).status
            == payload_status::wrong_version_or_checksum);
}

CAF_TEST(every truncation and every changed byte of a file is noticed) {
  auto file = file_of_samples();
  CAF_REQUIRE_EQUAL(file_log{file}.error, "");
  CAF_CHECK_NOT_EQUAL(file_log{file + "*1"}.error, "");
  CAF_CHECK_EQUAL(file_log{file + std::string(40, 'e')}.error, "");
  size_t unnoticed = 0;
  for (size_t i = 0; i < file.size(); ++i) {
    unnoticed += file_log{file.substr(0, i)}.error.empty() ? 1 : 0;
    auto changed = file;
    changed[i] = static_cast<char>(changed[i] ^ (1 << i % 8));
    unnoticed += file_log{changed}.error.empty() ? 1 : 0;
  }
  CAF_CHECK_EQUAL(unnoticed, 0U);
}

CAF_TEST(a mutated payload is refused or survives DUMP and RESTORE) {
  std::mt19937 random{32};
  size_t accepted = 0;
  size_t changed = 0;
  for (size_t i = 0; i < 30'000; ++i) {
    auto body = from_hex((i % 2 == 0 ? redis_6_2 : redis_7_2)[i / 2 % 6]);
    for (auto n = random() % 3; n > 0; --n)
      body[random() % body.size()] = static_cast<char>(random());
    auto value = restore(body);
    if (value.status != payload_status::ok)
      continue;
    ++accepted;
    auto again
      = rdb::decode_payload(rdb::encode_payload(value.packed_value), 99);
    changed += again.packed_value != value.packed_value ? 1 : 0;
  }
  CAF_CHECK_GREATER(accepted, 10'000U);
  CAF_CHECK_EQUAL(changed, 0U);
}

} // namespace rdb_test
