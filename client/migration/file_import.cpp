#include "covey/client/migration/file_import.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/migration/append_only_files.hpp"
#include "covey/client/migration/replay_target.hpp"
#include "covey/client/migration/snapshot_loader.hpp"

#include <cmath>
#include <cstring>
#include <filesystem>
#include <set>

namespace covey::client {

namespace {

using core::migration::write_batch;

/// The first pass over regular files, which writes nothing.
struct database_survey final : core::rdb::file_visitor {
  void on_part(const core::rdb::file_key& key,
               core::rdb::value_part&) override {
    databases.insert(key.database);
  }
  void on_skipped_key(const core::rdb::file_key& key,
                      const std::string&) override {
    databases.insert(key.database);
  }
  void on_skipped_data(const std::string&) override {}
  bool is_base_complete() override {
    return accepts_base;
  }

  bool accepts_base = false;
  bool has_writes = false;
  std::set<uint64_t> databases;
};

struct redis_file {
  std::string path;
  rdb_source* source = nullptr;
  /// The first pass has checked it up to here. A running server may add more.
  uint64_t end = UINT64_MAX;
};

class file_import {
public:
  file_import(const import_arguments& opts, client& kv, const database_map& map,
              std::vector<redis_file> files)
    : opts_(opts), kv_(kv), map_(map), files_(std::move(files)),
      target_(opts, kv, map, report_) {}

  int run(bool accepts_base);

private:
  /// Checks the files if there is no loader yet, and otherwise imports them.
  void read_all();
  void read(redis_file& file);
  void read_commands(redis_file& file, core::rdb::input& in);
  std::string_view next_bytes(rdb_source& source);
  void take(write_batch batch);
  /// Returns false if the files need not be read again.
  bool prepare_replay();
  int summarize();

