// Groups the commands of a source into batches that can be applied exactly once
// (docs/internals/design/migration.md).

#pragma once

#include "covey/core/redis/migration/command_reader.hpp"

#include <deque>
#include <map>

namespace covey::core::migration {

/// A place between two commands of the source.
struct source_position {
  uint64_t offset = 0;
  /// The database that is selected there.
  uint64_t database = 0;
};

/// What one command of the source does to one database.
struct replayed_write {
  struct copied_key {
    uint64_t database = 0;
    std::string from;
    std::string to;
  };

  /// The end of the source's command.
  uint64_t offset = 0;
  /// For messages, such as "LPUSH 'jobs'".
  std::string title;
  translation effect;
  /// Of MOVE and COPY: the key to read from another database, before any later
  /// write is applied.
  std::optional<copied_key> copy{};
  /// The source also sends deletions when no client writes, as keys expire.
  bool is_deletion = false;
  /// Another write, to another database, stands for the same command.
  bool is_second_part = false;
  /// It copies a key that SCAN has found, and stands for no command.
  bool is_scanned = false;

  /// It changes the function libraries, and has a batch of its own.
  bool is_function() const {
    return !effect.commands.empty()
           && effect.commands.front().front() == "FUNCTION";
  }
  /// Such a write has a batch of its own.
  bool is_flush() const {
    return !effect.commands.empty()
           && effect.commands.front().front() == "FLUSHDB";
  }
};

/// The databases of a batch are independent, so they may be applied in any
/// order. Batches must be applied in order.
struct write_batch {
  /// The key in `writes` of a write for all databases. It is the only key.
  static constexpr uint64_t all_databases = UINT64_MAX;

  source_position start;
  source_position end;
  std::map<uint64_t, std::vector<replayed_write>> writes{};
};

class batch_builder {
public:
  /// A batch ends at the first end of a transaction beyond one of these.
  static constexpr size_t max_writes = 1000;
  static constexpr size_t max_bytes = 512 << 10;
  /// A larger transaction is split.
  static constexpr size_t max_transaction_bytes = 16 << 20;

  explicit batch_builder(source_position start)
    : open_{start, start}, position_(start) {}

  void add(source_command x, uint64_t now_ms);
  /// Ends the open batch. The writes of an open transaction stay behind.
  void flush();
  /// The next batch that has ended.
  std::optional<write_batch> take();
  bool is_in_transaction() const {
    return is_in_transaction_;
  }

private:
  struct step {
    uint64_t database = 0;
    replayed_write write;
    /// Where to resume once the write is applied.
    source_position after;
  };

  void plan(source_command& x, const std::string& name, uint64_t now_ms);
  /// Returns false unless `x` moves or copies a key to another database.
  bool plan_transfer(const command& x, const std::string& name,
                     replayed_write& write);
  void commit();

  std::deque<write_batch> ended_;
  write_batch open_;
  size_t open_writes_ = 0;
  size_t open_bytes_ = 0;
  /// Of the open transaction, or of the current command.
  std::vector<step> pending_;
  size_t pending_bytes_ = 0;
  source_position position_;
  bool is_in_transaction_ = false;
};

} // namespace covey::core::migration
