// The catalog's entry for a backup of a table, whose items are in the archive.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

inline constexpr uint64_t ms_per_recovery_day = 86'400'000;

struct backup_record {
  /// DO NOT REORDER: the numbers are stored.
  enum class kind : uint8_t {
    /// The archiver has not taken its point yet.
    requested = 0,
    copying = 1,
    available = 2,
    deleted = 3,
    /// Of a table that was deleted with point-in-time recovery enabled. It has
    /// no copy, and lasts as long as the points do.
    system = 4,
  };

  kind state = kind::requested;
  /// Begins with the creation time, so that a table's backups sort by age.
  std::string id{};
  std::string name{};
  uint64_t created_ms = 0;
  /// The items are those of the newest point up to this time.
  uint64_t data_ms = 0;
  uint64_t items = 0;
  uint64_t bytes = 0;
  table_record table{};

  /// 0 unless it is a system backup.
  uint64_t expires_at_ms() const {
    return state == kind::system
             ? created_ms + table.recovery_days * ms_per_recovery_day
             : 0;
  }
};

std::string encode(const backup_record& x);
/// Throws an InternalServerError for damaged bytes.
backup_record decode_backup_record(std::string_view bytes);

} // namespace covey::core::dynamodb
