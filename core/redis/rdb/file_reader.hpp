// The keys of an RDB file.

#pragma once

#include "covey/core/redis/rdb/parts.hpp"

namespace covey::core::rdb {

struct file_key {
  uint64_t database = 0;
  std::string name;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
};

class file_visitor {
public:
  virtual ~file_visitor() = default;

  /// The parts of a key are consecutive.
  virtual void on_part(const file_key& key, value_part& part) = 0;
  /// The key cannot be read. This may follow some of its parts, but not the
  /// last.
  virtual void on_skipped_key(const file_key& key, const std::string& why) = 0;
  /// The key is a hash whose fields have all expired by `input::now_ms`.
  virtual void on_expired_key(const file_key&) {}
  /// The source of a function library, which belongs to all databases.
  virtual void on_library(const std::string&) {}
  /// The file has other data that belongs to no key, such as "global data of
  /// module 'x'".
  virtual void on_skipped_data(const std::string& what) = 0;
  /// The database that is selected when the replication stream begins.
  virtual void on_stream_database(uint64_t) {}
  /// Asked before the first key if the file is the base of an append-only
  /// directory. The file is refused unless no write has followed it.
  virtual bool is_base_complete() {
    return false;
  }
};

/// Reads until the end of the snapshot or a failure of `in`, which the visitor
/// may cause. The checksum is verified last. Returns the error, or an empty
/// string.
std::string read_snapshot(input& in, file_visitor& visitor);

/// Fails `in` if other data follows a snapshot.
void expect_end(input& in);

/// `read_snapshot`, followed by `expect_end`.
std::string read_file(input& in, file_visitor& visitor);

} // namespace covey::core::rdb
