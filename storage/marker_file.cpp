#include "covey/storage/marker_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/storage/file_system.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace covey::storage {

namespace {

// DO NOT CHANGE: docs/internals/format/markers.md.
constexpr std::string_view marker_magic = "coveymk1";
constexpr size_t copy_size = 4096;
constexpr size_t copies = 2;

/// The magic ends with the number of the format.
bool is_newer(std::string_view bytes) {
  auto name = marker_magic.size() - 1;
  return bytes.size() > name
         && bytes.substr(0, name) == marker_magic.substr(0, name)
         && bytes[name] > marker_magic[name] && bytes[name] <= '9';
}

/// Without the padding.
void encode_copy(uint64_t generation, const markers& content,
                 std::string& result) {
  COVEY_CHECK(content.flushed.size() <= max_marked_shards);
  result.clear();
  core::byte_writer out{result};
  out.raw(marker_magic);
  out.u64(generation);
  out.u64(content.id_high);
  out.u64(content.id_low);
  out.u64(content.run);
  out.u32(static_cast<uint32_t>(content.flushed.size()));
  for (auto sequence : content.flushed)
    out.u64(sequence);
  out.u64(core::hash64(result));
}

} // namespace

std::string encode_markers(const marker_copy& copy) {
  std::string result;
  encode_copy(copy.generation, copy.content, result);
  result.resize(copy_size);
  return result;
}

std::optional<marker_copy> decode_markers(std::string_view bytes) {
  if (bytes.size() != copy_size)
    return std::nullopt;
  core::byte_reader in{bytes};
  marker_copy result;
  if (in.raw(marker_magic.size()) != marker_magic)
    return std::nullopt;
  result.generation = in.u64();
  result.content.id_high = in.u64();
  result.content.id_low = in.u64();
  result.content.run = in.u64();
  auto shards = in.u32();
  if (shards > max_marked_shards)
    return std::nullopt;
  for (uint32_t shard = 0; shard < shards; ++shard)
    result.content.flushed.push_back(in.u64());
  auto summed = bytes.substr(0, bytes.size() - in.remaining());
  if (in.u64() != core::hash64(summed)
      || in.raw(in.remaining()).find_first_not_of('\0')
           != std::string_view::npos)
    return std::nullopt;
  return result;
}

struct marker_file::impl {
  ~impl() {
    if (file >= 0)
      ::close(file);
  }

  std::string path;
  int file = -1;
  std::optional<markers> newest;
  uint64_t generation = 0;
  /// Index of the copy that is known to be on disk; writes go to the other.
  size_t kept = 0;
  /// The last copy that was written, without and with its padding.
  std::string encoded;
  std::string padded = std::string(copy_size, '\0');
};

std::optional<marker_file> marker_file::open(const std::string& directory,
                                             failure& error) {
  error = {};
  auto result = std::make_unique<impl>();
  result->path = directory + "/" + name;
  auto bytes = read_file(result->path, error);
  if (!error.empty())
    return std::nullopt;
  if (!bytes)
    return marker_file{std::move(result)};
  for (size_t i = 0; i < copies && bytes->size() == copies * copy_size; ++i) {
    auto copy = decode_markers(
      std::string_view{*bytes}.substr(i * copy_size, copy_size));
    if (!copy || (result->newest && copy->generation < result->generation))
      continue;
    result->newest = std::move(copy->content);
    result->generation = copy->generation;
    result->kept = i;
  }
  if (!result->newest) {
    if (is_newer(*bytes))
      error = result->path
              + " was written by a newer version of coveyd: run that version";
    else
      error
        = {failure_kind::damage, result->path
                                   + " is damaged in both copies, so the store "
                                     "cannot be checked for lost writes"};
    return std::nullopt;
  }
  result->file = ::open(result->path.c_str(), O_RDWR | O_CLOEXEC);
  if (result->file < 0) {
    error = refused("cannot write " + result->path, errno);
    return std::nullopt;
  }
  return marker_file{std::move(result)};
}

marker_file::marker_file(std::unique_ptr<impl> x) : impl_(std::move(x)) {}

marker_file::~marker_file() = default;

marker_file::marker_file(marker_file&&) noexcept = default;

marker_file& marker_file::operator=(marker_file&&) noexcept = default;

const std::optional<markers>& marker_file::read() const {
  return impl_->newest;
}

bool marker_file::write(const markers& m, bool sync) {
  auto& bytes = impl_->padded;
  std::fill_n(bytes.begin(), impl_->encoded.size(), '\0');
  encode_copy(impl_->generation + 1, m, impl_->encoded);
  impl_->encoded.copy(bytes.data(), copy_size);
  if (impl_->file < 0) {
    // The first copy: a crash must leave either this or no file at all.
    failure error;
    auto all = bytes;
    all.resize(copies * copy_size);
    if (!replace_file(impl_->path, all, error)) {
      errno = error.code;
      return false;
    }
    impl_->file = ::open(impl_->path.c_str(), O_RDWR | O_CLOEXEC);
    if (impl_->file < 0)
      return false;
  } else {
    auto target = copies - 1 - impl_->kept;
    if (!write_at(impl_->file, bytes, target * copy_size)
        || (sync && ::fdatasync(impl_->file) != 0))
      return false;
    if (sync)
      impl_->kept = target;
  }
  ++impl_->generation;
  impl_->newest = m;
  return true;
}

} // namespace covey::storage
