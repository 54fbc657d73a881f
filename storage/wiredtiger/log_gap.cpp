#include "covey/storage/wiredtiger/log_gap.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/blocks.hpp"

#include <cerrno>
#include <charconv>
#include <fcntl.h>
#include <unistd.h>

namespace covey::storage {

namespace {

struct log_position {
  uint32_t file = 1;
  uint32_t offset = 0;
};

/// Where a recovery begins. A gap before it is from an earlier power cut.
log_position last_checkpoint_in(std::string_view turtle) {
  constexpr std::string_view key = "checkpoint_lsn=(";
  log_position result;
  auto at = turtle.find(key);
  if (at == std::string_view::npos)
    return result;
  const auto* end = turtle.data() + turtle.size();
  const auto* comma
    = std::from_chars(turtle.data() + at + key.size(), end, result.file).ptr;
  if (comma != end)
    std::from_chars(comma + 1, end, result.offset);
  return result;
}

std::string log_file_name(uint32_t number) {
  constexpr size_t width = 10;
  auto digits = std::to_string(number);
  return "WiredTigerLog." + std::string(width - digits.size(), '0') + digits;
}

int sync_log_file(const std::string& path, bool empties) {
  int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (file < 0)
    return errno;
  auto is_done = (!empties || ::ftruncate(file, min_log_file_bytes) == 0)
                 && ::fdatasync(file) == 0;
  int code = is_done ? 0 : errno;
  ::close(file);
  return code;
}

} // namespace

int end_log_at_gap(const std::string& directory, std::string& failed_path) {
  failure error;
  failed_path = directory + "/WiredTiger.turtle";
  auto turtle = read_file(failed_path, error);
  if (!turtle)
    return error.code;
  std::optional<uint64_t> previous_end;
  auto is_after_gap = false;
  // A crash in this loop leaves the gap, so the next start finds it again.
  for (auto at = last_checkpoint_in(*turtle);; at = {at.file + 1, 0}) {
    failed_path = directory + "/" + log_file_name(at.file);
    auto content = read_file(failed_path, error);
    if (!content)
      return error.code;
    auto expected_end = stated_end_of_previous_log(*content);
    is_after_gap
      = is_after_gap
        || (previous_end && expected_end && *expected_end != *previous_end);
    if (int code = sync_log_file(failed_path, is_after_gap); code != 0)
      return code;
    previous_end = end_of_log_records(*content, at.offset);
    // Every part of the recovery stops at a torn record.
    if (!previous_end && !is_after_gap)
      return 0;
  }
}

} // namespace covey::storage
