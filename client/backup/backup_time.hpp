// The times of backups and points, in milliseconds since 1970.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace covey::client {

/// Such as 2027-01-05T14:03:00.250Z.
std::string time_text(uint64_t time_ms);

/// Reads an RFC 3339 time, which has a zone and may lack the seconds, or an age
/// such as 90s, 10m, 2h or 3d.
std::optional<uint64_t> parse_time(const std::string& text, uint64_t now_ms);

/// 0 unless `id` is that of a backup.
uint64_t start_of_backup(const std::string& id);

} // namespace covey::client
