#include "covey/storage/runs/run_files.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <algorithm>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace covey::storage {

namespace {

std::string uri_prefix(const char* kind, table_id table) {
  return std::string{file_scheme} + kind + "." + run_table_name(table) + ".";
}

/// Whether `uri` is exactly what `segment_uri` or `log_uri` gives for `table`.
bool is_run_file(const std::string& uri, table_id table) {
  for (const auto* kind : {"run", "log"}) {
    auto prefix = uri_prefix(kind, table);
    auto end = uri.find_first_not_of("0123456789", prefix.size());
    if (uri.rfind(prefix, 0) == 0 && end != std::string::npos
        && end > prefix.size() && uri.substr(end) == ".wt")
      return true;
  }
  return false;
}

/// Frees an unlinked file in steps, because freeing a large one at once delays
/// log syncs. A file that has another hard link is left intact.
void shrink_unlinked(int file) {
  constexpr off_t step = 2 << 20;
  struct stat info {};
  if (::fstat(file, &info) != 0 || info.st_nlink != 0)
    return;
  for (auto size = info.st_size - step;
       size > 0 && ::ftruncate(file, size) == 0; size -= step)
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

std::string mark_of_segment(const wiredtiger_options& options,
                            const std::string& uri) {
  return damage_mark_path(options, uri.substr(uri.find(':') + 1));
}

void remove_damage_mark(const wiredtiger_options& options,
                        const std::string& uri) {
  if (auto path = mark_of_segment(options, uri); file_exists(path))
    ::unlink(path.c_str());
}

int drop_file(WT_SESSION* session, const wiredtiger_options& options,
              const std::string& uri) {
  int file = ::open(path_of(options, uri).c_str(), O_WRONLY | O_CLOEXEC);
  // Without force, the dirty pages of a commit log would be written first.
  int code = session->drop(session, uri.c_str(), "force");
  if (file >= 0) {
    shrink_unlinked(file);
    ::close(file);
  }
  if (code == 0)
    remove_damage_mark(options, uri);
  return code;
}

} // namespace

std::string run_table_name(table_id table) {
  return holds_records(table) ? std::to_string(table) : table_name(table);
}

std::string segment_uri(table_id table, uint64_t id) {
  return id == 0 ? table_uri(table)
                 : uri_prefix("run", table) + std::to_string(id) + ".wt";
}

std::string log_uri(table_id table, uint64_t number) {
  return uri_prefix("log", table) + std::to_string(number) + ".wt";
}

std::string path_of(const wiredtiger_options& options, const std::string& uri) {
  return options.directory + "/" + uri.substr(file_scheme.size());
}

bool is_marked_damaged(const wiredtiger_options& options,
                       const std::string& uri) {
  return options.remembers_damage && file_exists(mark_of_segment(options, uri));
}

int create_log(file_creator& files, WT_SESSION* session,
               const std::string& uri) {
  int code = files.create(
    session, uri,
    "key_format=u,value_format=u,leaf_page_max=64KB,leaf_value_max=64MB"
    ",memory_page_max=4MB,checksum=on",
    default_allocation_bytes);
  // The first cursor opens the file, which can wait for a checkpoint.
  return code != 0 ? code : wiredtiger_cursor{session, uri}.close();
}

int create_segment(file_creator& files, WT_SESSION* session,
                   const wiredtiger_options& options, const std::string& uri) {
  // A crash may have left the mark of an earlier segment with this name.
  remove_damage_mark(options, uri);
  // Blocks exceed leaf_value_max, so WiredTiger reads each with one checksummed
  // pread and caches only the leaf pages, which are the index of the blocks.
  // Untruncated keys lead a search directly to the right leaf.
  // No key may become an overflow key, so it must fit into leaf_key_max and
  // into a tenth of internal_page_max.
  std::string config
    = "key_format=u,value_format=u,log=(enabled=false),split_pct=100"
      ",leaf_page_max=4KB,internal_page_max=128KB,leaf_key_max=12KB"
      ",leaf_value_max=1KB,internal_key_truncate=false,checksum=on";
  if (options.compressor == compression::none)
    return files.create(session, uri, config, default_allocation_bytes);
  constexpr uint32_t compressed_allocation_bytes = 512;
  config += std::string{",block_compressor="} + to_string(options.compressor);
  return files.create(session, uri, config, compressed_allocation_bytes);
}

int list_run_files(WT_SESSION* session, table_id table,
                   std::set<std::string>& out) {
  return visit_metadata(
    session, [&out, table](const std::string& uri, std::string_view) {
      if (is_run_file(uri, table))
        out.insert(uri);
    });
}

int remove_unused_files(WT_SESSION* session, const wiredtiger_options& options,
                        table_id table, const std::set<std::string>& used) {
  std::set<std::string> known;
  int code = list_run_files(session, table, known);
  for (const auto& uri : known)
    if (code == 0 && used.count(uri) == 0)
      code = drop_file(session, options, uri);
  if (code != 0)
    return code;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator{options.directory, error}) {
    auto uri = std::string{file_scheme} + entry.path().filename().string();
    if (!error && is_run_file(uri, table) && used.count(uri) == 0)
      std::filesystem::remove(entry.path(), error);
  }
  return error.value();
}

void retired_files::add(std::string uri, std::weak_ptr<const void> readers) {
  files_.push_back({std::move(uri), std::move(readers)});
  is_empty_ = false;
}

void retired_files::remove_unread(WT_SESSION* session) {
  auto removed = [this, session](const file& x) {
    return x.readers.expired() && drop_file(session, options_, x.uri) == 0;
  };
  files_.erase(std::remove_if(files_.begin(), files_.end(), removed),
               files_.end());
  is_empty_ = files_.empty();
}

} // namespace covey::storage
