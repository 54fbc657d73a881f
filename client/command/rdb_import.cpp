#include "covey/client/command/rdb_import.hpp"

#include "covey/client/backup/manifest.hpp"
#include "covey/client/command/interrupt.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/command/value_loader.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <set>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

using core::rdb::file_key;

/// Whether `file` is NAME.N.base.rdb, and there are files NAME.*.incr.aof
/// beside it, all of them empty.
bool has_only_empty_increments(const std::filesystem::path& file) {
  namespace fs = std::filesystem;
  auto name_of = [](const fs::path& x) {
    return x.stem().stem().stem();
  };
  auto kind_of = [](const fs::path& x) {
    return x.stem().extension().string() + x.extension().string();
  };
  if (kind_of(file) != ".base.rdb")
    return false;
  auto found = false;
  std::error_code error;
  for (fs::directory_iterator i{fs::absolute(file, error).parent_path(), error};
       !error && i != fs::directory_iterator{}; i.increment(error)) {
    const auto& other = i->path();
    if (name_of(other) != name_of(file) || other.filename() == file.filename())
      continue;
    // Another base file may be a later one.
    if (kind_of(other) != ".incr.aof" || i->file_size(error) != 0)
      return false;
    found = true;
  }
  return found && !error;
}

/// The first pass over a regular file, which writes nothing.
struct database_survey final : core::rdb::file_visitor {
  void on_part(const file_key& key, core::rdb::value_part&) override {
    databases.insert(key.database);
  }
  void on_skipped_key(const file_key& key, const std::string&) override {
    databases.insert(key.database);
  }
  void on_skipped_data(const std::string&) override {}
  bool is_base_complete() override {
    return has_only_empty_increments(file);
  }

  std::string file;
  std::set<uint64_t> databases;
};

class rdb_import final : core::rdb::file_visitor {
public:
  rdb_import(const options& opts, client& kv, rdb_source& source,
             uint64_t file_bytes)
    : opts_(opts), kv_(kv), source_(source), file_bytes_(file_bytes) {}

  int run();

private:
  using clock = std::chrono::steady_clock;

  struct target {
    /// Both are empty if the user skips the database.
    std::string keyspace;
    std::unique_ptr<value_loader> loader;
    /// Keys that were not sent.
    uint64_t skipped = 0;
    uint64_t expired = 0;
    uint64_t unsupported = 0;
    /// Keys that were sent without something that they had.
    uint64_t incomplete = 0;
    /// Said at the first key without an expiry time, and then cleared.
    std::string ttl_warning;
  };

  void on_part(const file_key& key, core::rdb::value_part& part) override;
  void on_skipped_key(const file_key& key, const std::string& why) override;
  void on_expired_key(const file_key& key) override;
  void on_skipped_data(const std::string& what) override;
  bool is_base_complete() override {
    return has_only_empty_increments(opts_.file);
  }

  void check_file();
  /// One pass over the file.
  void read(core::rdb::file_visitor& visitor);
  std::string keyspace_of(uint64_t database) const;
  /// Null, and the import stops, if the database has no keyspace.
  target* target_of(uint64_t database);
  void stop(std::string why, int code);
  /// Reports refused keys and progress, and stops if the cluster fails.
  void supervise();
  void show_progress();
  void say(const std::string& line);
  import_counts totals() const;
  int summarize();

  const options& opts_;
  client& kv_;
  rdb_source& source_;
  uint64_t file_bytes_;
  wire::StatusReply status_;
  std::optional<core::rdb::input> in_;
  bool is_checking_ = false;
  std::map<uint64_t, target> targets_;
  std::vector<std::string> unsupported_data_;
  /// Why the import has ended early, if it has.
  std::string error_;
  int exit_code_ = exits::done;
  bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
  clock::time_point start_ = clock::now();
  clock::time_point last_progress_ = start_;
};

void rdb_import::say(const std::string& line) {
  std::fprintf(stderr, "%s%s\n", is_terminal_ ? "\r\033[K" : "",
               for_terminal(line).c_str());
}

void rdb_import::stop(std::string why, int code) {
  if (!error_.empty())
    return;
  error_ = std::move(why);
  exit_code_ = code;
  if (in_)
    in_->fail(error_);
}

