#include "covey/storage/wiredtiger/config.hpp"

#include "covey/storage/wiredtiger/file_system.hpp"

#include <wiredtiger.h>

#include <algorithm>
#include <dlfcn.h>
#include <filesystem>

namespace covey::storage {

namespace {

/// The compressors are installed beside the library itself.
std::string extension_path(compression x) {
  Dl_info info{};
  std::filesystem::path folder{"/usr/lib"};
  if (dladdr(reinterpret_cast<const void*>(&wiredtiger_open), &info) != 0
      && info.dli_fname != nullptr)
    folder = std::filesystem::path{info.dli_fname}.parent_path();
  return (folder / (std::string{"libwiredtiger_"} + to_string(x) + ".so"))
    .string();
}

/// The part of `cache_mb` for the memtables of all shards.
uint64_t memtables_mb(const wiredtiger_options& options) {
  // A larger memtable would lengthen recovery.
  constexpr uint64_t max_mb_per_shard = 128;
  // A smaller one would multiply the work of compaction.
  constexpr uint64_t min_mb_per_shard = 16;
  // WiredTiger keeps half of the cache, and all of this.
  auto kept = std::min<uint64_t>(options.cache_mb, 64);
  auto raised = std::min({min_mb_per_shard * options.shards,
                          options.cache_mb / 2, options.cache_mb - kept});
  return std::clamp(options.cache_mb / 6, raised,
                    max_mb_per_shard * options.shards);
}

uint64_t wiredtiger_cache_mb(const wiredtiger_options& options) {
  // A small cache is not reduced further for the memtables.
  constexpr uint64_t small_cache_mb = 34;
  return std::max(options.cache_mb - memtables_mb(options),
                  std::min(options.cache_mb, small_cache_mb));
}

} // namespace

const char* to_string(compression x) {
  switch (x) {
    case compression::none:
      return "none";
    case compression::snappy:
      return "snappy";
    case compression::zlib:
      return "zlib";
  }
  return "invalid";
}

std::string table_name(table_id table) {
  switch (table) {
    case system_table:
      return "system";
    case partition_log_table:
      return "raft";
    case partition_rows_table:
      return "rows";
    default:
      return "data." + std::to_string(table);
  }
}

std::string table_uri(table_id table) {
  return "table:" + table_name(table);
}

uint64_t memtable_limit(const wiredtiger_options& options) {
  constexpr uint64_t smallest = 1 << 20;
  if (options.memtable_kb != 0)
    return options.memtable_kb << 10;
  return std::max((memtables_mb(options) << 20) / options.shards, smallest);
}

std::string connection_config(const wiredtiger_options& options) {
  // A shard and its readers have up to three sessions.
  // Each of 64 workers has a partition host with up to 17 helpers.
  auto sessions = 256 + 3 * options.shards + 64 * 17;
  // recover=on and log=(enabled=true) are the defaults we cannot live without:
  // one open without the log loses what was not checkpointed, for good.
  auto result
    = "create,config_base=false,session_max=" + std::to_string(sessions)
      + ",cache_size=" + std::to_string(wiredtiger_cache_mb(options))
      + "MB,eviction=(threads_min=1,threads_max=2)"
        // Mapped pages are read without verifying their checksums.
        ",mmap=false"
        // A page is reconciled once for many writes to it:
        // docs/internals/adr/0002.
        ",eviction_dirty_target=60,eviction_dirty_trigger=80"
        // fsync then has no metadata of the log file to write.
        ",log=(enabled=true,archive=true,prealloc=true,zero_fill=true"
        ",recover=on,file_max="
      + std::to_string(options.log_file_mb)
      + "MB),transaction_sync=(enabled=false,method=fsync)"
        ",statistics=(fast),file_manager=(close_idle_time=600"
        // The sweep frees the cached pages of dropped commit logs.
        ",close_scan_interval=2)";
  result += std::string{",extensions=["} + wiredtiger_file_system::extension;
  if (options.compressor != compression::none)
    result += ",\"" + extension_path(options.compressor) + '"';
  return result + "]";
}

std::string checkpoint_config(const wiredtiger_options& options) {
  return "checkpoint=(wait=" + std::to_string(options.checkpoint_interval_s)
         + ",log_size=" + std::to_string(options.checkpoint_log_mb) + "MB)";
}

std::string config_for_tools(const wiredtiger_options& options) {
  std::string result = "log=(enabled=true)\n";
  if (options.compressor != compression::none)
    result += "extensions=[\"" + extension_path(options.compressor) + "\"]\n";
  return result;
}

std::string tree_config(const wiredtiger_options& options) {
  return "key_format=u,value_format=u,leaf_page_max="
         + std::to_string(options.leaf_page_kb)
         + "KB,internal_page_max=16KB,leaf_key_max=4KB,leaf_value_max=64MB"
           ",memory_page_max=1MB,access_pattern_hint=random,checksum=on"
           ",type=file";
}

} // namespace covey::storage
