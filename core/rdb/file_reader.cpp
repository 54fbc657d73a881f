#include "covey/core/rdb/file_reader.hpp"

#include "covey/core/rdb/value_reader.hpp"

#include <algorithm>
#include <cctype>

namespace covey::core::rdb {

namespace {

/// DO NOT REORDER: Redis defines the numbers. Lower ones are value types.
enum class opcode : uint8_t {
  function_library = 245,
  module_data = 247,
  idle_time = 248,
  frequency = 249,
  metadata = 250,
  table_sizes = 251,
  expiry_ms = 252,
  expiry_s = 253,
  database = 254,
  end = 255,
};

/// Of keys and libraries in messages.
constexpr size_t max_quoted_bytes = 128;

void read_header(input& in) {
  if (in.raw(signature.size()) != signature)
    in.fail("the file is not an RDB file");
  uint64_t version = 0;
  for (auto digit : in.raw(4)) {
    if (digit < '0' || digit > '9')
      in.fail_damaged("the version is invalid");
    version = version * 10 + static_cast<uint64_t>(digit - '0');
  }
  if (version < oldest_version || version > newest_version)
    in.fail("the file has RDB version " + std::to_string(version)
            + ", but only versions 9 to 11 (Redis 6 to 7.2) are supported");
}

void read_footer(input& in) {
  auto expected = in.checksum();
  // With `rdbchecksum no`, Redis writes zero.
  if (auto found = little_endian(in.raw(8)); found != 0 && found != expected)
    in.fail("the file is damaged: its checksum does not match");
  // `redis-cli --rdb -` passes on the mark that ends a diskless transfer.
  constexpr int mark_digits = 40;
  auto end = in.offset();
  auto is_mark = true;
  for (int i = 0; i < mark_digits && is_mark && in.ok() && !in.at_end(); ++i)
    is_mark = std::isxdigit(in.u8()) != 0;
  if (in.ok() && (!is_mark || !in.at_end()))
    in.fail("other data follows the snapshot, from byte " + std::to_string(end)
            + " on; if this is an append-only file, load it into Redis and "
              "run SAVE");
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

/// The source begins with a line such as "#!lua name=mylib".
std::string library_name(std::string_view source) {
  constexpr std::string_view label = "name=";
  auto line = source.substr(0, std::min(source.find('\n'), max_quoted_bytes));
  auto start = line.find(label);
  if (start != std::string_view::npos)
    line.remove_prefix(start + label.size());
  return std::string{line.substr(0, line.find_first_of(" \r"))};
}

void read_key(input& in, value_type type, file_key& key,
              file_visitor& visitor) {
  in.skipped_bytes = 0;
  key.name = in.string().value_or("(too long to show)");
  std::string why;
  if (type == value_type::module)
    why = "it has the module type '" + skip_module_fields(in)
          + "', and covey has no modules";
  else
    read_value(in, type, [&](value_part& part) {
      if (part.kind != value_kind::string && part.items.empty())
        why = "it has no elements";
      else
        visitor.on_part(key, part);
    });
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
    in.fail(
      "this is the base file of an append-only directory, which lacks the "
      "writes since the last rewrite; start Redis on that directory, run "
      "SAVE, and import its dump.rdb");
}

/// Returns false if `code` is not an opcode.
bool read_record(input& in, opcode code, file_key& next,
                 file_visitor& visitor) {
  auto read_expiry = [&](size_t bytes, int64_t ms_per_unit) {
    auto ms = signed_little_endian(in.raw(bytes)) * ms_per_unit;
    next.expires_at_ms = static_cast<uint64_t>(std::max<int64_t>(ms, 1));
  };
  auto report = [&](const char* what, const std::string& name) {
    if (in.ok())
      visitor.on_skipped_data(what + name + "'");
  };
  switch (code) {
    case opcode::function_library:
      report("function library '", library_name(in.string().value_or("")));
      return true;
    case opcode::module_data:
      report("global data of module '", skip_module_fields(in));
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

std::string read_file(input& in, file_visitor& visitor) {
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
  read_footer(in);
  return in.error();
}

} // namespace covey::core::rdb
