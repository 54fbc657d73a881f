#include "covey/storage/origin_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"

#include <cerrno>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::storage {

namespace {

// DO NOT CHANGE: docs/internals/format/origin.md.
constexpr std::string_view origin_magic = "coveyor1";
constexpr uint64_t ns_per_second = 1'000'000'000;

/// All zeros if the file cannot be opened.
file_identity identity_of(const std::string& path) {
  file_identity result;
  int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return result;
  if (struct stat info{}; ::fstat(file, &info) == 0)
    result.inode = info.st_ino;
  if (struct statx info{};
      ::statx(file, "", AT_EMPTY_PATH, STATX_BTIME, &info) == 0
      && (info.stx_mask & STATX_BTIME) != 0 && info.stx_btime.tv_sec > 0)
    result.born_ns
      = static_cast<uint64_t>(info.stx_btime.tv_sec) * ns_per_second
        + info.stx_btime.tv_nsec;
  if (long generation = 0; ::ioctl(file, FS_IOC_GETVERSION, &generation) == 0)
    result.generation = static_cast<uint64_t>(generation);
  ::close(file);
  return result;
}

void write_file_identity(core::byte_writer& out, const file_identity& x) {
  out.u64(x.inode);
  out.u64(x.generation);
  out.u64(x.born_ns);
}

file_identity read_file_identity(core::byte_reader& in) {
  file_identity result;
  result.inode = in.u64();
  result.generation = in.u64();
  result.born_ns = in.u64();
  return result;
}

/// `last_run` is the boot generation in MARKERS.
bool is_copied(const std::string& directory, const origin_record& record,
               uint64_t last_run) {
  // Older files were written over the directory, and ORIGIN was left there.
  if (record.content.run > last_run)
    return true;
  if (!is_same_file(record.own_file,
                    identity_of(directory + "/" + origin_file)))
    return true;
  // rsync skips an ORIGIN that has not changed since the copy was taken. A
  // rewrite of the store also replaces MARKERS, but starts a boot generation.
  return record.content.run == last_run
         && !is_same_file(record.marker_file,
                          identity_of(directory + "/" + marker_file::name));
}

} // namespace

bool is_same_file(const file_identity& x, const file_identity& y) {
  if (x.generation != 0 && y.generation != 0 && x.generation != y.generation)
    return false;
  if (x.born_ns == 0 || y.born_ns == 0)
    return x.inode == y.inode;
  // Some file systems number their inodes again at each mount, so a birth time
  // decides alone unless it is in whole seconds.
  return x.born_ns == y.born_ns
         && (x.born_ns % ns_per_second != 0 || x.inode == y.inode);
}

std::string encode_origin(const origin_record& x) {
  std::string result;
  core::byte_writer out{result};
  out.raw(origin_magic);
  out.u8(static_cast<uint8_t>(x.content.kind));
  out.u8(x.content.has_stopped ? 1 : 0);
  out.u64(x.content.run);
  out.u64(x.content.commits.value_or(UINT64_MAX));
  write_file_identity(out, x.own_file);
  write_file_identity(out, x.marker_file);
  out.u64(core::hash64(result));
  return result;
}

std::optional<origin_record> decode_origin(std::string_view bytes) {
  core::byte_reader in{bytes};
  if (in.raw(origin_magic.size()) != origin_magic)
    return std::nullopt;
  origin_record result;
  result.content.kind = static_cast<directory_kind>(in.u8());
  result.content.has_stopped = in.u8() != 0;
  result.content.run = in.u64();
  if (auto commits = in.u64(); commits != UINT64_MAX)
    result.content.commits = commits;
  result.own_file = read_file_identity(in);
  result.marker_file = read_file_identity(in);
  auto summed = bytes.substr(0, bytes.size() - in.remaining());
  if (in.u64() != core::hash64(summed) || !in.done()
      || result.content.kind > directory_kind::copy_of_running)
    return std::nullopt;
  return result;
}

origin examine_origin(const std::string& directory) {
  origin result;
  // A new directory has no MARKERS, and the store reports any other problem.
  failure error;
  auto marks = marker_file::open(directory, error);
  if (!marks || !marks->read())
    return result;
  result.run = marks->read()->run;
  auto bytes = read_file(directory + "/" + origin_file, error);
  if (!bytes && error.empty())
    return result;
  auto record = bytes ? decode_origin(*bytes) : std::nullopt;
  if (!record) {
    result.kind = directory_kind::copy_of_stopped;
    return result;
  }
  const auto& last = record->content;
  // A release that ignores the file may have run since.
  auto is_current = last.run == result.run;
  result.kind = last.kind;
  if (is_current)
    result.commits = last.commits;
  if (last.kind == directory_kind::copy_of_running
      || !is_copied(directory, *record, result.run))
    return result;
  auto was_running = last.run > result.run || (is_current && !last.has_stopped);
  result.kind = was_running ? directory_kind::copy_of_running
                            : directory_kind::copy_of_stopped;
  return result;
}

bool write_origin(const std::string& directory, const origin& x,
                  failure& error) {
  auto path = directory + "/" + origin_file;
  // The record names its own file, so that file must exist first. A file that
  // is left from a crash may have been copied as well.
  auto temporary = replacement_of(path);
  ::unlink(temporary.c_str());
  int file = ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) {
    int code = errno;
    error = refused("cannot write " + path, code);
    return false;
  }
  ::close(file);
  origin_record record{x, identity_of(temporary),
                       identity_of(directory + "/" + marker_file::name)};
  return replace_file(path, encode_origin(record), error);
}

} // namespace covey::storage
