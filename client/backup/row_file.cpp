#include "covey/client/backup/row_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/network/password.hpp"

#include <array>
#include <utility>
#include <zlib.h>

namespace covey::client {

namespace {

constexpr std::array<std::string_view, 3> row_file_magics{
  "covey-b1", "covey-b2", "covey-b3"};
/// A restore holds one block of each backup in the chain.
constexpr size_t block_bytes = 64 << 10;
/// Of a block: the largest record of a key, and then some.
constexpr size_t max_block_bytes = 1 << 30;
constexpr size_t header_bytes = 12;

std::string_view magic_of(row_format x) {
  return row_file_magics.at(static_cast<size_t>(x));
}

/// A block decrypts only at its own offset in its own file.
std::string key_of_block(const backup_part& file, uint64_t offset,
                         row_format format) {
  auto label = std::string{magic_of(format)} + std::to_string(offset);
  return std::string{core::view_of(core::hmac_sha256(file.key, label))};
}

std::string compressed_block(const std::string& rows) {
  std::string result;
  core::byte_writer{result}.varint(rows.size());
  auto start = result.size();
  auto size = compressBound(rows.size());
  result.resize(start + size);
  if (compress2(reinterpret_cast<Bytef*>(&result[start]), &size,
                reinterpret_cast<const Bytef*>(rows.data()), rows.size(),
                Z_BEST_SPEED)
      != Z_OK)
    throw tool_error{"there is not enough memory to compress a block"};
  result.resize(start + size);
  return result;
}

/// Empty if the block is malformed.
std::string rows_of_block(std::string_view block) {
  // Deflate cannot reach a higher ratio.
  constexpr size_t max_ratio = 1032;
  core::byte_reader in{block};
  uLongf size = in.varint();
  auto stream = in.raw(in.remaining());
  if (size > std::min(max_block_bytes, max_ratio * stream.size()))
    return {};
  std::string result(size, '\0');
  auto code
    = uncompress(reinterpret_cast<Bytef*>(result.data()), &size,
                 reinterpret_cast<const Bytef*>(stream.data()), stream.size());
  return code == Z_OK && size == result.size() ? result : std::string{};
}

} // namespace

std::string place_of(uint32_t slot, std::string_view key) {
  return std::string{static_cast<char>(slot >> 8), static_cast<char>(slot)}
    .append(key);
}

backup_row row_at(std::string_view place) {
  return {static_cast<uint8_t>(place[0]) * 256U
            + static_cast<uint8_t>(place[1]),
          std::string{place.substr(2)},
          {}};
}

row_writer::row_writer(object_store& store, const std::string& folder,
                       backup_part part, row_format format)
  : store_(store), name_(folder + '/' + part.file), part_(std::move(part)),
    file_(store.create(name_)), format_(format) {
  write(magic_of(format));
}

void row_writer::write(std::string_view bytes) {
  // The store knows where the file is, and reports the error.
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    store_.commit(name_, file_.get());
  part_.bytes += bytes.size();
}

void row_writer::write_block() {
  if (format_ == row_format::compressed)
    block_ = compressed_block(block_);
  if (!part_.key.empty())
    block_ = network::encrypt_once(std::move(block_),
                                   key_of_block(part_, part_.bytes, format_));
  std::string header;
  core::byte_writer out{header};
  out.u32(static_cast<uint32_t>(block_.size()));
  out.u64(core::hash64(block_));
  part_.checksum = core::hash64(header, part_.checksum);
  write(header);
  write(block_);
  block_.clear();
}

void row_writer::add(const backup_row& row) {
  core::byte_writer out{block_};
  out.varint(row.slot);
  out.bytes(row.key);
  out.varint(row.part);
  out.bytes(row.record);
  part_.places.end = place_of(row.slot, row.key);
  if (part_.rows++ == 0)
    part_.places.first = part_.places.end;
  if (block_.size() >= block_bytes)
    write_block();
}

backup_part row_writer::finish() {
  if (!block_.empty())
    write_block();
  store_.commit(name_, file_.get());
  part_.places.end += '\0';
  return part_;
}

row_reader::row_reader(object_store& store, const std::string& folder,
                       backup_part part, size_t read_ahead, bool skips_damage)
  : store_(store), name_(folder + '/' + part.file), expected_(std::move(part)),
    read_ahead_(read_ahead), skips_damage_(skips_damage) {}

void row_reader::read_format() {
  auto begin = take(magic_of(row_format::plain).size());
  format_ = row_format::plain;
  for (auto x : {row_format::with_parts, row_format::compressed})
    if (begin == magic_of(x))
      format_ = x;
  if (begin != magic_of(*format_))
    fail("not a covey backup file");
}

void row_reader::fail(const std::string& what) {
  if (why_.empty())
    why_ = "cannot read '" + store_.path_of(name_) + "': " + what;
}

void row_reader::fill_buffer(size_t bytes) {
  buffer_.erase(0, std::exchange(taken_, 0));
  auto append = [this](const std::string& more, size_t wanted) {
    buffer_ += more;
    has_last_byte_ = more.size() < wanted;
  };
  try {
    if (ahead_.valid())
      append(ahead_.get(), read_ahead_);
    if (buffer_.size() < bytes && !has_last_byte_) {
      auto wanted = bytes - buffer_.size() + read_ahead_;
      append(store_.read(name_, seen_.bytes + buffer_.size(), wanted), wanted);
    }
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    why_ = error.what();
    has_last_byte_ = true;
  }
  if (!has_last_byte_)
    ahead_ = std::async(std::launch::async, &object_store::read, &store_, name_,
                        seen_.bytes + buffer_.size(), read_ahead_);
}

std::string_view row_reader::take(size_t bytes) {
  if (buffer_.size() - taken_ < bytes && !has_last_byte_)
    fill_buffer(bytes);
  auto result = std::string_view{buffer_}.substr(taken_, bytes);
  taken_ += result.size();
  seen_.bytes += result.size();
  return result;
}

bool row_reader::read_block() {
  for (;;) {
    auto offset = seen_.bytes;
    auto header = take(header_bytes);
    if (header.empty())
      return false;
    seen_.checksum = core::hash64(header, seen_.checksum);
    core::byte_reader in{header};
    auto size = in.u32();
    auto hash = in.u64();
    auto fits
      = in.ok() && size <= std::min<uint64_t>(max_block_bytes, expected_.bytes);
    auto stored = take(fits ? size : 0);
    auto is_whole = fits && stored.size() == size;
    block_.clear();
    at_ = 0;
    if (is_whole && core::hash64(stored) == hash)
      block_ = expected_.key.empty()
                 ? std::string{stored}
                 : network::decrypt(stored,
                                    key_of_block(expected_, offset, *format_))
                     .value_or("");
    if (format_ == row_format::compressed)
      block_ = rows_of_block(block_);
    if (!block_.empty())
      return true;
    ++damaged_;
    // Where the next one begins is only known after a whole one.
    if (!skips_damage_ || !is_whole) {
      fail("the file is damaged before byte " + std::to_string(seen_.bytes));
      return false;
    }
  }
}

bool row_reader::next(backup_row& row) {
  if (!format_)
    read_format();
  if (!why_.empty() || (at_ == block_.size() && !read_block()))
    return false;
  core::byte_reader in{std::string_view{block_}.substr(at_)};
  row.slot = static_cast<uint32_t>(in.varint());
  row.key.assign(in.bytes());
  row.part
    = format_ != row_format::plain ? static_cast<uint32_t>(in.varint()) : 0;
  row.record.assign(in.bytes());
  at_ = block_.size() - in.remaining();
  if (!in.ok() || row.key.empty() || row.slot >= core::slot_count
      || (seen_.rows > 0 && !comes_before(last_, row))) {
    fail("the file contains invalid or unsorted rows");
    return false;
  }
  ++seen_.rows;
  last_.slot = row.slot;
  last_.key = row.key;
  last_.part = row.part;
  return true;
}

std::string row_reader::problem() const {
  if (why_.empty() && damaged_ == 0 && seen_.rows == expected_.rows
      && seen_.bytes == expected_.bytes
      && (expected_.checksum == 0 || seen_.checksum == expected_.checksum))
    return {};
  auto result
    = why_.empty() ? "'" + store_.path_of(name_) + "' is damaged" : why_;
  if (seen_.rows < expected_.rows && (skips_damage_ || why_.empty()))
    result += " (" + std::to_string(expected_.rows - seen_.rows) + " of its "
              + std::to_string(expected_.rows) + " rows are missing)";
  return result;
}

} // namespace covey::client