std::string rdb_import::keyspace_of(uint64_t database) const {
  if (auto i = opts_.databases.find(database); i != opts_.databases.end())
    return i->second;
  auto name = database == 0          ? opts_.request.keyspace
              : opts_.keyspace_given ? std::string{}
                                     : "db" + std::to_string(database);
  auto is_taken = std::any_of(opts_.databases.begin(), opts_.databases.end(),
                              [&](const auto& x) {
                                return x.second == name;
                              });
  return is_taken ? std::string{} : name;
}

rdb_import::target* rdb_import::target_of(uint64_t database) {
  if (auto i = targets_.find(database); i != targets_.end())
    return &i->second;
  const auto& skipped = opts_.skipped_databases;
  if (std::count(skipped.begin(), skipped.end(), database) > 0)
    return &targets_[database];
  auto how = opts_.request;
  how.keyspace = keyspace_of(database);
  const auto* keyspace = find_keyspace(status_, how.keyspace);
  if (keyspace == nullptr) {
    auto number = std::to_string(database);
    stop("the file has keys in database " + number + ", but "
           + (how.keyspace.empty() ? "no keyspace is given for it"
                                   : "there is no keyspace " + how.keyspace)
           + "; use --database " + number + "=KEYSPACE or --skip-database "
           + number,
         exits::usage);
    return nullptr;
  }
  auto& result = targets_[database];
  result.keyspace = how.keyspace;
  result.ttl_warning = default_ttl_warning(*keyspace);
  result.loader = std::make_unique<value_loader>(
    kv_, how, is_linearizable(*keyspace),
    opts_.overwrite && !is_linearizable(*keyspace) ? import_mode::overwrite
                                                   : import_mode::plain,
    opts_.in_flight);
  return &result;
}

void rdb_import::on_part(const file_key& key, core::rdb::value_part& part) {
  auto* to = target_of(key.database);
  if (to == nullptr)
    return;
  if (to->loader == nullptr) {
    to->skipped += part.is_last ? 1 : 0;
  } else if (has_expired(key.expires_at_ms)) {
    to->loader->abandon_key();
    to->expired += part.is_last ? 1 : 0;
  } else {
    if (key.expires_at_ms == 0 && !to->ttl_warning.empty())
      say(std::exchange(to->ttl_warning, {}));
    if (part.is_last && part.lost != core::rdb::loss::none) {
      ++to->incomplete;
      say("covey: key '" + key.name + "' of database "
          + std::to_string(key.database) + " loses " + to_string(part.lost)
          + '.');
    }
    to->loader->add(key, part);
  }
  if (was_interrupted())
    stop("interrupted", exits::unavailable);
}

void rdb_import::on_skipped_key(const file_key& key, const std::string& why) {
  auto* to = target_of(key.database);
  if (to == nullptr)
    return;
  if (to->loader == nullptr) {
    ++to->skipped;
    return;
  }
  to->loader->abandon_key();
  ++to->unsupported;
  say("covey: key '" + key.name + "' was not stored: " + why + '.');
}

void rdb_import::on_expired_key(const file_key& key) {
  if (auto* to = target_of(key.database))
    ++(to->loader != nullptr ? to->expired : to->skipped);
}

void rdb_import::on_skipped_data(const std::string& what) {
  unsupported_data_.push_back(what);
  say("covey: the " + what
      + " was not imported: covey has no functions or modules.");
}

import_counts rdb_import::totals() const {
  import_counts result;
  for (const auto& [database, to] : targets_)
    if (to.loader != nullptr)
      result.add(to.loader->counts());
  return result;
}

void rdb_import::show_progress() {
  // A log gets whole lines, and fewer of them.
  auto now = clock::now();
  if (now - last_progress_ < std::chrono::seconds{is_terminal_ ? 1 : 10})
    return;
  last_progress_ = now;
  auto line = is_checking_
                ? "checking the file"
                : std::to_string(totals().acknowledged) + " keys imported";
  line += ", " + std::to_string(in_->offset() >> 20) + " MB read";
  if (file_bytes_ > 0)
    line += ", " + std::to_string(in_->offset() * 100 / file_bytes_) + '%';
  std::fprintf(stderr, is_terminal_ ? "\r\033[K%s" : "%s\n", line.c_str());
}

