#include "covey/client/import/rdb_export.hpp"

#include "covey/client/backup/manifest.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/redis/function_catalog.hpp"
#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/redis/rdb/parts.hpp"
#include "covey/core/redis/rdb/payload.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <sys/file.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace covey::client {

namespace {

using rdb_stream = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

bool write_text(std::FILE* to, std::string_view bytes) {
  return std::fwrite(bytes.data(), 1, bytes.size(), to) == bytes.size();
}

bool has_other_value(const core::record& x, std::string_view value,
                     uint64_t now_ms) {
  return !core::has_entries(x)
         && std::any_of(
           x.siblings.begin(), x.siblings.end(), [&](const auto& y) {
             return !y.tombstone && y.value != value
                    && (y.expires_at_ms == 0 || y.expires_at_ms > now_ms);
           });
}

/// Turns the rows of a scan into the records of an RDB file.
class rdb_row_encoder {
public:
  /// Empty until the key is complete, and if it has no value. Nothing if the
  /// row is invalid.
  std::optional<std::string> add(const backup_row& row) {
    auto record = core::decode_record(row.record);
    if (!record)
      return std::nullopt;
    // Redis drops what has expired, but a leaderless keyspace must choose among
    // the values that have not.
    auto now_ms = row.part == 0 ? wall_clock_ms() : 0;
    auto state = core::visible_value(*record, {now_ms, 0});
    has_dropped_siblings
      = state.value && has_other_value(*record, *state.value, now_ms);
    if (!state.value)
      return std::string{};
    if (auto catalog = row.key == core::function_catalog_key
                         ? core::decode_function_catalog(*state.value)
                         : std::nullopt) {
      std::string records;
      for (const auto& [name, library] : catalog->libraries)
        records += core::rdb::library_record(library.source);
      return records;
    }
    auto key = core::public_name(row.key).value_or(row.key);
    if (row.part == 0)
      return core::rdb::key_record(key, *state.value, state.expires_at_ms);
    if (row.begins_key())
      joined_ = {};
    auto kind = core::kind_of(*state.value);
    auto items = core::decode_items(*state.value, kind);
    if (!items)
      return std::nullopt;
    if (items->empty())
      return joined_.items() == 0
               ? std::string{}
               : core::rdb::key_record(key, joined_.take_packed_value(),
                                       state.expires_at_ms);
    core::rdb::value_part part{kind, {}, std::move(*items)};
    joined_.add(part);
    return std::string{};
  }

  /// Whether the last row has values that its record lacks.
  bool has_dropped_siblings = false;

private:
  core::rdb::part_joiner joined_;
};

class rdb_export {
public:
  rdb_export(const std::string& file, const request_options& how, client& kv,
             const wire::KeyspaceStatus& keyspace)
    : file_(file), how_(how), kv_(kv), keyspace_(keyspace),
      folder_(file + ".parts"),
      ranges_(std::max(min_ranges, keyspace.partitions())) {}

  int run();

private:
  static constexpr uint32_t min_ranges = 64;
  static constexpr size_t workers = 4;
  static constexpr uint64_t max_named_keys = 100;
  static constexpr const char* joined_name = "joined.tmp";

  std::string path_of(uint32_t range) const {
    return folder_ + '/' + std::to_string(range) + "-of-"
           + std::to_string(ranges_);
  }
  void read_ranges();
  void write_range(uint32_t range, partition_snapshots* snapshots);
  void join_ranges();
  /// Removes the files of this export, or of a killed one, from the folder.
  void remove_parts() const;
  void note_siblings(const std::string& key);
  void fail(std::string why, int code = exits::unavailable);
  void fail_on(const char* verb, const std::string& path) {
    auto error = errno;
    fail(std::string{"cannot "} + verb + " '" + path
         + "': " + std::strerror(error));
  }
  bool is_stopped() {
    if (was_interrupted())
      fail("interrupted");
    return code_ != exits::done;
  }

