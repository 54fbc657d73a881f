#include "covey/client/dynamodb/table_import.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/client/dynamodb/export_files.hpp"
#include "covey/client/dynamodb/item_loader.hpp"
#include "covey/client/migration/import_report.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

#include <cmath>

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr uint64_t max_named_items = 100;
constexpr size_t max_reason_bytes = 400;

std::string shown_path(std::string_view path) {
  return path == "-" ? "stdin" : std::string{path};
}

dynamodb_endpoint endpoint_of(const import_arguments& opts) {
  const auto& given = opts.table_import;
  // No data centre is likely to have this name, so every table is found.
  dynamodb_endpoint result{{given.url}, {}, "any-region"};
  result.tls = opts.tls;
  if (!given.key.id.empty())
    result.credentials = std::make_shared<credential_source>(
      s3_credentials{given.key.id, given.key.secret, {}});
  result.timeout = opts.request.timeout;
  // A minute with the default timeout, which outlasts the restart of a node.
  result.retry_limit = 12 * result.timeout;
  return result;
}

class table_import {
public:
  explicit table_import(const import_arguments& opts)
    : opts_(opts), table_{endpoint_of(opts), opts.table_import.table},
      loader_(table_, opts.in_flight, [this](const batch_outcome& x) {
        accept(x);
      }) {}

  int run(const export_listing& listing);

private:
  void describe_table();
  /// Returns why the file cannot be imported to its end, or an empty text.
  std::string import_file(const export_file& file);
  void take(const export_file& file, std::optional<std::string_view> record,
            uint64_t line);
  void accept(const batch_outcome& x);
  void reject(std::string_view path, uint64_t line, const std::string& why);
  void stop(const dynamodb_response& x);
  void print_json() const;
  int summarize();

  const import_arguments& opts_;
  target_table table_;
  item_loader loader_;
  import_report report_;
  uint64_t imported_ = 0;
  uint64_t rejected_ = 0;
  uint64_t files_read_ = 0;
  uint64_t miscounted_files_ = 0;
};

void table_import::stop(const dynamodb_response& x) {
  const auto& type = x.error_type;
  auto cause = (type.empty() ? "" : type + ": ") + x.text;
  cause.erase(cause.find_last_not_of(". ") + 1);
  if (type == "ResourceNotFoundException")
    report_.stop("table " + table_.name
                   + " does not exist; create it with the keys and indexes of "
                     "the exported table: aws dynamodb create-table "
                     "--endpoint-url "
                   + opts_.table_import.url + " --table-name " + table_.name
                   + " --key-schema KEYS --attribute-definitions TYPES "
                     "--billing-mode PAY_PER_REQUEST",
                 exits::rejected);
  else if (type == "MissingAuthenticationTokenException"
           || type == "UnrecognizedClientException")
    report_.stop(cause
                   + "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a "
                     "key from 'covey user add NAME --access-key'",
                 exits::rejected);
  else if (x.what == dynamodb_response::kind::refused && !type.empty())
    report_.stop(cause, exits::rejected);
  else
    report_.stop(opts_.table_import.url + ": " + cause
                 + "; check the cluster and that this is the scheme and number "
                   "of its dynamodb.port, then repeat the command");
}

void table_import::describe_table() {
  using kind = dynamodb_response::kind;
  ddb::json_writer out;
  out.begin_object().name("TableName").string(table_.name).end_object();
  auto retries = table_.endpoint.retries();
  auto response = dynamodb_connection{table_.endpoint}.call(
    "DescribeTable", out.take(), retries, false);
  if (response.what != kind::success)
    stop(response);
  else if (auto schema = ddb::parse_described_keys(response.text))
    table_.schema = std::move(*schema);
  else
    stop({kind::refused, "a response is malformed"});
}

void table_import::reject(std::string_view path, uint64_t line,
                          const std::string& why) {
  ++report_.losses;
  if (++rejected_ <= max_named_items)
    report_.say(shown_path(path) + ':' + std::to_string(line) + ": "
                + why.substr(0, max_reason_bytes));
  else if (rejected_ == max_named_items + 1)
    report_.say("covey: import: further rejected items are only counted.");
}

