#include "covey/storage/wiredtiger/file_creator.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <map>
#include <unistd.h>

namespace covey::storage {

namespace {

constexpr const char* reserving_name = "ids.wt";
constexpr const char* reserving_uri = "file:ids.wt";
constexpr const char* lookaside_uri = "file:WiredTigerLAS.wt";

/// WiredTiger still creates the few B-trees, and numbers them on from the
/// highest ID that it has found at its start. A process creates far fewer.
constexpr uint64_t max_created_trees = 512;
/// In the first process of a young store, WiredTiger's own IDs stay below this.
constexpr uint64_t first_reused_id = 2 * max_created_trees;

/// URIs by ID.
using numbered_files = std::map<uint64_t, std::string>;

uint64_t id_in(std::string_view config) {
  return std::strtoull(config_value(config, "id").c_str(), nullptr, 10);
}

int read_file_ids(WT_SESSION* session, numbered_files& out) {
  return visit_metadata(
    session, [&out](const std::string& uri, std::string_view config) {
      if (uri.rfind(file_scheme, 0) == 0)
        out[id_in(config)] = uri;
    });
}

int set_file_id(WT_SESSION* session, const std::string& uri, uint64_t id) {
  std::string config;
  int code = read_metadata(session, uri, config);
  return code != 0
           ? code
           : write_metadata(session, uri,
                            change_config(config, "id=" + std::to_string(id)));
}

} // namespace

int file_creator::find_free_ids(WT_SESSION* session,
                                std::vector<uint64_t>& out) const {
  numbered_files files;
  if (int code = read_file_ids(session, files); code != 0)
    return code;
  for (auto id = first_reused_id; id < reserving_id; ++id)
    if (files.count(id) == 0)
      out.push_back(id);
  return 0;
}

int file_creator::write_empty_file(const std::string& uri,
                                   uint32_t allocation_bytes) const {
  auto path = directory_ + "/" + uri.substr(file_scheme.size());
  int file
    = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  auto is_durable = file >= 0
                    && write_at(file, descriptor_block(allocation_bytes), 0)
                    && ::fdatasync(file) == 0 && sync_directory_of(path);
  int code = is_durable ? 0 : errno;
  if (file >= 0)
    ::close(file);
  if (code == 0)
    return 0;
  ::unlink(path.c_str());
  report_(code, path + ": file-create: " + wiredtiger_strerror(code));
  return code;
}

int file_creator::add_reserving_file(WT_SESSION* session) const {
  auto path = directory_ + "/" + reserving_name;
  std::string config;
  int code = read_metadata(session, reserving_uri, config);
  if (code == 0 && !file_exists(path))
    return write_empty_file(reserving_uri, default_allocation_bytes);
  if (code != WT_NOTFOUND)
    return code;
  // A crash may have left the file without metadata.
  ::unlink(path.c_str());
  return session->create(session, reserving_uri, "key_format=u,value_format=u");
}

int file_creator::renumber_files(WT_SESSION* session) const {
  numbered_files files;
  std::vector<uint64_t> free;
  // The log names files by ID, so a recovery must not need any of its records.
  // WiredTiger has made a checkpoint while it opened the store, and nothing has
  // been written since. Each change below is atomic.
  int code = read_file_ids(session, files);
  if (code == 0)
    code = find_free_ids(session, free);
  for (auto i = files.lower_bound(reserving_id); code == 0 && i != files.end();
       ++i) {
    if (i->second == reserving_uri)
      continue;
    if (free.empty())
      return ENFILE;
    code = set_file_id(session, i->second, free.back());
    free.pop_back();
  }
  return code != 0 ? code : set_file_id(session, reserving_uri, reserving_id);
}

bool file_creator::prepare(WT_SESSION* session) {
  numbered_files files;
  if (read_file_ids(session, files) != 0 || add_reserving_file(session) != 0)
    return false;
  auto highest = files.empty() ? 0 : files.rbegin()->first;
  auto is_prepared = files[reserving_id] == reserving_uri
                     && highest <= reserving_id + max_created_trees;
  if (!is_prepared) {
    int code = renumber_files(session);
    // Open files keep their old IDs, and WiredTiger's next ID may be taken.
    if (highest >= max_created_trees)
      return true;
    if (code != 0)
      return false;
  }
  std::lock_guard<std::mutex> lock{mutex_};
  if (find_free_ids(session, free_ids_) == 0)
    read_metadata(session, reserving_uri, default_config_);
  free_ids_.resize(std::min(free_ids_.size(), max_free_ids));
  free_ids_.shrink_to_fit();
  batch_end_ = free_ids_.empty() ? 0 : free_ids_.back();
  // Each start creates this unlogged file again, with the next higher ID.
  if (highest > reserving_id && !free_ids_.empty()) {
    set_file_id(session, lookaside_uri, free_ids_.back());
    free_ids_.pop_back();
  }
  return false;
}

int file_creator::create(WT_SESSION* session, const std::string& uri,
                         const std::string& config, uint32_t allocation_bytes) {
  auto wanted
    = config + ",allocation_size=" + std::to_string(allocation_bytes) + "B";
  std::lock_guard<std::mutex> lock{mutex_};
  ++created_;
  std::string existing;
  if (int code = read_metadata(session, uri, existing); code != WT_NOTFOUND)
    return code;
  if (free_ids_.empty() && !default_config_.empty()) {
    std::vector<uint64_t> unused;
    int code = find_free_ids(session, unused);
    if (code == 0 && !unused.empty())
      code = session->checkpoint(session, nullptr);
    if (code != 0)
      return code;
    // WiredTiger removes the lookaside entries of a dropped file later, by its
    // ID. Taking the IDs in turn leaves it a whole round for that.
    std::rotate(unused.begin(),
                std::upper_bound(unused.begin(), unused.end(), batch_end_),
                unused.end());
    unused.resize(std::min(unused.size(), max_free_ids));
    free_ids_.assign(unused.begin(), unused.end());
    batch_end_ = unused.empty() ? 0 : unused.back();
  }
  if (free_ids_.empty())
    return session->create(session, uri.c_str(), wanted.c_str());
  // WiredTiger's own order: the metadata never names a file that may be
  // missing.
  if (int code = write_empty_file(uri, allocation_bytes); code != 0)
    return code;
  wanted
    += ",checkpoint=,checkpoint_lsn=,id=" + std::to_string(free_ids_.back());
  free_ids_.pop_back();
  return write_metadata(session, uri, change_config(default_config_, wanted));
}

} // namespace covey::storage