  const import_arguments& opts_;
  client& kv_;
  const database_map& map_;
  std::vector<redis_file> files_;
  import_report report_;
  replay_target target_;
  database_survey survey_;
  std::optional<snapshot_loader> loader_;
  /// Of this pass, and of the first one.
  uint64_t bytes_read_ = 0;
  uint64_t total_bytes_ = 0;
};

std::string_view file_import::next_bytes(rdb_source& source) {
  auto bytes = source.next([this] {
    if (loader_)
      loader_->supervise();
    if (!report_.progress.is_due())
      return;
    auto line = loader_ ? std::to_string(loader_->imported()) + " keys imported"
                        : "checking the file";
    line += ", " + std::to_string(bytes_read_ >> 20) + " MB read";
    if (total_bytes_ > 0)
      line += ", " + std::to_string(bytes_read_ * 100 / total_bytes_) + '%';
    report_.progress.show(line);
  });
  bytes_read_ += bytes.size();
  if (source.error() != 0)
    report_.stop("cannot read '" + opts_.file
                 + "': " + std::strerror(source.error()));
  return report_.ok() ? bytes : std::string_view{};
}

void file_import::take(write_batch batch) {
  if (loader_) {
    // Nearly every command has its key first.
    for (const auto& [database, writes] : batch.writes)
      for (const auto& x : writes)
        for (const auto& words : x.effect.commands)
          if (words.size() > 1 && !x.is_function())
            loader_->slots.add(words[1]);
    return target_.apply(std::move(batch));
  }
  for (const auto& [database, writes] : batch.writes) {
    survey_.has_writes = true;
    if (database != write_batch::all_databases)
      survey_.databases.insert(database);
  }
}

void file_import::read_commands(redis_file& file, core::rdb::input& in) {
  // Offsets must grow from one file to the next.
  auto origin = bytes_read_ - in.unread().size() - in.offset();
  core::migration::command_reader reader{origin + in.offset()};
  core::migration::batch_builder batches{{reader.offset(), 0}};
  auto complete = in.offset();
  auto now_ms = wall_clock_ms();
  auto take_ended = [&] {
    while (auto batch = batches.take())
      take(std::move(*batch));
  };
  reader.feed(in.unread());
  while (report_.ok() && complete < file.end && !reader.is_damaged()) {
    if (auto x = reader.next())
      batches.add(std::move(*x), now_ms);
    else if (auto bytes = next_bytes(*file.source); !bytes.empty())
      reader.feed(bytes);
    else
      break;
    take_ended();
    if (!batches.is_in_transaction())
      complete = reader.offset() - origin;
  }
  batches.flush();
  take_ended();
  auto place = "'" + file.path + "' after byte " + std::to_string(complete);
  auto is_cut = bytes_read_ - origin > complete;
  if (loader_ ? complete < file.end
              : reader.is_damaged() || (is_cut && &file != &files_.back()))
    report_.stop("there is damage in " + place
                 + "; repair it with redis-check-aof --fix");
  else if (!loader_ && is_cut && report_.ok())
    report_.say("covey: import: warning: the incomplete write at the end of "
                + place + " is left out, as Redis would do.");
  file.end = complete;
}

void file_import::read(redis_file& file) {
  auto& source = *file.source;
  core::rdb::input in{[&] {
    return next_bytes(source);
  }};
  if (source.is_rdb())
    if (auto why
        = loader_ ? loader_->load(in) : core::rdb::read_snapshot(in, survey_);
        !why.empty())
      report_.stop(why);
  if (source.is_rdb() && loader_)
    loader_->store_libraries();
  if (!report_.ok() || in.at_end() || in.offset() == file.end) {
    file.end = in.offset();
    return;
  }
  auto first = in.unread().front();
  if (source.can_rewind() && (!source.is_rdb() || first == '*' || first == '#'))
    return read_commands(file, in);
  core::rdb::expect_end(in);
  if (!in.ok())
    report_.stop(in.error());
}

void file_import::read_all() {
  for (auto& file : files_)
    if (report_.ok())
      read(file);
}

bool file_import::prepare_replay() {
  using phase = core::migration::import_phase;
  auto found = target_.find();
  if (found != phase::finishing && target_.state().copied_shards() > 0)
    report_.stop("the keyspaces have an unfinished import from a server",
                 exits::usage);
  if (report_.ok())
    target_.take_over();
  if (found == phase::finishing) {
    report_.say("covey: import: completing an earlier import instead.");
    return false;
  }
  for (auto database : survey_.databases)
    if (report_.ok() && !map_.is_skipped(database))
      target_.claim(database);
  if (found && report_.ok())
    target_.start_again();
  return true;
}

int file_import::summarize() {
  nlohmann::ordered_json summary;
  loader_->summarize(summary);
  auto imported = loader_->imported();
  auto done = imported == 0 ? std::string{"nothing was imported"}
                            : std::to_string(imported) + " keys were imported";
  if (target_.replayed > 0)
    done = std::to_string(imported) + " keys and "
           + std::to_string(target_.replayed) + " later writes were imported";
  std::string gaps;
  if (report_.losses > 0)
    gaps += "; " + std::to_string(report_.losses)
            + " keys or writes were named as not stored";
  if (target_.expired > 0)
    gaps += "; " + std::to_string(target_.expired) + " of the keys had expired";
  if (!opts_.migration.is_one_shard && loader_->slots.suggests_one_shard())
    report_.say(
      "covey: import: warning: the keys seem to be those of one shard "
      "of a Redis Cluster; import an RDB file of each other primary "
      "too.");
  if (report_.error().empty())
    report_.say("covey: import: " + done + " in "
                + std::to_string(std::lround(report_.seconds())) + " s" + gaps
                + '.');
  else
    report_.say("covey: import: stopped, and " + done + ": " + report_.error()
                + '.');
  summary["expired_at_finish"] = target_.expired;
  summary["replayed"] = target_.replayed;
  summary["error"] = report_.error();
  summary["seconds"] = report_.seconds();
  if (opts_.json)
    print(json_text(summary) + '\n');
  return report_.exit_code();
}

int file_import::run(bool accepts_base) {
  survey_.accepts_base = accepts_base;
  if (files_.front().source->can_rewind()) {
    read_all();
    total_bytes_ = std::exchange(bytes_read_, 0);
    for (auto& file : files_)
      file.source->rewind();
  }
  for (auto database : survey_.databases)
    if (!map_.is_skipped(database))
      map_.require(database, report_);
  auto replays = survey_.has_writes;
  loader_.emplace(opts_, kv_, map_, report_, replays ? &target_ : nullptr);
  loader_->accepts_base = accepts_base;
  if (report_.ok() && (!replays || prepare_replay()))
    read_all();
  if (target_.unread_batches > 0)
    report_.stop("covey's replies to some writes were lost, so it may have "
                 "refused them; repeat the command");
  if (replays && report_.ok())
    target_.finish();
  return summarize();
}

int import_files_of_redis(const import_arguments& opts, client& kv,
                          std::vector<redis_file> files, bool accepts_base) {
  auto code = exits::done;
  auto map = map_databases(opts, kv, code);
  return map ? file_import{opts, kv, *map, std::move(files)}.run(accepts_base)
             : code;
}

} // namespace

bool is_append_only_directory(const std::string& path) {
  std::error_code ignored;
  return path != "-"
         && (std::filesystem::is_directory(path, ignored)
             || std::filesystem::path{path}.stem().extension().string()
                    + std::filesystem::path{path}.extension().string()
                  == ".aof.manifest");
}

int import_redis_file(const import_arguments& opts, client& kv,
                      rdb_source& source) {
  if (is_part_of_directory(opts.file))
    return report_not_written("import",
                              "this is one file of an append-only directory; "
                              "import the whole directory",
                              exits::unavailable);
  return import_files_of_redis(opts, kv, {{opts.file, &source}},
                               has_only_empty_increments(opts.file));
}

int import_append_only_directory(const import_arguments& opts, client& kv) {
  append_only_files opened;
  if (auto why = opened.open(opts.file); !why.empty())
    return report_not_written("import", why, exits::usage);
  std::deque<rdb_source> sources;
  std::vector<redis_file> files;
  for (const auto& [path, fd] : opened.files)
    files.push_back({path, &sources.emplace_back(fd)});
  return import_files_of_redis(opts, kv, std::move(files), true);
}

} // namespace covey::client
