#include "covey/storage/wiredtiger/connection.hpp"

#include "covey/storage/failure_log.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/block_watch.hpp"
#include "covey/storage/wiredtiger/config.hpp"

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <thread>
#include <unistd.h>

namespace covey::storage {

namespace {

/// A panicked engine may hang while it gives up; this is how long it may try.
constexpr std::chrono::seconds give_up_limit{10};

/// The commit that brings the log's buffer to 128 KB writes the buffer out.
constexpr uint64_t large_commit_bytes = 8 << 10;

/// Without the "[time][process:thread], " that WiredTiger puts in front.
std::string strip_prefix(std::string_view message) {
  auto end = message.find("], ");
  if (!message.empty() && message.front() == '['
      && end != std::string_view::npos)
    message.remove_prefix(end + 3);
  return std::string{message};
}

/// Words in WiredTiger's messages that mean that files are not as it left them.
bool is_alarming(std::string_view message) {
  for (auto word : {"corrupted", "unexpected file", "truncated"})
    if (message.find(word) != std::string_view::npos)
      return true;
  return false;
}

/// Runs wiredtiger_open, and ends the process if that panics and then hangs.
int open_or_die(const std::string& directory, WT_EVENT_HANDLER* handler,
                const std::string& config, WT_CONNECTION** connection,
                wiredtiger_connection& owner) {
  std::mutex mutex;
  std::condition_variable wake;
  bool done = false;
  std::thread watch{[&] {
    std::unique_lock<std::mutex> lock{mutex};
    auto end = std::chrono::steady_clock::time_point::max();
    while (!done) {
      auto now = std::chrono::steady_clock::now();
      if (owner.panicked()
          && end == std::chrono::steady_clock::time_point::max())
        end = now + give_up_limit;
      if (now >= end)
        owner.die("cannot be opened, and WiredTiger hangs after a panic: "
                  + owner.reason(WT_PANIC));
      wake.wait_for(lock, std::chrono::seconds{1});
    }
  }};
  int code
    = wiredtiger_open(directory.c_str(), handler, config.c_str(), connection);
  {
    std::lock_guard<std::mutex> lock{mutex};
    done = true;
  }
  wake.notify_one();
  watch.join();
  return code;
}

/// Whether WiredTiger found files missing or corrupt. It has one code for much:
/// these are its words.
bool proves_damage(int code, std::string_view complaint) {
  if (code == ENOENT)
    return complaint.find("handle-open") != std::string_view::npos;
  // What the system refused proves nothing of the files.
  if (code > 0)
    return false;
  for (auto word : {"does not appear to be a WiredTiger file", "corrupt",
                    "checksum", "read error", "failed to read",
                    "log record missing", "unable to read root page"})
    if (complaint.find(word) != std::string_view::npos)
      return true;
  return code == WT_TRY_SALVAGE;
}

/// Whether an error while opening blames WiredTiger's metadata, whose root in
/// WiredTiger.turtle has no checksum. Settings are checked before, by a session
/// that is not yet called "connection".
bool proves_bad_metadata(int code, std::string_view complaint) {
  auto has = [complaint](std::string_view word) {
    return complaint.find(word) != std::string_view::npos;
  };
  auto is_system_call
    = has(": handle-") || has(": directory-") || has(": file-");
  return code == WT_NOTFOUND || (code == ENOENT && complaint.empty())
         || (code == EINVAL && has("connection: ") && !is_system_call);
}

/// Files are written up to here while the engine recovers: each table once
/// more, beside its last checkpoint, with what the log has for it, and the next
/// files of the log.
uint64_t enough_to_start(const wiredtiger_options& options) {
  constexpr uint64_t next_log_files = 2;
  uint64_t result = next_log_files * options.log_file_mb << 20;
  std::error_code code;
  for (const auto& entry :
       std::filesystem::directory_iterator{options.directory, code}) {
    auto size = entry.file_size(code);
    result += code ? 0 : size;
  }
  return result;
}

failure no_room_to_start(const std::string& what, uint64_t free,
                         uint64_t enough) {
  return {
    failure_kind::passing,
    what + ": not enough disk space to recover the latest writes. "
      + std::to_string(free >> 20) + " MB were free, "
      + std::to_string((enough >> 20) + 1)
      + " MB are sufficient: free some disk space, then restart the node"};
}

} // namespace

std::string damage_mark_path(const wiredtiger_options& options,
                             std::string_view segment_name) {
  return options.directory + "/" + damage_file + "."
         + std::string{segment_name};
}

std::unique_ptr<wiredtiger_connection>
wiredtiger_connection::open(const wiredtiger_options& options, failure& error) {
  std::unique_ptr<wiredtiger_connection> result{
    new wiredtiger_connection(options)};
  auto free = free_bytes(options.directory).value_or(0);
  auto enough = enough_to_start(options);
  result->file_system.offer();
  int code
    = open_or_die(options.directory, &result->handler_.base,
                  connection_config(options), &result->connection_, *result);
  if (code == 0) {
    result->file_system.is_log_open = true;
    if (!block_watch::prepare(result->connection_))
      result->log("this WiredTiger library is not the supported version 3.2.1, "
                  "so a misplaced block will cost a restart and the repair of "
                  "its whole segment",
                  false);
    // Only other programs read that file, so its damage does not matter.
    if (auto path = options.directory + "/WiredTiger.basecfg";
        !file_exists(path)) {
      failure ignored;
      replace_file(path, config_for_tools(options), ignored);
    }
    // A full disk is the reason of the panic that follows it.
    if (!result->found_no_space()) {
      std::lock_guard<std::mutex> lock{result->mutex_};
      result->complaint_.clear();
    }
    return result;
  }
  result->connection_ = nullptr;
  auto what = "the store in " + options.directory + " cannot be opened";
  error = result->found_no_space() ? no_room_to_start(what, free, enough)
                                   : result->explain(what, code);
  return nullptr;
}

wiredtiger_connection::wiredtiger_connection(const wiredtiger_options& options)
  : file_system([this](int code, const std::string& line) {
      complain(code, line);
    }),
    files(options.directory, file_system.report),
    options_(options), handler_{{&on_error, &on_message, nullptr, nullptr},
                                this} {}

wiredtiger_connection::~wiredtiger_connection() {
  if (connection_ == nullptr)
    return;
  int code = connection_->close(connection_, nullptr);
  if (code != 0)
    log("the store in " + options_.directory
          + " did not close cleanly: " + reason(code),
        true);
}

failure wiredtiger_connection::start_checkpoints() {
  int code = connection_->reconfigure(connection_,
                                      checkpoint_config(options_).c_str());
  if (code == 0 && !panicked_)
    return {};
  return explain("the store in " + options_.directory + " cannot be opened",
                 code != 0 ? code : WT_PANIC);
}

void wiredtiger_connection::start_serving() {
  serving_ = true;
  // One of WiredTiger's own threads may have panicked while it was opened.
  if (panicked_)
    die("panicked: " + reason(WT_PANIC));
  if (found_no_space())
    return;
  std::lock_guard<std::mutex> lock{mutex_};
  complaint_.clear();
}

bool wiredtiger_connection::found_no_space() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return complaint_code_ == ENOSPC || complaint_code_ == EDQUOT;
}

