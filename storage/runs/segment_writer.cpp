#include "covey/storage/runs/segment_writer.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/storage/runs/block_search.hpp"
#include "covey/storage/runs/run_files.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <tuple>
#include <unistd.h>

namespace covey::storage {

namespace {

/// WiredTiger adds a header to each block, and pads it to whole pages.
constexpr size_t block_header_bytes = 40;
constexpr size_t disk_page_bytes = 4096;
/// Padding a larger row to whole pages costs an eighth on average, or less.
constexpr size_t large_row_bytes = 16 << 10;
/// Log syncs would queue behind one large fsync, so files go out in pieces.
constexpr size_t write_back_bytes = 256 << 10;

} // namespace

segment_writer::segment_writer(file_creator& files, WT_SESSION* session,
                               const wiredtiger_options& options,
                               table_id table, uint64_t id)
  : files_(files), session_(session), options_(options),
    uri_(segment_uri(table, id)) {
  info_.id = id;
}

segment_writer::~segment_writer() {
  if (file_ < 0)
    return;
  // Closing the cursor writes a few more pages even after a failure, and
  // WiredTiger panics if they do not fit.
  if (cursor_ && (cursor_->error() == ENOSPC || cursor_->error() == EDQUOT))
    std::ignore = ::ftruncate(file_, 0);
  ::close(file_);
}

int segment_writer::create() {
  if (int code = create_segment(files_, session_, options_, uri_); code != 0)
    return code;
  file_ = ::open(path_of(options_, uri_).c_str(), O_WRONLY | O_CLOEXEC);
  if (file_ < 0)
    return errno;
  return cursor_.emplace(session_, uri_, "bulk").error();
}

bool segment_writer::ends_block_before(size_t row_size) const {
  auto used = block_header_bytes + block_.size();
  if (options_.compressor != compression::none)
    return used + row_size > options_.leaf_page_kb * size_t{1024};
  // Reading a small row must not load a large one.
  if (row_size > large_row_bytes || last_row_size_ > large_row_bytes)
    return true;
  // A block ends at a page boundary, once its padding is at most an eighth.
  auto padding = (disk_page_bytes - used % disk_page_bytes) % disk_page_bytes;
  return row_size > padding && padding * 7 <= used;
}

int segment_writer::add(const core::runs::packed_row& row) {
  int code = 0;
  if (rows_++ == 0) {
    code = create();
    info_.first_key = row.key;
  } else if (ends_block_before(row.size())) {
    code = write_block();
  }
  if (block_.empty())
    block_key_.assign(1, block_key_prefix).append(row.key);
  core::runs::append_row(block_, row);
  last_row_size_ = row.size();
  summary_.add(row);
  keys_.toggle(core::hash64(row.key));
  info_.last_key = row.key;
  info_.bytes += row.size();
  info_.marker_bytes += row.deleted ? row.size() : 0;
  return code;
}

int segment_writer::write_block() {
  if (!cursor_->insert(block_key_, block_))
    return cursor_->error();
  unwritten_ += block_.size();
  block_.clear();
  if (unwritten_ >= write_back_bytes) {
    unwritten_ = 0;
    // Only a hint. The fsync through WiredTiger's descriptor reports errors.
    ::sync_file_range(file_, 0, 0,
                      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
  }
  return 0;
}

int segment_writer::finish(std::optional<core::runs::segment_info>& out) {
  if (rows_ == 0)
    return 0;
  if (int code = write_block(); code != 0)
    return code;
  if (!cursor_->insert(end_of_blocks_key, {})
      || !cursor_->insert(summary_key, summary_.finish().encode())
      || !cursor_->insert(key_digest_key, keys_.encode()))
    return cursor_->error();
  if (int code = cursor_->close(); code != 0)
    return code;
  struct stat file {};
  if (::fstat(file_, &file) != 0)
    return errno;
  info_.file_bytes = static_cast<uint64_t>(file.st_size);
  out = std::move(info_);
  return 0;
}

} // namespace covey::storage
