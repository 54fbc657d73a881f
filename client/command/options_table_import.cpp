// The options of the commands that use the DynamoDB API.

#include "covey/client/command/option_groups.hpp"
#include "covey/client/common/url.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>
#include <cstdlib>

namespace covey::client {

namespace {

/// Returns the URL in lower case, without a path.
std::string checked_url(const std::string& option, const std::string& given) {
  auto url = core::lower(given);
  if (!parse_http_url(url).value_or(http_url{}).is_origin)
    throw CLI::ValidationError(
      option, "expected a URL without a path, such as "
              "http://127.0.0.1:8000 for a node's dynamodb.port");
  if (url.back() == '/')
    url.pop_back();
  return url;
}

std::string credential_in(const char* variable) {
  const auto* value = std::getenv(variable);
  std::string result = value != nullptr ? value : "";
  if (std::any_of(result.begin(), result.end(), [](char c) {
        return c <= ' ' || c > '~';
      }))
    throw CLI::ValidationError(variable, "must be ASCII without spaces or a "
                                         "line ending");
  return result;
}

} // namespace

CLI::Option* add_endpoint_options(CLI::App& command, const std::string& name,
                                  const std::string& help,
                                  endpoint_options& out) {
  auto take_urls = [name, &out](const std::string& list) {
    std::string_view rest = list;
    do
      out.urls.push_back(
        checked_url(name, std::string{core::take_until(rest, ",")}));
    while (!rest.empty());
  };
  auto* url = command.add_option_function<std::string>(name, take_urls, help)
                ->option_text("URL[,URL...]");
  auto prefix = name == "--endpoint-url" ? "--" : name + '-';
  auto add = [&](const char* suffix, std::string& value, const char* text,
                 const char* about) {
    return command.add_option(prefix + suffix, value, about)
      ->needs(url)
      ->option_text(text);
  };
  add("region", out.region, "NAME",
      prefix == "--"
        ? "Region to sign requests for; by default that of the URL,\n"
          "AWS_REGION or the profile, or else us-east-1"
        : "Region to sign requests for; by default that of the URL,\n"
          "its profile, the other end or AWS_REGION, or else us-east-1");
  add("profile", out.profile, "NAME",
      "AWS profile that has the access key; by default the key\n"
      "is found as for backups");
  add("credentials-file", out.credentials_file, "FILE",
      "File that has the access key");
  add("streams-url", out.streams_url, "URL",
      "Endpoint of the Streams API, if it is neither this URL\n"
      "nor AWS's")
    ->transform([option = prefix + "streams-url"](const std::string& given) {
      return checked_url(option, given);
    });
  // A command with one endpoint has the global options for TLS.
  if (prefix == "--")
    return url;
  add("tls-ca", out.tls.ca_file, "FILE",
      "CA of this endpoint; by default --tls-ca (except for AWS),\n"
      "AWS_CA_BUNDLE or the system's");
  auto* certificate = add("tls-cert", out.tls.certificate, "FILE",
                          "Client certificate for this endpoint");
  add("tls-key", out.tls.key, "FILE", "Key of that certificate")
    ->needs(certificate);
  certificate->needs(prefix + "tls-key");
  return url;
}

void add_copy_table(CLI::App& app, table_copy_arguments& out) {
  auto& command = add_command(
    app, "copy-table",
    "Copy a DynamoDB table to another endpoint while it serves",
    R"(Creates the target table, copies the items, and applies later changes from the
source's stream. Either end can be AWS, covey or another server of the DynamoDB
API. The source is never changed. Repeat the command to resume it.
Exit codes: 0 success, 3 an endpoint is unavailable or the command was
interrupted, 5 the copy is refused or cannot be completed, 6 the tables differ.
Examples:
  covey copy-table Orders --from $AWS --to $COVEY --follow
  covey copy-table Orders --from $AWS --to $COVEY --verify   # while it follows
  covey copy-table Orders --from $AWS --to $COVEY --finish   # writers stopped
  covey copy-table Orders --from $COVEY --to $AWS --follow --changes-only)");
  command.add_option("TABLE", out.table, "Name of the source table")
    ->required()
    ->option_text(" ");
  command.add_option("--as", out.as, "Name of the target table, if it differs")
    ->option_text("NAME");
  auto* follow = command.add_flag(
    "--follow", out.follows,
    "After the copy, keep applying changes until --finish runs");
  command
    .add_flag("--finish", out.finishes,
              "Apply the last changes, then enable the target's TTL and\n"
              "stream. Stop the source's writers first. All items are\n"
              "compared, unless the source proves that no change is missing")
    ->excludes(follow);
  command.add_flag("--verify", out.verifies,
                   "Compare all items of the two tables");
  command
    .add_option(
      "--quiet-s", out.quiet_s,
      "--finish waits until the stream has had no write for this long")
    ->check(CLI::Range(1U, 3600U))
    ->option_text("1..3600 (default 5)");
  auto* changes = command.add_flag(
    "--changes-only", out.is_changes_only,
    "Copy no items: the target already has those from before\n"
    "the stream was enabled, or from before --since");
  command
    .add_option("--since", out.since,
                "First change to apply: an RFC 3339 time, or an age such as 2h")
    ->needs(changes)
    ->option_text("TIME");
  command
    .add_option("--export", out.export_path,
                "Read the items from this full export instead of a Scan")
    ->excludes(changes)
    ->option_text("DIR");
  command
    .add_option("--state", out.state_file,
                "File that records the progress; by default\n"
                "copy-TABLE-HASH.json in the current directory")
    ->option_text("FILE");
  command
    .add_option("--max-read-units", out.max_read_units,
                "Limit the source's read capacity units per second")
    ->check(CLI::Range(1U, 10'000'000U))
    ->option_text("N");
  command
    .add_option("--segments", out.segments, "Segments of the parallel Scan")
    ->check(CLI::Range(1U, 256U))
    ->option_text("1..256 (default 4)");
  command
    .add_option("--in-flight", out.in_flight,
                "Maximum number of concurrent writes")
    ->check(CLI::Range(1U, 10'000U))
    ->option_text("1..10000 (default 512)");
  add_endpoint_options(command, "--from", "Endpoint of the source (required)",
                       out.from)
    ->required();
  add_endpoint_options(command, "--to", "Endpoint of the target (required)",
                       out.to)
    ->required();
}

void add_table_export_options(CLI::App& command, table_export_arguments& out) {
  auto others = command.get_options([](CLI::Option* x) {
    return !x->check_lname("help");
  });
  auto* table
    = command
        .add_option("--table", out.table,
                    "Write this DynamoDB table to DIR, as AWS exports it")
        ->check([](const std::string& x) {
          return x.empty() ? "the name is empty" : "";
        })
        ->option_text("NAME");
  command.add_option("DIR", out.directory, "With --table: a new directory")
    ->needs(table)
    ->option_text(" ");
  auto* url = add_endpoint_options(command, "--endpoint-url",
                                   "Read the table by a Scan of this endpoint",
                                   out.endpoint)
                ->needs(table);
  command.remove_option(command.get_option("--streams-url"));
  command
    .add_option("--max-read-units", out.max_read_units,
                "Limit the Scan's read capacity units per second")
    ->needs(url)
    ->check(CLI::Range(1U, 10'000'000U))
    ->option_text("N");
  command
    .add_option("--segments", out.segments, "Segments of the parallel Scan")
    ->needs(url)
    ->check(CLI::Range(1U, 256U))
    ->option_text("1..256 (default 4)");
  add_backup_source(command, out.location, out.choice)->needs(table);
  // `excludes` would name --table in the help of every other option.
  command.callback([&out, others] {
    if (out.table.empty())
      return;
    for (const auto* x : others)
      if (x->count() > 0)
        throw CLI::ExcludesError("--table", x->get_name());
    if (out.directory.empty())
      throw CLI::RequiredError("DIR");
    if (out.endpoint.urls.empty() == out.location.directory.empty())
      throw CLI::ValidationError("--table",
                                 "needs either --endpoint-url or --backup");
  });
}

void add_table_options(CLI::App& command, import_arguments& out) {
  auto others = command.get_options([](CLI::Option* x) {
    return x->nonpositional() && !x->check_lname("in-flight")
           && !x->check_lname("help");
  });
  auto& given = out.table_import;
  auto* table = command
                  .add_option("--table", given.table,
                              "DynamoDB: import an export into this existing "
                              "table")
                  ->option_text("NAME");
  // `excludes` would name --table in the help of every other option.
  command.callback([table, others] {
    for (const auto* x : others)
      if (table->count() > 0 && x->count() > 0)
        throw CLI::ExcludesError("--table", x->get_name());
  });
  auto* url
    = command
        .add_option("--endpoint-url", given.url,
                    "DynamoDB: a node's dynamodb.port. Requests are signed "
                    "with\nAWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, if set")
        ->needs(table)
        ->option_text("URL");
  table->needs(url);
  command
    .add_option("MORE", given.more_paths,
                "DynamoDB: additional files or directories")
    ->needs(table)
    ->option_text("...");
}

void check_table_import(table_import_options& given,
                        const network::tls_files& tls) {
  if (given.table.empty() && given.url.empty())
    return;
  if (given.table.empty())
    throw CLI::ValidationError("--table", "must not be empty");
  given.url = checked_url("--endpoint-url", given.url);
  if (given.url.rfind("https:", 0) == 0 && tls.ca_file.empty())
    throw CLI::ValidationError("--endpoint-url", "https needs --tls-ca");
  given.key = {credential_in("AWS_ACCESS_KEY_ID"),
               credential_in("AWS_SECRET_ACCESS_KEY")};
  if (given.key.id.empty() != given.key.secret.empty())
    throw CLI::ValidationError("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY "
                               "must be set together");
}

} // namespace covey::client
