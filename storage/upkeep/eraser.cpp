#include "covey/storage/upkeep/eraser.hpp"

#include "covey/storage/upkeep/free_block_wiper.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <set>

namespace covey::storage {

namespace {

constexpr std::chrono::seconds erasure_retry_delay{5};
constexpr std::chrono::milliseconds log_removal_delay{300};

/// Empty after an error.
std::set<uint64_t> list_log_numbers(const std::string& directory) {
  constexpr std::string_view log_prefix = "WiredTigerLog.";
  std::set<uint64_t> result;
  std::error_code error;
  for (std::filesystem::directory_iterator i{directory, error}, end; i != end;
       i.increment(error))
    if (auto name = i->path().filename().string();
        name.rfind(log_prefix, 0) == 0)
      result.insert(
        std::strtoull(name.c_str() + log_prefix.size(), nullptr, 10));
  return error ? std::set<uint64_t>{} : result;
}

/// WiredTiger skips a checkpoint unless a table was touched, and removes log
/// files only after a checkpoint.
int touch_system_table(WT_SESSION* session) {
  if (int code = session->begin_transaction(session, nullptr); code != 0)
    return code;
  wiredtiger_cursor cursor{session, table_uri(system_table)};
  cursor.insert("erasure", {});
  int code = cursor.close();
  session->rollback_transaction(session, nullptr);
  return code;
}

} // namespace

eraser::eraser(const upkeep_context& context) : context_(context) {
  total_bytes_ = context.runs.disk_bytes();
  merged_before_ = context.runs.merged_bytes();
  context.runs.request_erasure();
}

std::string eraser::describe_wait() const {
  if (context_.connection.disk_full)
    return "its disk is full; free some space";
  for (const auto* table : context_.runs.all_tables())
    if (!table->view()->runs->unrepaired_damage().empty())
      return "a damaged block is not repaired; start any member that is down, "
             "and see the node's log";
  return {};
}

int eraser::end_log_file(WT_SESSION* session) {
  const auto& directory = context_.options.directory;
  auto numbers = list_log_numbers(directory);
  if (numbers.empty())
    return EIO;
  last_old_log_ = *numbers.rbegin();
  constexpr size_t pieces_per_sync = 4;
  const std::string padding(64 << 10, ' ');
  while (!numbers.empty() && *numbers.rbegin() == last_old_log_) {
    for (size_t i = 0; i < pieces_per_sync; ++i)
      if (int code = session->log_printf(session, "%s", padding.c_str());
          code != 0)
        return code;
    context_.sync();
    numbers = list_log_numbers(directory);
  }
  return numbers.empty() ? EIO : 0;
}

bool eraser::step(WT_SESSION* session, const std::atomic<bool>& stopping,
                  erasure_progress& out) {
  auto now = std::chrono::steady_clock::now();
  if (now < next_attempt_)
    return false;
  out.total_bytes = out.done_bytes = total_bytes_;
  out.obstacle = describe_wait();
  if (phase_ == phase::merging) {
    if (context_.runs.is_erasing()) {
      out.done_bytes
        = std::min(total_bytes_, context_.runs.merged_bytes() - merged_before_);
      return false;
    }
    phase_ = phase::wiping;
  }
  if (phase_ == phase::wiping) {
    // WiredTiger panics if its log or a checkpoint finds no space.
    if (context_.connection.disk_exhausted)
      return false;
    int code = end_log_file(session);
    if (code == 0)
      code = wipe_free_blocks(context_, session, stopping);
    if (code != 0) {
      if (code != EAGAIN)
        out.obstacle = std::string{"its B-tree files cannot be overwritten ("}
                       + wiredtiger_strerror(code) + "); check the disk";
      next_attempt_ = now + erasure_retry_delay;
      return false;
    }
    phase_ = phase::awaiting_log_removal;
  }
  out.obstacle.clear();
  auto numbers = list_log_numbers(context_.options.directory);
  if (numbers.empty() || *numbers.begin() <= last_old_log_) {
    // The last checkpoint may have begun before the old log file ended.
    if (!context_.connection.disk_exhausted && touch_system_table(session) == 0)
      session->checkpoint(session, nullptr);
    next_attempt_ = std::chrono::steady_clock::now() + log_removal_delay;
    return false;
  }
  return true;
}

} // namespace covey::storage
