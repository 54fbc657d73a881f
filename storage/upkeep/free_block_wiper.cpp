#include "covey/storage/upkeep/free_block_wiper.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <fcntl.h>
#include <unistd.h>

namespace covey::storage {

namespace {

constexpr uint64_t wiped_block_bytes = default_allocation_bytes;

/// The free blocks of one file, as of one checkpoint.
class free_blocks {
public:
  free_blocks(const std::string& directory, std::string name)
    : name_(std::move(name)),
      file_(::open((directory + "/" + name_).c_str(), O_RDWR | O_CLOEXEC)),
      open_error_(file_ < 0 ? errno : 0) {}
  ~free_blocks() {
    if (file_ >= 0)
      ::close(file_);
  }
  free_blocks(const free_blocks&) = delete;
  free_blocks& operator=(const free_blocks&) = delete;

  /// Reads the list of the newest checkpoint. Returns EAGAIN if a later
  /// checkpoint has overwritten that list.
  int load(WT_SESSION* session) {
    std::string config;
    if (int code
        = read_metadata(session, std::string{file_scheme} + name_, config);
        code != 0 || open_error_ != 0)
      return code != 0 ? code : open_error_;
    auto checkpoints = parse_config(config_value(config, "checkpoint"));
    if (checkpoints.empty())
      return 0;
    auto list = find_free_list(config_value(checkpoints.front().second, "addr"),
                               wiped_block_bytes);
    if (checkpoints.size() > 1 || !list
        || config_value(config, "allocation_size") != "4KB")
      return ENOTSUP;
    list_ = list->extent;
    if (list_.size == 0)
      return 0;
    std::string block(list_.size, '\0');
    if (read(list_.offset, block) < 0)
      return errno;
    auto extents = decode_free_list(std::move(block), *list);
    extents_ = extents.value_or(extents_);
    return extents ? 0 : EAGAIN;
  }

  int wipe(written_blocks& written, const std::atomic<bool>& stopping) const {
    for (const auto& extent : extents_)
      for (uint64_t i = 0; i < extent.size; i += wiped_block_bytes) {
        if (stopping)
          return ECANCELED;
        if (int code = wipe_block(written, extent.offset + i); code != 0)
          return code;
      }
    return ::fdatasync(file_) == 0 ? 0 : errno;
  }

private:
  ssize_t read(uint64_t offset, std::string& out) const {
    return ::pread(file_, out.data(), out.size(), static_cast<off_t>(offset));
  }

  int wipe_block(written_blocks& written, uint64_t offset) const {
    static const std::string zeros(wiped_block_bytes, '\0');
    if (offset >= list_.offset && offset < list_.offset + list_.size)
      return 0;
    // The first read may wait for the disk, so it does not hold up writers.
    auto block = zeros;
    if (read(offset, block) < 0)
      return errno;
    if (block == zeros)
      return 0;
    auto guard = written.lock();
    // WiredTiger may have cut the block off the end of the file.
    if (written.has(name_, offset)
        || read(offset, block) != static_cast<ssize_t>(block.size()))
      return 0;
    return write_at(file_, zeros, offset) ? 0 : errno;
  }

  std::string name_;
  int file_;
  int open_error_;
  file_extent list_;
  std::vector<file_extent> extents_;
};

int wipe_tracked_files(const upkeep_context& context, WT_SESSION* session,
                       const std::atomic<bool>& stopping) {
  // A block in the lists of this or a later checkpoint is either free, or has
  // been written since the tracking began.
  int code = session->checkpoint(session, nullptr);
  std::deque<free_blocks> files;
  for (auto table : context.trees())
    if (code == 0)
      code
        = files
            .emplace_back(context.options.directory, table_name(table) + ".wt")
            .load(session);
  // The metadata shows a checkpoint before it is durable, and a recovery would
  // need the blocks that it frees until then.
  if (code == 0)
    code = session->checkpoint(session, nullptr);
  for (const auto& file : files)
    if (code == 0)
      code = file.wipe(context.connection.file_system.written, stopping);
  return code;
}

} // namespace

int wipe_free_blocks(const upkeep_context& context, WT_SESSION* session,
                     const std::atomic<bool>& stopping) {
  // Blocks that are written after this checkpoint have no deleted rows.
  if (int code = session->checkpoint(session, nullptr); code != 0)
    return code;
  auto& written = context.connection.file_system.written;
  written.reset(true);
  int code = wipe_tracked_files(context, session, stopping);
  written.reset(false);
  return code;
}

} // namespace covey::storage
