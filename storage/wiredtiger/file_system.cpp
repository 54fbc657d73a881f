#include "covey/storage/wiredtiger/file_system.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/block_watch.hpp"
#include "covey/storage/wiredtiger/log_gap.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <string_view>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace covey::storage {

namespace {

thread_local wiredtiger_file_system* offered_file_system = nullptr;

struct open_file : WT_FILE_HANDLE {
  wiredtiger_file_system* owner = nullptr;
  std::string path;
  std::string base_name;
  int descriptor = -1;
  bool checks_blocks = false;
  bool is_tree = false;
  bool is_directory = false;
};

wiredtiger_file_system& owner_of(WT_FILE_SYSTEM* x) {
  return *static_cast<wiredtiger_file_system*>(x);
}

open_file& file_of(WT_FILE_HANDLE* x) {
  return *static_cast<open_file*>(x);
}

std::string_view base_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_log_file(std::string_view path) {
  return base_name_of(path).rfind("WiredTigerLog.", 0) == 0;
}

/// Returns `code`. `failure_log` and `wiredtiger_connection` parse this form.
int report_call(const wiredtiger_file_system& owner, int code,
                const std::string& path, const std::string& call) {
  if (code != 0)
    owner.report(code, path + ": " + call + ": " + wiredtiger_strerror(code));
  return code;
}

/// For a call that returns -1 and sets errno.
int error_of_call(long result) {
  return result == -1 ? errno : 0;
}

/// Repeats a call that has failed for a reason that may pass.
template <class Call>
int retry_call(Call call) {
  constexpr int max_attempts = 10;
  for (int attempt = 1;; ++attempt) {
    int code = error_of_call(call());
    auto may_pass = code == EAGAIN || code == EBUSY || code == EINTR
                    || code == EIO || code == EMFILE || code == ENFILE
                    || code == ENOSPC;
    if (!may_pass || attempt == max_attempts)
      return code;
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
}

/// After a failed sync, nobody knows what the disk holds.
int panic_unless_synced(const wiredtiger_file_system& owner, int code,
                        const std::string& path, const char* call) {
  if (report_call(owner, code, path, call) == 0)
    return 0;
  owner.report(WT_PANIC, path + ": " + call);
  return WT_PANIC;
}

int sync_parent(const wiredtiger_file_system& owner, const std::string& path) {
  auto directory = path.substr(0, path.rfind('/') + 1);
  int file = -1;
  int code = retry_call([&] {
    return file = ::open(directory.c_str(), O_RDONLY | O_CLOEXEC);
  });
  if (code == 0) {
    code = error_of_call(::fdatasync(file));
    ::close(file);
  }
  return panic_unless_synced(owner, code, directory, "directory-sync");
}

std::string describe_bytes(size_t size, wt_off_t offset) {
  return std::to_string(size) + " bytes at offset " + std::to_string(offset);
}

int read_handle(WT_FILE_HANDLE* handle, WT_SESSION* session, wt_off_t offset,
                size_t size, void* buffer) {
  auto& file = file_of(handle);
  if (!file.checks_blocks)
    block_watch::note_other_read();
  else if (!block_watch::admit_read(session, static_cast<uint64_t>(offset),
                                    size, file.owner->report))
    return bad_block_error;
  auto* bytes = static_cast<char*>(buffer);
  for (size_t done = 0; done < size;) {
    auto at = offset + static_cast<wt_off_t>(done);
    auto count = ::pread(file.descriptor, bytes + done, size - done, at);
    if (count == 0 && file.checks_blocks)
      return bad_block_error;
    if (count <= 0) {
      int code = count == 0 ? WT_ERROR : errno;
      return report_call(*file.owner, code, file.path,
                         "handle-read: pread: failed to read "
                           + describe_bytes(size - done, at));
    }
    done += static_cast<size_t>(count);
  }
  return !file.checks_blocks
             || is_intact_block(bytes, size, static_cast<uint64_t>(offset))
           ? 0
           : bad_block_error;
}

int write_handle(WT_FILE_HANDLE* handle, WT_SESSION*, wt_off_t offset,
                 size_t size, const void* buffer) {
  auto& file = file_of(handle);
  auto start = static_cast<uint64_t>(offset);
  if (file.is_tree)
    file.owner->written.note(file.base_name, {start, size});
  if (write_at(file.descriptor, {static_cast<const char*>(buffer), size},
               start))
    return 0;
  int code = errno;
  return report_call(*file.owner, code, file.path,
                     "handle-write: pwrite: failed to write "
                       + describe_bytes(size, offset));
}

int truncate_handle(WT_FILE_HANDLE* handle, WT_SESSION*, wt_off_t size) {
  auto& file = file_of(handle);
  auto guard = file.is_tree ? file.owner->written.lock()
                            : std::unique_lock<std::mutex>{};
  if (is_log_file(file.path))
    size = std::max<wt_off_t>(size, min_log_file_bytes);
  int code = retry_call([&] {
    return ::ftruncate(file.descriptor, size);
  });
  return report_call(*file.owner, code, file.path,
                     "handle-truncate: ftruncate");
}

int sync_handle(WT_FILE_HANDLE* handle, WT_SESSION*) {
  auto& file = file_of(handle);
  auto log_names = file.owner->log_names.load();
  if (::fdatasync(file.descriptor) != 0)
    return panic_unless_synced(*file.owner, errno, file.path,
                               "handle-sync: fdatasync");
  if (file.is_directory)
    file.owner->synced_log_names = log_names;
  return 0;
}

int start_handle_sync(WT_FILE_HANDLE* handle, WT_SESSION*) {
  auto& file = file_of(handle);
  int code = error_of_call(
    ::sync_file_range(file.descriptor, 0, 0, SYNC_FILE_RANGE_WRITE));
  return panic_unless_synced(*file.owner, code, file.path,
                             "handle-sync-nowait: sync_file_range");
}

int measure_handle(WT_FILE_HANDLE* handle, WT_SESSION*, wt_off_t* size) {
  auto& file = file_of(handle);
  struct stat info {};
  int code = error_of_call(::fstat(file.descriptor, &info));
  *size = info.st_size;
  return report_call(*file.owner, code, file.path, "handle-size: fstat");
}

int lock_handle(WT_FILE_HANDLE* handle, WT_SESSION*, bool locks) {
  auto& file = file_of(handle);
  struct flock range {};
  range.l_len = 1;
  range.l_type = locks ? F_WRLCK : F_UNLCK;
  range.l_whence = SEEK_SET;
  int code = error_of_call(::fcntl(file.descriptor, F_SETLK, &range));
  return report_call(*file.owner, code, file.path, "handle-lock: fcntl");
}

int advise_handle(WT_FILE_HANDLE* handle, WT_SESSION*, wt_off_t offset,
                  wt_off_t size, int advice) {
  ::posix_fadvise(file_of(handle).descriptor, offset, size, advice);
  return 0;
}

int close_handle(WT_FILE_HANDLE* handle, WT_SESSION*) {
  std::unique_ptr<open_file> file{&file_of(handle)};
  int code = error_of_call(::close(file->descriptor));
  return report_call(*file->owner, code, file->path, "handle-close: close");
}

std::unique_ptr<open_file> make_handle(wiredtiger_file_system& owner,
                                       const char* path, bool is_table) {
  auto result = std::make_unique<open_file>();
  static_cast<WT_FILE_HANDLE&>(*result) = {};
  result->owner = &owner;
  result->path = path;
  result->name = result->path.data();
  result->base_name = base_name_of(result->path);
  auto begins_with = [&name = result->base_name](const char* prefix) {
    return name.rfind(prefix, 0) == 0;
  };
  result->checks_blocks = is_table && begins_with("run.");
  result->is_tree = is_table && !begins_with("run.") && !begins_with("log.");
  result->close = close_handle;
  result->fh_advise = advise_handle;
  result->fh_lock = lock_handle;
  result->fh_read = read_handle;
  result->fh_size = measure_handle;
  result->fh_sync = sync_handle;
  result->fh_sync_nowait = start_handle_sync;
  result->fh_truncate = truncate_handle;
  result->fh_write = write_handle;
  return result;
}

int open_flags(WT_FS_OPEN_FILE_TYPE type, uint32_t flags) {
  auto if_set = [flags](uint32_t flag, int result) {
    return (flags & flag) != 0 ? result : 0;
  };
  if (type == WT_FS_OPEN_FILE_TYPE_DIRECTORY)
    return O_RDONLY | O_CLOEXEC;
  return ((flags & WT_FS_OPEN_READONLY) != 0 ? O_RDONLY : O_RDWR) | O_CLOEXEC
         | if_set(WT_FS_OPEN_CREATE,
                  O_CREAT | if_set(WT_FS_OPEN_EXCLUSIVE, O_EXCL))
         | (type == WT_FS_OPEN_FILE_TYPE_DATA ? O_NOATIME : 0);
}

int open_handle(WT_FILE_SYSTEM* system, WT_SESSION*, const char* path,
                WT_FS_OPEN_FILE_TYPE type, uint32_t flags,
                WT_FILE_HANDLE** out) {
  auto& owner = owner_of(system);
  *out = nullptr;
  auto file = make_handle(owner, path, type == WT_FS_OPEN_FILE_TYPE_DATA);
  file->is_directory = type == WT_FS_OPEN_FILE_TYPE_DIRECTORY;
  // WiredTiger opens a directory once: after it has locked the store, and
  // before it reads the log.
  if (std::string failed_path; file->is_directory && !owner.is_log_open)
    if (int code = end_log_at_gap(path, failed_path); code != 0)
      return report_call(owner, code, failed_path, "file-check");
  int code = retry_call([&] {
    return file->descriptor = ::open(path, open_flags(type, flags), 0666);
  });
  if (code != 0)
    return report_call(owner, code, path, "handle-open: open");
  if ((flags & WT_FS_OPEN_DURABLE) != 0)
    code = sync_parent(owner, path);
  if (code != 0) {
    ::close(file->descriptor);
    return code;
  }
  if ((flags & WT_FS_OPEN_ACCESS_RAND) != 0)
    ::posix_fadvise(file->descriptor, 0, 0, POSIX_FADV_RANDOM);
  *out = file.release();
  return 0;
}

int find_path(WT_FILE_SYSTEM* system, WT_SESSION*, const char* path,
              bool* exists) {
  struct stat info {};
  int code = error_of_call(::stat(path, &info));
  *exists = code == 0;
  return report_call(owner_of(system), code == ENOENT ? 0 : code, path,
                     "file-exist: stat");
}

int measure_path(WT_FILE_SYSTEM* system, WT_SESSION*, const char* path,
                 wt_off_t* size) {
  struct stat info {};
  int code = error_of_call(::stat(path, &info));
  *size = info.st_size;
  return report_call(owner_of(system), code, path, "file-size: stat");
}

int remove_path(WT_FILE_SYSTEM* system, WT_SESSION*, const char* path,
                uint32_t flags) {
  int code = error_of_call(::unlink(path));
  if (code == 0 && (flags & WT_FS_DURABLE) != 0)
    return sync_parent(owner_of(system), path);
  return report_call(owner_of(system), code, path, "file-remove: unlink");
}

/// Syncs what must survive a power loss if the name `path` survives it.
int sync_before_rename(const wiredtiger_file_system& owner, WT_SESSION* session,
                       const char* path) {
  if (base_name_of(path) == "WiredTiger.turtle" && owner.is_log_open)
    return session->log_flush(session, "sync=on");
  // This delays all commits. Usually a log flush has synced the directory.
  if (is_log_file(path) && owner.synced_log_names < owner.log_names)
    return sync_parent(owner, path);
  return 0;
}

/// A store has all its files in one directory.
int rename_path(WT_FILE_SYSTEM* system, WT_SESSION* session, const char* from,
                const char* to, uint32_t flags) {
  if (int code = sync_before_rename(owner_of(system), session, to); code != 0)
    return code;
  int code = error_of_call(::rename(from, to));
  if (is_log_file(to))
    ++owner_of(system).log_names;
  if (code == 0 && (flags & WT_FS_DURABLE) != 0)
    return sync_parent(owner_of(system), to);
  return report_call(owner_of(system), code, std::string{from} + " to " + to,
                     "file-rename: rename");
}

template <size_t MaxNames>
int list_names(WT_FILE_SYSTEM* system, WT_SESSION*, const char* directory,
               const char* prefix, char*** out, uint32_t* count) {
  *out = nullptr;
  *count = 0;
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator i{directory, error}, end;
       i != end && names.size() < MaxNames; i.increment(error))
    if (auto name = i->path().filename().string();
        prefix == nullptr || name.rfind(prefix, 0) == 0)
      names.push_back(std::move(name));
  if (error)
    return report_call(owner_of(system), error.value(), directory,
                       "directory-list: opendir");
  if (names.empty())
    return 0;
  *out = new char*[names.size()];
  for (const auto& name : names) {
    auto* copy = new char[name.size() + 1];
    std::memcpy(copy, name.c_str(), name.size() + 1);
    (*out)[(*count)++] = copy;
  }
  return 0;
}

int free_names(WT_FILE_SYSTEM*, WT_SESSION*, char** names, uint32_t count) {
  for (uint32_t i = 0; i < count; ++i)
    delete[] names[i];
  delete[] names;
  return 0;
}

} // namespace

wiredtiger_file_system::wiredtiger_file_system(reporter on_error)
  : WT_FILE_SYSTEM{}, report(std::move(on_error)) {
  fs_directory_list = list_names<SIZE_MAX>;
  fs_directory_list_single = list_names<1>;
  fs_directory_list_free = free_names;
  fs_exist = find_path;
  fs_open_file = open_handle;
  fs_remove = remove_path;
  fs_rename = rename_path;
  fs_size = measure_path;
}

void wiredtiger_file_system::offer() {
  offered_file_system = this;
}

/// WiredTiger finds it with dlsym, so CMakeLists.txt exports it from programs.
extern "C" [[gnu::visibility("default"), gnu::used]] int
covey_set_file_system(WT_CONNECTION* connection, WT_CONFIG_ARG*) {
  return connection->set_file_system(
    connection, std::exchange(offered_file_system, nullptr), nullptr);
}

} // namespace covey::storage