void rdb_import::supervise() {
  for (auto& [database, to] : targets_)
    if (to.loader != nullptr)
      for (const auto& line : to.loader->work())
        say(line);
  for (const auto& [code, count] : totals().failed)
    if (exit_code(code) != exits::rejected || code == errc::read_only
        || code == errc::unknown_keyspace)
      stop("writes fail with " + to_string(code) + ". " + advice(code)
             + ", then repeat the import",
           exit_code(code));
}

void rdb_import::read(core::rdb::file_visitor& visitor) {
  in_.emplace([this] {
    return source_.next([this] {
      supervise();
      show_progress();
    });
  });
  in_->now_ms = wall_clock_ms();
  auto why = core::rdb::read_file(*in_, visitor);
  if (source_.error() != 0)
    stop("cannot read '" + opts_.file + "': " + std::strerror(source_.error()),
         exits::unavailable);
  else if (!why.empty())
    stop(was_interrupted() ? "interrupted" : std::move(why),
         exits::unavailable);
}

void rdb_import::check_file() {
  database_survey survey;
  survey.file = opts_.file;
  is_checking_ = true;
  read(survey);
  is_checking_ = false;
  for (auto database : survey.databases)
    if (error_.empty())
      target_of(database);
  source_.rewind();
}

int rdb_import::summarize() {
  auto databases = nlohmann::ordered_json::array();
  uint64_t refused = 0;
  for (const auto& [database, to] : targets_) {
    auto counts = to.loader != nullptr ? to.loader->counts() : import_counts{};
    auto failed = counts.failures() + to.unsupported;
    refused += failed + to.incomplete;
    databases.push_back({{"database", database},
                         {"keyspace", to.keyspace},
                         {"imported", counts.acknowledged},
                         {"failed", failed},
                         {"expired", to.expired},
                         {"skipped", to.skipped},
                         {"incomplete", to.incomplete}});
    auto line = "covey: import: database " + std::to_string(database);
    if (to.loader == nullptr)
      say(line + ": " + std::to_string(to.skipped) + " keys skipped");
    else
      say(line + " into " + to.keyspace + ": "
          + std::to_string(counts.acknowledged) + " keys imported, "
          + std::to_string(failed) + " failed, " + std::to_string(to.expired)
          + " already expired");
  }
  auto imported = totals().acknowledged;
  auto seconds = std::chrono::duration<double>(clock::now() - start_).count();
  auto done = imported == 0 ? std::string{"nothing was imported"}
                            : std::to_string(imported) + " keys were imported";
  if (error_.empty())
    say("covey: import: " + done + " in " + std::to_string(std::lround(seconds))
        + " s.");
  else
    say("covey: import: stopped, and " + done + ": " + error_ + '.');
  if (opts_.json)
    print(json_text({{"acknowledged", imported},
                     {"databases", databases},
                     {"unsupported", unsupported_data_},
                     {"error", error_},
                     {"seconds", seconds}})
          + '\n');
  auto is_partial = refused > 0 || !unsupported_data_.empty();
  return error_.empty() && is_partial ? exits::rejected : exit_code_;
}

int rdb_import::run() {
  if (!opts_.ack_log.empty() || !opts_.skip_acked.empty()
      || !opts_.rejects.empty())
    return report_not_written("import",
                              "--ack-log, --skip-acked and --rejects do not "
                              "apply to an RDB file",
                              exits::usage);
  status_ = kv_.describe(opts_.request);
  if (auto code = static_cast<errc>(status_.code()); code != errc::none)
    return report("import", {code, status_.text(), true, false});
  note_cluster_clock(status_);
  if (source_.can_rewind())
    check_file();
  if (error_.empty())
    read(*this);
  for (auto& [database, to] : targets_)
    if (to.loader != nullptr) {
      to.loader->abandon_key();
      to.loader->drain();
    }
  supervise();
  return summarize();
}

} // namespace

int import_rdb(const options& opts, client& kv, rdb_source& source,
               uint64_t file_bytes) {
  return rdb_import{opts, kv, source, file_bytes}.run();
}

} // namespace covey::client