  const std::string& file_;
  const request_options& how_;
  client& kv_;
  const wire::KeyspaceStatus& keyspace_;
  std::string folder_;
  uint32_t ranges_;
  std::atomic<uint32_t> ranges_done_{0};
  std::atomic<uint64_t> keys_with_siblings_{0};
  std::atomic<int> code_{exits::done};
  /// Written by the thread that has set `code_`.
  std::string error_;
};

void rdb_export::fail(std::string why, int code) {
  if (auto none = exits::done; code_.compare_exchange_strong(none, code))
    error_ = std::move(why);
}

void rdb_export::remove_parts() const {
  std::error_code code;
  for (std::filesystem::directory_iterator i{folder_, code}, end; i != end;
       i.increment(code))
    if (auto name = i->path().filename().string();
        name == joined_name || name.find("-of-") != std::string::npos)
      ::unlink(i->path().c_str());
}

void rdb_export::note_siblings(const std::string& key) {
  if (keys_with_siblings_++ < max_named_keys)
    print_above_progress(
      for_terminal("covey: key '" + key
                   + "' has siblings, and only the newest is exported."));
}

void rdb_export::write_range(uint32_t range, partition_snapshots* snapshots) {
  auto path = path_of(range);
  rdb_stream file{std::fopen(path.c_str(), "we"), std::fclose};
  if (file == nullptr)
    return fail_on("create", path);
  auto slots = static_cast<uint32_t>(core::slot_count) / ranges_;
  record_scan pages{kv_,
                    {how_, slot_rule_of(keyspace_), range * slots,
                     (range + 1) * slots, snapshots},
                    [this] {
                      return is_stopped();
                    }};
  rdb_row_encoder encoder;
  for (std::vector<backup_row> rows; !is_stopped() && pages.next(rows);)
    for (const auto& row : rows) {
      auto bytes = encoder.add(row);
      if (!bytes)
        return fail("a node sent an invalid record for key '" + row.key + "'");
      if (encoder.has_dropped_siblings)
        note_siblings(row.key);
      if (!write_text(file.get(), *bytes))
        return fail_on("write", path);
    }
  if (!pages.error().ok())
    return fail("cannot read the keyspace: " + pages.error().text,
                exit_code(pages.error().code));
  if (std::fflush(file.get()) != 0)
    fail_on("write", path);
}

void rdb_export::read_ranges() {
  std::optional<partition_snapshots> snapshots;
  if (is_linearizable(keyspace_))
    snapshots.emplace(kv_, how_, keyspace_);
  progress_line progress;
  std::mutex progress_mutex;
  std::atomic<uint32_t> next{0};
  std::vector<std::thread> threads(workers);
  for (auto& thread : threads)
    thread = std::thread{[&] {
      for (auto i = next++; i < ranges_ && !is_stopped(); i = next++) {
        write_range(i, snapshots ? &*snapshots : nullptr);
        auto percent = 100 * ++ranges_done_ / ranges_;
        if (std::lock_guard<std::mutex> guard{progress_mutex};
            progress.is_due())
          progress.show("exported " + std::to_string(percent) + '%');
      }
    }};
  for (auto& thread : threads)
    thread.join();
}

void rdb_export::join_ranges() {
  auto path = folder_ + '/' + joined_name;
  rdb_stream file{std::fopen(path.c_str(), "we"), std::fclose};
  if (file == nullptr)
    return fail_on("create", path);
  uint64_t checksum = 0;
  auto append = [&](std::string_view bytes) {
    checksum = core::rdb::crc64(checksum, bytes);
    if (!write_text(file.get(), bytes))
      fail_on("write", path);
  };
  append(core::rdb::file_header() + core::rdb::database_record(0));
  std::string chunk(64 << 10, '\0');
  for (uint32_t i = 0; i < ranges_ && !is_stopped(); ++i) {
    rdb_stream range{std::fopen(path_of(i).c_str(), "re"), std::fclose};
    if (range == nullptr)
      return fail_on("open", path_of(i));
    while (auto size = std::fread(chunk.data(), 1, chunk.size(), range.get()))
      append({chunk.data(), size});
    if (std::ferror(range.get()) != 0)
      return fail_on("read", path_of(i));
    ::unlink(path_of(i).c_str());
  }
  append(core::rdb::file_footer(checksum));
  if (!is_stopped()
      && (std::fflush(file.get()) != 0 || ::fsync(::fileno(file.get())) != 0
          || std::rename(path.c_str(), file_.c_str()) != 0))
    fail_on("write", file_);
}

int rdb_export::run() {
  ::mkdir(folder_.c_str(), S_IRWXU);
  auto lock = ::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock < 0)
    fail_on("create", folder_);
  else if (::flock(lock, LOCK_EX | LOCK_NB) != 0)
    fail("another export is writing '" + file_ + "'");
  if (code_ == exits::done) {
    remove_parts();
    read_ranges();
    if (!is_stopped())
      join_ranges();
    remove_parts();
    ::rmdir(folder_.c_str());
  }
  if (lock >= 0)
    ::close(lock);
  auto line = code_ == exits::done
                ? "wrote keyspace " + keyspace_.name() + " to '" + file_ + "'"
                : "stopped, and left '" + file_ + "' unchanged: " + error_;
  if (code_ == exits::done && keys_with_siblings_ > 0) {
    code_ = exits::rejected;
    line += ", without the older siblings of "
            + std::to_string(keys_with_siblings_)
            + " keys; resolve them and export again, or export without --rdb";
  }
  std::fprintf(stderr, "covey: export: %s.\n", for_terminal(line).c_str());
  return code_;
}

} // namespace

int export_rdb(const std::string& file, const request_options& how,
               client& kv) {
  std::error_code ignored;
  if (auto found = std::filesystem::symlink_status(file, ignored);
      file == "-" || (exists(found) && !is_regular_file(found)))
    return report_not_written(
      "export", "--rdb needs the path of a regular file", exits::usage);
  auto status = kv.describe(how);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report("export", {code, status.text(), false, false});
  const auto* keyspace = find_keyspace(status, how.keyspace);
  if (keyspace == nullptr)
    return report("export",
                  {errc::unknown_keyspace, how.keyspace, false, false});
  note_cluster_clock(status);
  catch_interrupt();
  return rdb_export{file, how, kv, *keyspace}.run();
}

} // namespace covey::client
