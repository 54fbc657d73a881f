// The options of covey trigger.

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/command/option_groups.hpp"
#include "covey/client/common/url.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

namespace {

constexpr const char* trigger_footer
  = R"(Posts the table's stream records as AWS Lambda's event JSON: at least once, and
in order for each item. A batch is retried until the reply is a success, and the
reply may list batchItemFailures. The position is stored in a table. Of several
copies with the same TABLE and --name, one delivers and the others stand by.
A copy with another URL is refused.
Exit codes: 0 interrupted or removed, 1 nothing to remove, 3 the endpoint is
unavailable, 5 the trigger is refused or records are lost.
Examples:
  covey trigger Orders --endpoint-url $COVEY --post http://127.0.0.1:8080/orders
  covey trigger Orders --endpoint-url $COVEY --post $URL --name mail \
    --start LATEST --set-aside-file failed.jsonl
  covey trigger Orders --endpoint-url $COVEY --name mail --remove)";

/// As DynamoDB's rule for the names of tables.
auto trigger_name_check(size_t max_length) {
  return [max_length](const std::string& x) {
    auto is_allowed = [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.';
    };
    return x.size() >= 3 && x.size() <= max_length
               && std::all_of(x.begin(), x.end(), is_allowed)
             ? std::string{}
             : "expected 3 to " + std::to_string(max_length)
                 + " characters from a-z A-Z 0-9 _ - .";
  };
}

std::string check_function_url(const std::string& given) {
  return parse_http_url(given)
           ? ""
           : "expected a URL such as http://127.0.0.1:8080/orders";
}

std::string check_trigger_start(const std::string& x) {
  return x == "TRIM_HORIZON" || x == "LATEST" || parse_time(x, wall_clock_ms())
           ? ""
           : "expected TRIM_HORIZON, LATEST, a time such as "
             "2027-01-05T14:03:00Z, or an age such as 2h";
}

/// The options that only a running trigger has.
void add_delivery_options(CLI::App& command, CLI::Option* post,
                          trigger_arguments& out) {
  auto add_text = [&](const char* name, std::string& value, const char* text,
                      const char* help) {
    return command.add_option(name, value, help)
      ->needs(post)
      ->option_text(text);
  };
  auto add_number = [&](const char* name, uint32_t& value,
                        std::pair<uint32_t, uint32_t> range, const char* help) {
    return command.add_option(name, value, help)
      ->needs(post)
      ->check(CLI::Range(range.first, range.second))
      ->option_text(std::to_string(range.first) + ".."
                    + std::to_string(range.second) + " (default "
                    + std::to_string(value) + ')');
  };
  add_text("--replaces", out.replaced_url, "URL",
           "The function has moved: continue the trigger that posted\n"
           "to this URL")
    ->check(check_function_url);
  add_text("--start", out.start, "POSITION",
           "Where a new trigger begins: TRIM_HORIZON (default), LATEST,\n"
           "an RFC 3339 time, or an age such as 2h")
    ->check(check_trigger_start);
  add_number("--batch-size", out.batch_size, {1, 1000},
             "Maximum number of records in a request");
  add_number("--concurrency", out.concurrency, {1, 64},
             "Maximum number of concurrent requests, each for another shard");
  add_number("--post-timeout-s", out.post_timeout_s, {1, 900},
             "A request that takes longer has failed");
  add_text("--post-ca", out.url_ca_file, "FILE",
           "CA of the function's certificate, instead of the system's");
  add_text("--headers-file", out.headers_file, "FILE",
           "HTTP headers for each request, one 'Name: value' per line");
  auto* file
    = add_text("--set-aside-file", out.set_aside_file, "FILE",
               "Append a record that keeps failing to this file, and go on.\n"
               "By default it is retried for ever");
  add_text("--set-aside-table", out.set_aside_table, "NAME",
           "Likewise in this table, which is created if it is missing")
    ->check(trigger_name_check(255))
    ->excludes(file);
  add_number("--attempts", out.attempts, {1, 10'000},
             "Set a record aside when it has failed this often on its own");
  add_number("--poll-ms", out.poll_ms, {10, 60'000},
             "Interval between the reads of an idle shard");
  add_number("--lease-s", out.lease_s, {2, 3600},
             "Another copy takes over after this long without a checkpoint");
}

void check_trigger(const CLI::App& command, const trigger_arguments& x) {
  if (x.url.empty() && !x.removes)
    throw CLI::RequiredError("--post or --remove");
  if (command.count("--attempts") > 0 && x.set_aside_file.empty()
      && x.set_aside_table.empty())
    throw CLI::RequiresError("--attempts",
                             "--set-aside-file or --set-aside-table");
  if (x.table == x.checkpoint_table || x.table == x.set_aside_table
      || x.checkpoint_table == x.set_aside_table)
    throw CLI::ValidationError(
      "TABLE, --checkpoint-table and --set-aside-table must differ");
}

} // namespace

void add_trigger(CLI::App& app, trigger_arguments& out) {
  auto& command = add_command(
    app, "trigger", "Post the changes of a DynamoDB table to a function's URL",
    trigger_footer);
  command.add_option("TABLE", out.table, "Name of a table that has a stream")
    ->required()
    ->check(trigger_name_check(255))
    ->option_text(" ");
  auto* post = command.add_option("--post", out.url, "URL of the function")
                 ->check(check_function_url)
                 ->option_text("URL");
  command
    .add_flag("--remove", out.removes,
              "Delete a stopped trigger's checkpoint, and end its alerts")
    ->excludes(post);
  command
    .add_option("--name", out.name,
                "Each function of a table needs its own; by default 'default'")
    ->check(trigger_name_check(64))
    ->option_text("NAME");
  command
    .add_option("--checkpoint-table", out.checkpoint_table,
                "Table for positions and leases, which is created if it is\n"
                "missing; by default covey-triggers")
    ->check(trigger_name_check(255))
    ->option_text("NAME");
  add_delivery_options(command, post, out);
  add_endpoint_options(command, "--endpoint-url",
                       "The dynamodb.port of one or more nodes (required)",
                       out.endpoint)
    ->required();
  command.callback([&command, &out] {
    check_trigger(command, out);
  });
}

} // namespace covey::client