bool wiredtiger_connection::panicked() const {
  return panicked_;
}

WT_SESSION* wiredtiger_connection::open_session() {
  WT_SESSION* result = nullptr;
  int code = connection_->open_session(connection_, nullptr,
                                       "isolation=snapshot", &result);
  if (code == WT_PANIC)
    die("panicked: " + reason(code));
  return code == 0 ? result : nullptr;
}

int wiredtiger_connection::commit(WT_SESSION* session, uint64_t bytes) {
  constexpr uint64_t record_alignment = 128;
  if (!options_.fsync)
    unsynced_bytes_ += bytes + record_alignment;
  if (bytes < large_commit_bytes)
    return session->commit_transaction(session, nullptr);
  ++large_commits_;
  int code = session->commit_transaction(session, nullptr);
  --large_commits_;
  return code;
}

void wiredtiger_connection::flush_log(WT_SESSION* session, bool sync) {
  if (sync && !options_.fsync)
    unsynced_bytes_ = 0;
  // log_flush sleeps for a whole millisecond if another thread is writing to
  // the log file. That write usually ends much sooner.
  if (large_commits_ != 0) {
    using clock = std::chrono::steady_clock;
    auto end = clock::now() + std::chrono::milliseconds{1};
    while (large_commits_ != 0 && clock::now() < end)
      std::this_thread::yield();
  }
  if (int code = session->log_flush(session, sync ? "sync=on" : "sync=off");
      code != 0)
    die("cannot flush its log: " + reason(code));
}

bool wiredtiger_connection::needs_sync_for_new_files() const {
  return unsynced_bytes_ >= (options_.log_file_mb << 20) / 4;
}

status wiredtiger_connection::translate(int code) {
  switch (code) {
    case 0:
      return status::ok;
    case WT_NOTFOUND:
      return status::not_found;
    case ENOSPC:
    case EDQUOT:
      disk_full = true;
      disk_exhausted = true;
      return status::disk_full;
    default:
      return status::failed;
  }
}

