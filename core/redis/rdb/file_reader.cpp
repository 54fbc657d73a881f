#include "covey/core/redis/rdb/file_reader.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/rdb/value_reader.hpp"

#include <algorithm>
#include <cctype>

namespace covey::core::rdb {

namespace {

/// Of keys in messages.
constexpr size_t max_quoted_bytes = 128;

void read_header(input& in) {
  auto header = in.raw(header_bytes);
  auto is_valkey = header.rfind(valkey_signature, 0) == 0;
  if (!is_valkey && header.rfind(signature, 0) != 0)
    return in.fail("the file is not an RDB file");
  for (auto digit :
       header.substr((is_valkey ? valkey_signature : signature).size())) {
    if (digit < '0' || digit > '9')
      in.fail_damaged("the version is invalid");
    in.version = in.version * 10 + static_cast<uint64_t>(digit - '0');
  }
  if (in.version == 0 || !is_known_version(in.version)
      || is_valkey != (in.version == valkey_version))
    in.fail("the file has RDB version " + std::to_string(in.version)
            + ", but only versions 1 to 14 (Redis up to 8.8) and 80 (Valkey 9) "
              "are supported");
}

void read_checksum(input& in) {
  constexpr uint64_t first_version_with_checksum = 5;
  if (in.version < first_version_with_checksum)
    return;
  auto expected = in.checksum();
  // With `rdbchecksum no`, Redis writes zero.
  if (auto found = little_endian(in.raw(8)); found != 0 && found != expected)
    in.fail("the file is damaged: its checksum does not match");
}

/// Returns the name of the module's type.
std::string skip_module_fields(input& in) {
  constexpr std::string_view letters
    = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  // Nine letters of 6 bits, and a version of 10 bits.
  auto id = in.length();
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6)
    name += letters[id >> shift & 0x3f];
  // Signed and unsigned integers, floats, doubles and strings.
  for (auto type = in.length(); type != 0; type = in.length()) {
    if (type <= 2)
      in.length();
    else if (type <= 4)
      in.raw(type == 3 ? 4 : 8);
    else if (type == 5)
      in.string();
    else
      in.fail_damaged("the data of a module is invalid");
  }
  return name;
}

void skip_array(input& in) {
  auto count = in.length();
  // The position of ARINSERT, if there is one.
  if (in.length() != 0)
    in.length();
  for (; count > 0 && in.ok(); --count) {
    // The index, and a string, an integer, a double or a short string.
    in.length();
    auto tag = in.length();
    if (tag == 0 || tag == 3)
      in.string();
    else if (tag < 3)
      in.raw(8);
    else
      in.fail_damaged("an element of an array is invalid");
  }
}

void read_key(input& in, value_type type, file_key& key,
              file_visitor& visitor) {
  in.skipped_bytes = 0;
  key.name = in.string().value_or("(too long to show)");
  std::string why;
  if (type == value_type::module) {
    why = "it has the module type '" + skip_module_fields(in)
          + "', and covey has no modules";
  } else if (type == value_type::unframed_module) {
    in.fail("a module value of a Redis 4.0 release candidate cannot be "
            "skipped; delete the key and save again");
  } else if (type == value_type::array) {
    skip_array(in);
    why = "it has the type 'array', which covey lacks";
  } else {
    read_value(in, type, [&](value_part& part) {
      if (part.kind == value_kind::string || !part.items.empty())
        visitor.on_part(key, part);
      else if (type >= value_type::valkey_expiring_hash)
        visitor.on_expired_key(key);
      else
        why = "it has no elements";
    });
  }
  if (why.empty() && in.skipped_bytes != 0)
    why = "it has a string of " + std::to_string(in.skipped_bytes)
          + " bytes, which is above any limits.value-bytes";
  if (in.ok() && !why.empty())
    visitor.on_skipped_key(key, why);
}

void read_metadata(input& in, file_visitor& visitor) {
  auto name = in.string();
  auto value = in.string();
  if (in.ok() && name == "aof-base" && value != "0"
      && !visitor.is_base_complete())
    in.fail("this is the base file of an append-only directory, which lacks "
            "the writes since the last rewrite; import the whole directory");
  if (auto number = to_integer(value.value_or("")).value_or(-1);
      name == "repl-stream-db" && number >= 0)
    visitor.on_stream_database(static_cast<uint64_t>(number));
}

/// Returns false if `code` is not an opcode.
bool read_record(input& in, opcode code, file_key& next,
                 file_visitor& visitor) {
  auto read_expiry = [&](size_t bytes, int64_t ms_per_unit) {
    auto ms = signed_little_endian(in.raw(bytes)) * ms_per_unit;
    next.expires_at_ms = static_cast<uint64_t>(std::max<int64_t>(ms, 1));
  };
  switch (code) {
    case opcode::function_library:
      if (auto source = in.string(); in.ok() && source)
        visitor.on_library(*source);
      else if (in.ok())
        visitor.on_skipped_data("function library above 32 MB");
      return true;
    case opcode::module_data:
      if (auto name = skip_module_fields(in); in.ok())
        visitor.on_skipped_data("global data of module '" + name + "'");
      return true;
    case opcode::extension:
      in.fail(in.version == valkey_version
                ? "the file was saved during a slot migration; save it again "
                  "when that has ended"
                : "a module has attached metadata to a key, and covey has no "
                  "modules");
      return true;
    case opcode::slot_sizes:
      // The slot, its keys, and those of them that expire.
      for (int i = 0; i < 3; ++i)
        in.length();
      return true;
    case opcode::table_sizes:
      in.length();
      [[fallthrough]];
    case opcode::idle_time:
      in.length();
      return true;
    case opcode::frequency:
      in.u8();
      return true;
    case opcode::metadata:
      read_metadata(in, visitor);
      return true;
    case opcode::expiry_ms:
      read_expiry(8, 1);
      return true;
    case opcode::expiry_s:
      read_expiry(4, 1000);
      return true;
    case opcode::database:
      next.database = in.length();
      return true;
    default:
      return false;
  }
}

} // namespace

std::string read_snapshot(input& in, file_visitor& visitor) {
  read_header(in);
  file_key key;
  for (auto code = opcode{in.u8()}; in.ok() && code != opcode::end;
       code = opcode{in.u8()}) {
    if (read_record(in, code, key, visitor))
      continue;
    read_key(in, static_cast<value_type>(code), key, visitor);
    if (!in.ok() && !key.name.empty())
      return in.error() + " (at key '" + key.name.substr(0, max_quoted_bytes)
             + "' of database " + std::to_string(key.database) + ")";
    key.expires_at_ms = 0;
  }
  read_checksum(in);
  return in.error();
}

void expect_end(input& in) {
  // `redis-cli --rdb -` passes on the mark that ends a diskless transfer.
  constexpr int mark_digits = 40;
  auto end = in.offset();
  auto is_mark = true;
  for (int i = 0; i < mark_digits && is_mark && in.ok() && !in.at_end(); ++i)
    is_mark = std::isxdigit(in.u8()) != 0;
  if (in.ok() && (!is_mark || !in.at_end()))
    in.fail("other data follows the snapshot, from byte " + std::to_string(end)
            + " on; if this is an append-only file, import it by its path");
}

std::string read_file(input& in, file_visitor& visitor) {
  if (auto error = read_snapshot(in, visitor); !error.empty())
    return error;
  expect_end(in);
  return in.error();
}

} // namespace covey::core::rdb