void table_import::accept(const batch_outcome& x) {
  imported_ += x.written;
  for (const auto& [item, why] : x.refused)
    reject(item.path, item.line, why);
  if (x.failure)
    stop(*x.failure);
}

void table_import::take(const export_file& file,
                        std::optional<std::string_view> record, uint64_t line) {
  if (!record)
    return reject(file.path, line,
                  "the line has more than "
                    + std::to_string(max_export_record_mb)
                    + " MiB, which is longer than any item");
  auto parsed = ddb::parse_export_record(table_.schema, *record);
  if (auto* item = std::get_if<ddb::exported_item>(&parsed))
    loader_.put({std::move(*item), file.path, line});
  else
    reject(file.path, line, std::get<std::string>(parsed));
}

std::string table_import::import_file(const export_file& file) {
  uint64_t records = 0;
  std::string unsupported;
  record_consumer consumer;
  consumer.take = [&](std::optional<std::string_view> record, uint64_t line) {
    if (++records == 1)
      unsupported = ddb::unsupported_export(record.value_or(""));
    if (unsupported.empty())
      take(file, record, line);
  };
  consumer.wants_more = [this, &unsupported] {
    if (report_.progress.is_due())
      report_.progress.show(with_count(imported_, "item") + " imported, "
                            + with_count(files_read_, "file") + " read");
    return report_.ok() && unsupported.empty();
  };
  auto why = read_records(file.path, consumer);
  if (!unsupported.empty())
    return unsupported;
  if (!why.empty() || !report_.ok())
    return why;
  ++files_read_;
  if (file.items && *file.items != records) {
    ++miscounted_files_;
    report_.lose(file.path + ": the file has " + with_count(records, "item")
                 + ", but manifest-files.json lists "
                 + std::to_string(*file.items) + "; download it again");
  }
  return {};
}

void table_import::print_json() const {
  ddb::json_writer out;
  out.begin_object();
  for (auto [name, count] : {std::pair{"imported", imported_},
                             {"rejected", rejected_},
                             {"files", files_read_},
                             {"miscounted_files", miscounted_files_}})
    out.name(name).integer(static_cast<int64_t>(count));
  out.name("error").string(report_.error());
  print(out.name("seconds").real(report_.seconds()).end_object().take() + '\n');
}

int table_import::summarize() {
  auto done = with_count(imported_, "item") + " imported from "
              + with_count(files_read_, "file");
  if (!report_.ok())
    done = "stopped after " + with_count(imported_, "item");
  if (rejected_ > 0)
    done += ", " + std::to_string(rejected_) + " rejected";
  if (miscounted_files_ > 0)
    done += ", " + with_count(miscounted_files_, "wrong item count");
  report_.say(
    "covey: import: " + done
    + (report_.ok()
         ? ", " + std::to_string(std::lround(report_.seconds())) + " s"
         : ": " + report_.error())
    + '.');
  if (opts_.json)
    print_json();
  return report_.exit_code();
}

int table_import::run(const export_listing& listing) {
  for (const auto& path : listing.unlisted)
    report_.say("covey: import: warning: '" + path
                + "' is skipped, because manifest-files.json does not list "
                  "it.");
  describe_table();
  for (const auto& file : listing.files) {
    if (!report_.ok())
      break;
    if (auto why = import_file(file); !why.empty())
      report_.stop("cannot import '" + shown_path(file.path) + "': " + why);
  }
  loader_.finish();
  return summarize();
}

} // namespace

int import_table(const import_arguments& opts) {
  auto paths = opts.table_import.more_paths;
  paths.insert(paths.begin(), opts.file);
  auto listing = list_export_files(paths);
  if (!listing.error.empty())
    return report_not_written("import", for_terminal(listing.error),
                              exits::usage);
  catch_interrupt();
  return table_import{opts}.run(listing);
}

} // namespace covey::client
