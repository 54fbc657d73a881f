// The options of covey export --table.

#include "covey/client/command/option_groups.hpp"

namespace covey::client {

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

} // namespace covey::client
