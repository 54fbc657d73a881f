#include "covey/client/backup/row_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <cerrno>
#include <cstring>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::client {

namespace {

constexpr std::string_view magic = "covey-b1";
constexpr std::string_view magic_with_parts = "covey-b2";
constexpr size_t block_bytes = 1 << 20;
/// Of a block: the largest record of a key, and then some.
constexpr size_t max_block_bytes = 1 << 30;
constexpr size_t header_bytes = 12;

} // namespace

row_writer::row_writer(const std::string& path, bool with_parts)
  : path_(path), file_(std::fopen(path.c_str(), "wbxe")),
    with_parts_(with_parts) {
  if (file_ == nullptr) {
    fail();
    return;
  }
  ::fchmod(::fileno(file_.get()), S_IRUSR | S_IWUSR);
  write(with_parts ? magic_with_parts : magic);
}

void row_writer::fail() {
  if (why_.empty())
    why_ = "cannot write '" + path_ + "': " + std::strerror(errno);
}

void row_writer::write(std::string_view bytes) {
  if (!why_.empty())
    return;
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    fail();
  bytes_ += bytes.size();
}

void row_writer::write_block() {
  std::string header;
  core::byte_writer out{header};
  out.u32(static_cast<uint32_t>(block_.size()));
  out.u64(core::hash64(block_));
  write(header);
  write(block_);
  block_.clear();
}

void row_writer::add(const backup_row& row) {
  core::byte_writer out{block_};
  out.varint(row.slot);
  out.bytes(row.key);
  if (with_parts_)
    out.varint(row.part);
  out.bytes(row.record);
  ++rows_;
  if (block_.size() >= block_bytes)
    write_block();
}

bool row_writer::finish() {
  if (!block_.empty())
    write_block();
  if (why_.empty()
      && (std::fflush(file_.get()) != 0 || ::fsync(::fileno(file_.get())) != 0))
    fail();
  file_.reset();
  return why_.empty();
}

row_reader::row_reader(const std::string& path, bool skips_damage)
  : path_(path), file_(std::fopen(path.c_str(), "rbe")),
    skips_damage_(skips_damage) {
  if (file_ == nullptr) {
    fail(std::strerror(errno));
    return;
  }
  std::string begin(magic.size(), '\0');
  bytes_ = std::fread(begin.data(), 1, begin.size(), file_.get());
  with_parts_ = begin == magic_with_parts;
  if (begin != magic && !with_parts_)
    fail("not a covey backup file");
}

void row_reader::fail(const std::string& what) {
  if (why_.empty())
    why_ = "cannot read '" + path_ + "': " + what;
}

bool row_reader::read_block() {
  for (;;) {
    std::string header(header_bytes, '\0');
    auto got = std::fread(header.data(), 1, header.size(), file_.get());
    bytes_ += got;
    if (got == 0 && std::ferror(file_.get()) == 0)
      return false;
    core::byte_reader in{header};
    auto size = in.u32();
    auto hash = in.u64();
    auto whole = false;
    if (got == header.size() && size <= max_block_bytes) {
      block_.resize(size);
      at_ = 0;
      got = std::fread(block_.data(), 1, size, file_.get());
      bytes_ += got;
      whole = got == size;
      if (whole && core::hash64(block_) == hash)
        return true;
    }
    ++damaged_;
    // Where the next one begins is only known after a whole one.
    if (!skips_damage_ || !whole) {
      fail(std::ferror(file_.get()) != 0
             ? std::strerror(errno)
             : "the file is damaged before byte " + std::to_string(bytes_));
      return false;
    }
  }
}

bool row_reader::next(backup_row& row) {
  if (!why_.empty() || (at_ == block_.size() && !read_block()))
    return false;
  core::byte_reader in{std::string_view{block_}.substr(at_)};
  row.slot = static_cast<uint32_t>(in.varint());
  row.key.assign(in.bytes());
  row.part = with_parts_ ? static_cast<uint32_t>(in.varint()) : 0;
  row.record.assign(in.bytes());
  at_ = block_.size() - in.remaining();
  if (!in.ok() || row.key.empty() || row.slot >= core::slot_count
      || (rows_ > 0 && !comes_before(last_, row))) {
    fail("the file contains invalid or unsorted rows");
    return false;
  }
  ++rows_;
  last_.slot = row.slot;
  last_.key = row.key;
  last_.part = row.part;
  return true;
}

} // namespace covey::client
