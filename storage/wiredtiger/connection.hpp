// One open WiredTiger database: what it says, and how it dies.

#pragma once

#include "covey/storage/wiredtiger/file_creator.hpp"
#include "covey/storage/wiredtiger/file_system.hpp"
#include "covey/storage/wiredtiger/options.hpp"

#include <wiredtiger.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

namespace covey::storage {

/// Exit code of a process whose engine panicked (EX_SOFTWARE).
inline constexpr int panic_exit_code = 70;

/// The file that a process leaves if it has panicked while it read the segment.
std::string damage_mark_path(const wiredtiger_options& options,
                             std::string_view segment_name);

/// Owns a WT_CONNECTION and listens to its events. Shared by the engine's
/// sessions, which use it from their own threads.
class wiredtiger_connection {
public:
  /// Opens the database, running recovery. Nothing and `error` if it fails.
  static std::unique_ptr<wiredtiger_connection>
  open(const wiredtiger_options& options, failure& error);
  /// Closes it, after a last checkpoint.
  ~wiredtiger_connection();

  wiredtiger_connection(const wiredtiger_connection&) = delete;
  wiredtiger_connection& operator=(const wiredtiger_connection&) = delete;

  /// Starts the periodic checkpoints. Call it after `files.prepare`, because a
  /// checkpoint panics if it conflicts with that change of the metadata.
  failure start_checkpoints();
  /// From here on a panic ends the process. Before, while the store is being
  /// opened, it is an error that names the reason.
  void start_serving();
  bool panicked() const;
  /// While opening: the first complaint was that the disk is full.
  bool found_no_space() const;

  /// A session of snapshot isolation; nullptr only if there are too many.
  WT_SESSION* open_session();

  /// Commits the session's transaction, which has written about `bytes`.
  int commit(WT_SESSION* session, uint64_t bytes);
  /// Writes all commits to the log file; with `sync`, to the disk. Ends the
  /// process if that fails.
  void flush_log(WT_SESSION* session, bool sync);
  /// Whether the commits since the last sync may soon span two new log files.
  /// Only a sync makes their names durable, and WiredTiger cannot recover if a
  /// power cut keeps the second name without the first.
  bool needs_sync_for_new_files() const;

  /// Turns the result of a WiredTiger call into ours, remembering a full disk.
  status translate(int code);
  /// Logs and ends the process.
  [[noreturn]] void die(const std::string& what);
  void log(const std::string& line, bool alarm) const;
  /// The last thing WiredTiger complained about, or the words for `code`.
  std::string reason(int code) const;
  /// While opening: why `what` came to `code`.
  failure explain(const std::string& what, int code) const;

  wiredtiger_file_system file_system;
  /// For the files of sorted runs.
  file_creator files;

  /// Set by a call that found no space or by `engine::disk_is_full`, which
  /// alone clears it. Writes are refused while it is true.
  std::atomic<bool> disk_full{false};
  /// Not even what makes room may be written.
  std::atomic<bool> disk_exhausted{false};
  /// Sessions given out and not closed yet.
  std::atomic<uint32_t> open_sessions{0};

private:
  struct event_handler {
    WT_EVENT_HANDLER base;
    wiredtiger_connection* owner;
  };

  explicit wiredtiger_connection(const wiredtiger_options& options);
  static int on_error(WT_EVENT_HANDLER* handler, WT_SESSION*, int code,
                      const char* message);
  static int on_message(WT_EVENT_HANDLER* handler, WT_SESSION*,
                        const char* message);
  void complain(int code, const std::string& line);
  /// For a message that names the segment which this thread is reading.
  void complain_of_segment(int code, const std::string& line,
                           const std::string& name);
  /// Marks `panicked_segment_`, or else writes `damage_file` if the last
  /// complaint proves damage.
  void record_damage() const;

  wiredtiger_options options_;
  event_handler handler_;
  WT_CONNECTION* connection_ = nullptr;
  std::atomic<bool> serving_{false};
  std::atomic<bool> panicked_{false};
  /// Commits in progress that are likely to write to the log file themselves.
  std::atomic<uint32_t> large_commits_{0};
  /// An estimate. Not counted if every flush syncs.
  std::atomic<uint64_t> unsynced_bytes_{0};
  mutable std::mutex mutex_;
  /// While opening the first complaint, later the last: it tells most.
  std::string complaint_;
  /// What WiredTiger gave as its reason, 0 if nothing.
  int complaint_code_ = 0;
  /// The name of the segment that has caused the panic, if any has.
  std::string panicked_segment_;
};

} // namespace covey::storage
