// covey import: passes lines to the importer, and reports its progress.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/import/import_files.hpp"
#include "covey/client/import/importer.hpp"
#include "covey/client/import/line_reader.hpp"
#include "covey/client/import/record_splitter.hpp"
#include "covey/client/migration/file_import.hpp"
#include "covey/client/migration/live_import.hpp"
#include "covey/core/redis/rdb/encoding.hpp"
#include "covey/core/values/collection.hpp"

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <optional>
#include <unistd.h>

namespace covey::client {

namespace {

/// The largest value fits in Base64.
constexpr size_t max_line_bytes = 192 << 20;
constexpr size_t max_line_numbers = 5;
constexpr size_t max_unknown_names = 10;
constexpr int poll_ms = 200;
constexpr const char* dynamodb_hint
  = "this is an export of DynamoDB, which needs --table and --endpoint-url";

/// The first line of a command, a timestamp or an entry of a manifest.
bool is_append_only_file(std::string_view line) {
  return (line.size() > 1 && line[0] == '*' && line[1] >= '1' && line[1] <= '9')
         || line.rfind("#TS:", 0) == 0
         || (line.rfind("file ", 0) == 0
             && line.find(" seq ") != std::string_view::npos);
}

import_mode mode_of(const import_arguments& opts) {
  if (opts.overwrite)
    return import_mode::overwrite;
  return opts.skip_acked.empty() ? import_mode::plain : import_mode::resume;
}

bool has_record_options(const import_arguments& opts) {
  return !opts.ack_log.empty() || !opts.skip_acked.empty()
         || !opts.rejects.empty();
}

int refuse_record_options() {
  return report_not_written(
    "import",
    "--ack-log, --skip-acked and --rejects do not apply to an RDB file, an "
    "append-only file or a server",
    exits::usage);
}

class import_run {
public:
  import_run(const import_arguments& opts, client& kv)
    : opts_(opts), kv_(kv),
      importer_(kv, opts.request, mode_of(opts), opts.in_flight) {}

  int run();

private:
  using clock = std::chrono::steady_clock;

  bool open();
  void read_all(std::string_view head);
  /// Why the keyspace cannot hold this value; empty if it can.
  std::string policy_refusal(const record_fields& x);
  void take_line(std::string_view line);
  void take(std::string_view record);
  void reject(const std::string& why, std::string_view record);
  bool keep_refused();
  void check_written(bool ok, const std::string& path);
  void flush_output();
  void supervise();
  void show_progress(const import_counts& counts);
  void warn_of_default_ttl();
  void summarize();
  void print_json(const import_counts& counts) const;
  int code(const import_counts& counts) const;
  double seconds() const;

