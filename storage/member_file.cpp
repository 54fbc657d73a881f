#include "covey/storage/member_file.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/storage/file_system.hpp"

#include <mutex>
#include <unistd.h>

namespace covey::storage {

namespace {

// DO NOT CHANGE: docs/internals/format/member.md.
constexpr std::string_view member_magic = "coveymb1";
constexpr std::string_view versioned_member_magic = "coveymb2";

std::string path_in(const std::string& directory) {
  return directory + "/" + member_file;
}

/// For bytes that cannot be decoded: the magic has a higher number, or the
/// checksum is right.
bool is_newer_member(std::string_view bytes) {
  constexpr size_t checksum_size = 8;
  if (bytes.size() < member_magic.size() + checksum_size)
    return false;
  auto magic = bytes.substr(0, member_magic.size());
  auto summed = bytes.substr(0, bytes.size() - checksum_size);
  return (magic > versioned_member_magic && magic <= "coveymb9")
         || core::byte_reader{bytes.substr(summed.size())}.u64()
              == core::hash64(summed);
}

} // namespace

std::string encode_member(const member_mark& x) {
  std::string result;
  core::byte_writer out{result};
  out.raw(x.cluster_version != 0 ? versioned_member_magic : member_magic);
  if (x.cluster_version != 0)
    out.u32(x.cluster_version);
  out.u64(x.id.high);
  out.u64(x.id.low);
  out.u64(x.seed_hash);
  out.bytes(x.epoch ? core::encode(*x.epoch) : std::string{});
  out.u64(core::hash64(result));
  return result;
}

std::optional<member_mark> decode_member(std::string_view bytes) {
  core::byte_reader in{bytes};
  auto magic = in.raw(member_magic.size());
  member_mark result;
  if (magic == versioned_member_magic)
    result.cluster_version = in.u32();
  if (magic != member_magic
      && !core::is_cluster_version(result.cluster_version))
    return std::nullopt;
  result.id.high = in.u64();
  result.id.low = in.u64();
  result.seed_hash = in.u64();
  auto epoch = in.bytes();
  auto summed = bytes.substr(0, bytes.size() - in.remaining());
  if (in.u64() != core::hash64(summed) || !in.done() || !result.id)
    return std::nullopt;
  if (!epoch.empty()) {
    result.epoch = core::decode_epoch(epoch);
    if (!result.epoch)
      return std::nullopt;
  }
  return result;
}

std::optional<member_mark> read_member(const std::string& directory,
                                       failure& error) {
  auto path = path_in(directory);
  auto bytes = read_file(path, error);
  if (!bytes)
    return std::nullopt;
  auto result = decode_member(*bytes);
  if (!result && is_newer_member(*bytes))
    error
      = path + " was written by a newer version of coveyd: run that version";
  else if (!result)
    error = {
      failure_kind::damage,
      path
        + " is damaged (the store may be intact: if cluster.members "
          "still lists the current members, move only this file away "
          "and start once with --migrate; then check 'covey upgrade status')"};
  return result;
}

bool write_member(const std::string& directory, const member_mark& x,
                  failure& error) {
  return create_directory(directory, error)
         && replace_file(path_in(directory), encode_member(x), error);
}

bool update_member(const std::string& directory, const member_mark& initial,
                   const std::function<void(member_mark&)>& edit,
                   failure& error) {
  static std::mutex mutex;
  std::lock_guard<std::mutex> guard{mutex};
  failure unreadable;
  auto stored = read_member(directory, unreadable);
  if (!unreadable.empty() && unreadable.kind != failure_kind::damage) {
    error = unreadable;
    return false;
  }
  auto next = stored.value_or(initial);
  edit(next);
  return (stored && encode_member(*stored) == encode_member(next))
         || write_member(directory, next, error);
}

void forget_member(const std::string& directory) {
  ::unlink(path_in(directory).c_str());
}

} // namespace covey::storage