void wiredtiger_connection::record_damage() const {
  // The lock also keeps two dying threads from writing at once.
  std::lock_guard<std::mutex> lock{mutex_};
  failure error;
  auto path = panicked_segment_.empty()
                ? options_.directory + "/" + damage_file
                : damage_mark_path(options_, panicked_segment_);
  if (options_.remembers_damage
      && (!panicked_segment_.empty()
          || proves_damage(complaint_code_, complaint_))
      && !replace_file(path, complaint_ + '\n', error))
    log("the damage cannot be recorded: " + error.text, true);
}

void wiredtiger_connection::die(const std::string& what) {
  // Several threads may meet the same panic. The first one reports it and
  // exits.
  static std::mutex first;
  std::lock_guard<std::mutex> lock{first};
  record_damage();
  log("the store in " + options_.directory + " " + what
        + "; exiting immediately so that no further writes are acknowledged",
      true);
  // Unlike _exit, this lets the process write the line from its log queue.
  std::quick_exit(panic_exit_code);
}

void wiredtiger_connection::log(const std::string& line, bool alarm) const {
  if (options_.log)
    options_.log(line, alarm);
  else
    std::fprintf(stderr, "%s\n", line.c_str());
}

std::string wiredtiger_connection::reason(int code) const {
  std::lock_guard<std::mutex> lock{mutex_};
  return complaint_.empty() ? wiredtiger_strerror(code) : complaint_;
}

failure wiredtiger_connection::explain(const std::string& what,
                                       int code) const {
  auto why = reason(code);
  auto has_bad_metadata = false;
  {
    // What follows the first complaint, a panic mostly, tells nothing.
    std::lock_guard<std::mutex> lock{mutex_};
    if (!complaint_.empty())
      code = complaint_code_;
    has_bad_metadata = proves_bad_metadata(code, complaint_);
  }
  auto found = what + " (" + why + ")";
  if (has_bad_metadata || proves_damage(code, why))
    return {failure_kind::damage, found};
  if (why.find("unsupported WiredTiger file version") != std::string::npos)
    return found + ": run the coveyd version that wrote it";
  if (code == EBUSY)
    return found
           + ": the store is in use by another process; stop that process "
             "first";
  if (code == EINVAL)
    return found + ": correct the [storage] settings; the data is unchanged";
  return refused(what, code, why);
}

int wiredtiger_connection::on_error(WT_EVENT_HANDLER* handler, WT_SESSION*,
                                    int code, const char* message) {
  auto& owner = *reinterpret_cast<event_handler*>(handler)->owner;
  auto line = strip_prefix(message);
  // The reader of a segment reports a bad block. The dump of any other bad
  // block has users' values in it.
  if (code == bad_block_error || line.find("}: (chunk ") != std::string::npos)
    return 0;
  const auto* watch = block_watch::reading();
  if (watch != nullptr && line.find(watch->file_name()) != std::string::npos)
    owner.complain_of_segment(code, line, watch->file_name());
  else
    owner.complain(code, line);
  return 0;
}

void wiredtiger_connection::complain_of_segment(int code,
                                                const std::string& line,
                                                const std::string& name) {
  if (code != WT_PANIC) {
    // The call fails, and its caller repairs or reports the damage.
    if (code != 0 && code != WT_ERROR)
      complain(code, line);
    return;
  }
  {
    std::lock_guard<std::mutex> lock{mutex_};
    panicked_segment_ = name;
    complaint_ = line;
  }
  panicked_ = true;
  die("panicked while it read " + name
      + ", whose rows will be fetched from another replica after a restart");
}

void wiredtiger_connection::complain(int code, const std::string& line) {
  if (code == bad_block_error)
    return log(options_.directory + "/" + line
                 + "; its rows will be fetched from another replica",
               true);
  // Recovery gets over some damage, such as a torn log, and reports the rest.
  if (options_.failures
      && (is_io_error(code) || (serving_ && proves_damage(code, line))))
    options_.failures->note(code, line);
  if (code == WT_PANIC) {
    panicked_ = true;
    if (serving_)
      die("panicked: " + reason(code));
  }
  {
    std::lock_guard<std::mutex> lock{mutex_};
    if (serving_ || complaint_.empty()) {
      complaint_ = line;
      complaint_code_ = code;
    }
  }
  if (serving_)
    log("the store in " + options_.directory + " reports: " + line, true);
}

int wiredtiger_connection::on_message(WT_EVENT_HANDLER* handler, WT_SESSION*,
                                      const char* message) {
  auto line = strip_prefix(message);
  reinterpret_cast<event_handler*>(handler)->owner->log("WiredTiger: " + line,
                                                        is_alarming(line));
  return 0;
}

} // namespace covey::storage