  const import_arguments& opts_;
  client& kv_;
  /// Looked up when a value first depends on the policy.
  std::optional<wire::KeyspaceStatus> keyspace_;
  import_files files_;
  importer importer_;
  /// Of a file that has not a record in each line.
  std::optional<record_splitter> splitter_;
  bool begun_ = false;
  bool has_lasting_records_ = false;
  std::map<std::string, uint64_t> unknown_;
  uint64_t bytes_read_ = 0;
  uint64_t line_number_ = 0;
  uint64_t records_ = 0;
  uint64_t skipped_ = 0;
  uint64_t expired_ = 0;
  uint64_t rejected_ = 0;
  std::vector<uint64_t> rejected_lines_;
  std::string rejected_why_;
  /// Why the import ended early, if it did.
  std::string broken_;
  progress_line progress_;
  clock::time_point start_ = clock::now();
  clock::time_point next_second_ = start_ + std::chrono::seconds{1};
};

double import_run::seconds() const {
  return std::chrono::duration<double>(clock::now() - start_).count();
}

bool import_run::open() {
  std::string why;
  if (!files_.open(opts_, why)) {
    std::fprintf(stderr, "covey: import: %s.\n", why.c_str());
    return false;
  }
  if (files_.rejects != nullptr)
    importer_.take_refused();
  if (files_.log.is_open())
    importer_.log_to(files_.log);
  return true;
}

void import_run::reject(const std::string& why, std::string_view record) {
  ++rejected_;
  if (files_.rejects != nullptr) {
    std::fwrite(record.data(), 1, record.size(), files_.rejects.get());
    std::fputc('\n', files_.rejects.get());
  }
  if (rejected_lines_.size() < max_line_numbers)
    rejected_lines_.push_back(line_number_);
  if (rejected_why_.empty())
    rejected_why_ = why;
}

void import_run::take_line(std::string_view line) {
  if (!begun_ && line.find_first_not_of(" \t\r") != std::string_view::npos) {
    begun_ = true;
    if (line.rfind(core::rdb::signature, 0) == 0
        || line.rfind(core::rdb::valkey_signature, 0) == 0) {
      broken_ = "the file is an RDB file that was compressed or converted as "
                "text; unpack it with 'gzip -d', or copy it again as binary";
      return;
    }
    if (is_append_only_file(line)) {
      broken_ = "this is a Redis append-only file or its manifest; import the "
                "uncompressed file or its directory by path";
      return;
    }
    if (record_splitter::is_for(line))
      splitter_.emplace();
  }
  if (!splitter_) {
    take(line);
    return;
  }
  splitter_->take(line, line_number_,
                  [this](std::string_view record, uint64_t number) {
                    auto last = std::exchange(line_number_, number);
                    take(record);
                    line_number_ = last;
                  });
  if (splitter_->bytes() > max_line_bytes)
    broken_ = "the record that ends after line " + std::to_string(line_number_)
              + " is longer than 192 MiB";
}

std::string import_run::policy_refusal(const record_fields& x) {
  auto why = core::leaderless_refusal(x.value);
  if (why.empty() && !x.sibling)
    return {};
  if (!keyspace_) {
    auto status = kv_.describe(opts_.request);
    const auto* found = find_keyspace(status, opts_.request.keyspace);
    if (found == nullptr)
      return "cannot look up the policy of keyspace " + opts_.request.keyspace;
    keyspace_ = *found;
  }
  if (x.sibling && keyspace_->policy() != "siblings")
    return "the policy " + keyspace_->policy()
           + " keeps no siblings; merge the key's values into one line";
  return is_linearizable(*keyspace_) ? std::string{} : why;
}

void import_run::take(std::string_view record) {
  if (record.find_first_not_of(" \t\r") == std::string_view::npos)
    return;
  std::string why;
  auto fields = parse_record(record, why);
  if (fields)
    why = policy_refusal(*fields);
  else if (record.rfind(R"({"Item":)", 0) == 0)
    why = dynamodb_hint;
  if (!fields || !why.empty()) {
    reject(why, record);
    return;
  }
  for (const auto& name : fields->unknown)
    if (unknown_.size() < max_unknown_names || unknown_.count(name) > 0)
      ++unknown_[name];
  if (files_.acked.take(fields->key, mark_of(*fields))) {
    ++skipped_;
    return;
  }
  ++records_;
  has_lasting_records_ = has_lasting_records_ || fields->expires_at_ms == 0;
  if (has_expired(fields->expires_at_ms))
    ++expired_;
  importer_.put_now(std::move(*fields), line_number_);
}

/// Writes down what the nodes refused; false if the file does not take it.
bool import_run::keep_refused() {
  if (files_.rejects == nullptr)
    return true;
  for (const auto& x : importer_.take_refused()) {
    auto line = record_line(x) + '\n';
    std::fwrite(line.data(), 1, line.size(), files_.rejects.get());
  }
  return std::fflush(files_.rejects.get()) == 0
         && std::ferror(files_.rejects.get()) == 0;
}

void import_run::read_all(std::string_view head) {
  line_reader reader{files_.input, max_line_bytes, head};
  std::string_view line;
  while (!was_interrupted() && broken_.empty()) {
    supervise();
    if (!importer_.wait_until_below(opts_.in_flight))
      continue;
    auto got = reader.next(line, poll_ms);
    line_number_ = reader.line_number();
    bytes_read_ = reader.bytes_read();
    if (got == line_reader::event::line) {
      take_line(line);
    } else if (got == line_reader::event::too_long) {
      reject("longer than 192 MiB", {});
    } else if (got == line_reader::event::unreadable) {
      broken_ = "cannot read '" + opts_.file + "': " + reader.why_unreadable();
    } else if (got == line_reader::event::failed) {
      broken_ = "cannot read '" + opts_.file + "': " + std::strerror(errno);
    } else if (got == line_reader::event::end) {
      if (splitter_ && !splitter_->at_end())
        broken_ = "the file ends in the middle of a JSON value";
      return;
    }
  }
}

void import_run::check_written(bool ok, const std::string& path) {
  if (!ok && broken_.empty())
    broken_ = "cannot write '" + path + "': " + std::strerror(errno);
}

void import_run::flush_output() {
  check_written(keep_refused(), opts_.rejects);
  check_written(!files_.log.is_open() || files_.log.flush(), opts_.ack_log);
  for (const auto& line : importer_.take_news())
    print_above_progress(line);
}

void import_run::supervise() {
  check_written(importer_.write_log(), opts_.ack_log);
  auto now = clock::now();
  if (now < next_second_)
    return;
  next_second_ = now + std::chrono::seconds{1};
  flush_output();
  if (progress_.is_due())
    show_progress(importer_.counts());
}

void import_run::show_progress(const import_counts& counts) {
  auto done = counts.acknowledged + counts.failures();
  auto rate = static_cast<uint64_t>(static_cast<double>(done) / seconds());
  auto line = std::to_string(done) + " records, " + std::to_string(rate)
              + "/s, " + std::to_string(counts.failures() + rejected_)
              + " failed";
  if (files_.input_bytes > 0)
    line += ", " + std::to_string(100 * bytes_read_ / files_.input_bytes) + '%';
  progress_.show(line);
}

int import_run::code(const import_counts& counts) const {
  if (!broken_.empty() || was_interrupted())
    return exits::unavailable;
  auto result = rejected_ > 0 ? exits::rejected : exits::done;
  for (auto& [kind, count] : counts.failed)
    if (exit_code(kind) != exits::rejected)
      return exits::unavailable;
    else
      result = exits::rejected;
  return result;
}

void import_run::print_json(const import_counts& counts) const {
  nlohmann::ordered_json object;
  object["acknowledged"] = counts.acknowledged;
  object["failed"] = nlohmann::ordered_json::object();
  for (auto& [kind, count] : counts.failed)
    object["failed"][to_string(kind)] = count;
  object["maybe_written"] = counts.maybe_written;
  object["rejected_lines"] = rejected_;
  object["first_rejected_lines"] = rejected_lines_;
  object["skipped"] = skipped_;
  object["expired"] = expired_;
  object["unknown_fields"] = unknown_;
  object["interrupted"] = was_interrupted();
  object["seconds"] = seconds();
  object["records_per_second"]
    = static_cast<double>(counts.acknowledged) / seconds();
  print(json_text(object) + '\n');
}

void import_run::warn_of_default_ttl() {
  if (!has_lasting_records_ || importer_.counts().acknowledged == 0
      || was_interrupted())
    return;
  auto status = kv_.describe(opts_.request);
  if (const auto* keyspace = find_keyspace(status, opts_.request.keyspace))
    if (auto line = default_ttl_warning(*keyspace); !line.empty())
      std::fprintf(stderr, "%s\n", line.c_str());
}

void import_run::summarize() {
  auto counts = importer_.counts();
  std::string line = "covey: import: " + std::to_string(counts.acknowledged)
                     + " acknowledged, " + std::to_string(counts.failures())
                     + " failed";
  auto separator = " (";
  for (auto& [kind, count] : counts.failed) {
    line += separator + to_string(kind) + ' ' + std::to_string(count);
    separator = ", ";
  }
  if (!counts.failed.empty())
    line += "; " + std::to_string(counts.maybe_written)
            + " may have been written)";
  if (rejected_ > 0) {
    line += ", " + std::to_string(rejected_) + " bad lines (first";
    for (auto number : rejected_lines_)
      line += ' ' + std::to_string(number);
    line += ": " + rejected_why_ + ')';
  }
  if (expired_ > 0)
    line += ", " + std::to_string(expired_)
            + " already expired (expires_at_ms is in the past)";
  if (skipped_ > 0)
    line += ", " + std::to_string(skipped_) + " skipped";
  separator = ", ignored fields: ";
  for (const auto& [name, count] : unknown_) {
    line += separator + json_text(name) + " in " + std::to_string(count)
            + (count == 1 ? " record" : " records");
    separator = ", ";
  }
  if (files_.rejects != nullptr && rejected_ + counts.failures() > 0)
    line += ", rejected records saved to '" + opts_.rejects + "'";
  if (was_interrupted())
    line += ", interrupted";
  if (!broken_.empty())
    line += ", stopped: " + broken_;
  char rate[64];
  std::snprintf(rate, sizeof(rate), ", %.1f s, %.0f records/s", seconds(),
                static_cast<double>(counts.acknowledged) / seconds());
  line += rate;
  if (code(counts) == exits::unavailable)
    line += opts_.ack_log.empty()
              ? ". Retry the import; use --ack-log and --skip-acked to make it "
                "resumable."
              : ". Import again with --skip-acked " + opts_.ack_log
                  + " to write the remaining records.";
  std::fprintf(stderr, "%s\n", line.c_str());
  if (opts_.json)
    print_json(counts);
}

int import_run::run() {
  if (!open())
    return exits::usage;
  catch_interrupt();
  rdb_source source{files_.input};
  if (source.is_rdb() || source.is_append_only())
    return has_record_options(opts_) ? refuse_record_options()
                                     : import_redis_file(opts_, kv_, source);
  if (!opts_.databases.empty() || !opts_.skipped_databases.empty())
    return report_not_written("import",
                              "--database and --skip-database need an RDB "
                              "file, which begins with 'REDIS' or 'VALKEY'",
                              exits::usage);
  importer_.accept_merged_keys();
  read_all(source.head());
  for (auto is_done = false; !is_done; supervise())
    is_done = importer_.wait_until_below(1);
  progress_.clear();
  flush_output();
  warn_of_default_ttl();
  summarize();
  return code(importer_.counts());
}

} // namespace

int run_import(const options& all, client& kv) {
  const auto& opts = all.import;
  auto is_server = is_server_url(opts.file);
  const auto& mode = opts.migration;
  if (!is_server
      && (mode.follows || mode.finishes || mode.verifies || mode.may_resync
          || mode.scans))
    return report_not_written(
      "import",
      "--follow, --finish, --verify, --scan and --resync need "
      "a source such as redis://HOST:6379",
      exits::usage);
  if (::access((opts.file + "/manifest-files.json").c_str(), F_OK) == 0)
    return report_not_written("import", dynamodb_hint, exits::usage);
  if (!is_server && !is_append_only_directory(opts.file))
    return import_run{opts, kv}.run();
  if (has_record_options(opts))
    return refuse_record_options();
  catch_interrupt();
  return is_server ? import_server(opts, kv)
                   : import_append_only_directory(opts, kv);
}

} // namespace covey::client
