#include "covey/client/backup/row_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/network/password.hpp"

#include <cerrno>
#include <cstring>

namespace covey::client {

namespace {

constexpr std::string_view magic = "covey-b1";
constexpr std::string_view magic_with_parts = "covey-b2";
/// A restore holds one block of each backup in the chain.
constexpr size_t block_bytes = 64 << 10;
/// Of a block: the largest record of a key, and then some.
constexpr size_t max_block_bytes = 1 << 30;
constexpr size_t header_bytes = 12;

/// A block decrypts only at its own offset in its own file.
std::string key_of_block(const backup_part& file, uint64_t offset,
                         bool with_parts) {
  auto label = std::string{with_parts ? magic_with_parts : magic}
               + std::to_string(offset);
  return std::string{core::view_of(core::hmac_sha256(file.key, label))};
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
                       backup_part part, bool with_parts)
  : store_(store), name_(folder + '/' + part.file), part_(std::move(part)),
    file_(store.create(name_)), with_parts_(with_parts) {
  write(with_parts ? magic_with_parts : magic);
}

void row_writer::write(std::string_view bytes) {
  // The store knows where the file is, and reports the error.
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    store_.commit(name_, file_.get());
  part_.bytes += bytes.size();
}

void row_writer::write_block() {
  if (!part_.key.empty())
    block_ = network::encrypt_once(
      std::move(block_), key_of_block(part_, part_.bytes, with_parts_));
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
  if (with_parts_)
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
    read_ahead_(read_ahead), skips_damage_(skips_damage) {
  auto begin = take(magic.size());
  with_parts_ = begin == magic_with_parts;
  if (begin != magic && !with_parts_)
    fail("not a covey backup file");
}

void row_reader::fail(const std::string& what) {
  if (why_.empty())
    why_ = "cannot read '" + store_.path_of(name_) + "': " + what;
}

std::string_view row_reader::take(size_t bytes) {
  if (buffer_.size() - taken_ < bytes && !has_last_byte_) {
    auto rest = buffer_.size() - taken_;
    auto wanted = std::max(bytes, read_ahead_) + rest;
    std::string{}.swap(buffer_);
    taken_ = 0;
    try {
      buffer_ = store_.read(name_, seen_.bytes, wanted);
    } catch (const backup_error& error) {
      if (!error.is_data_loss())
        throw;
      why_ = error.what();
    }
    has_last_byte_ = buffer_.size() < wanted;
  }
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
                 : network::decrypt(
                     stored, key_of_block(expected_, offset, with_parts_))
                     .value_or("");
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
  if (!why_.empty() || (at_ == block_.size() && !read_block()))
    return false;
  core::byte_reader in{std::string_view{block_}.substr(at_)};
  row.slot = static_cast<uint32_t>(in.varint());
  row.key.assign(in.bytes());
  row.part = with_parts_ ? static_cast<uint32_t>(in.varint()) : 0;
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
