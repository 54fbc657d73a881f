// The options of an import from DynamoDB.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>
#include <cstdlib>

namespace covey::client {

namespace {

void parse_endpoint(table_import_options& out) {
  auto url = core::lower(out.url);
  out.uses_tls = url.rfind("https://", 0) == 0;
  auto has_scheme = out.uses_tls || url.rfind("http://", 0) == 0;
  auto host = has_scheme ? url.substr(url.find('/') + 2) : "";
  if (!host.empty() && host.back() == '/')
    host.pop_back();
  if (!host.empty() && (host.back() == ']' || host.find(':') == host.npos))
    host += out.uses_tls ? ":443" : ":80";
  auto address = parse_node_address(host);
  if (!address || host.find_first_of("/?@\r\n") != host.npos)
    throw CLI::ValidationError("--endpoint-url",
                               "expected the URL of a node's dynamodb.port, "
                               "such as http://127.0.0.1:8000");
  out.address = std::move(*address);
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
  parse_endpoint(given);
  if (given.uses_tls && tls.ca_file.empty())
    throw CLI::ValidationError("--endpoint-url", "https needs --tls-ca");
  given.key = {credential_in("AWS_ACCESS_KEY_ID"),
               credential_in("AWS_SECRET_ACCESS_KEY")};
  if (given.key.id.empty() != given.key.secret.empty())
    throw CLI::ValidationError("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY "
                               "must be set together");
}

} // namespace covey::client
