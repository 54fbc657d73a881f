#include "covey/client/dynamodb/copy_context.hpp"

#include "covey/core/base/sha256.hpp"

#include <cctype>

namespace covey::client {

namespace {

constexpr const char* copy_prefix = "covey: copy-table: ";

dynamodb_endpoint reporting_endpoint(endpoint_options given,
                                     const endpoint_options& other_end,
                                     const cluster_options& global,
                                     const import_report& report) {
  // Applications keep their region when they switch, and a table in covey may
  // exist only in the region that created it.
  if (own_region(given).empty())
    given.region = own_region(other_end);
  auto result = resolve_endpoint(given, global);
  // Many connections retry at once, and one line says it for all.
  auto next_s = std::make_shared<std::atomic<double>>(0);
  result.on_retries = [&report, next_s](const std::string& cause) {
    constexpr double interval_s = 10;
    auto due_s = next_s->load();
    if (report.seconds() >= due_s
        && next_s->compare_exchange_strong(due_s,
                                           report.seconds() + interval_s))
      report.say(copy_prefix + ("retrying " + cause));
  };
  return result;
}

/// Each direction and each pair of tables has a file of its own.
std::string default_state_file(const remote_table& source,
                               const remote_table& target) {
  constexpr size_t max_name_bytes = 100;
  constexpr size_t hash_digits = 8;
  auto name = source.name().substr(0, max_name_bytes);
  for (auto& c : name)
    if (std::isalnum(static_cast<unsigned char>(c)) == 0)
      c = '-';
  auto hash = core::sha256_hex(source.title() + '\n' + target.title());
  return "copy-" + name + '-' + hash.substr(0, hash_digits) + ".json";
}

} // namespace

copy_context::copy_context(const table_copy_arguments& given)
  : opts(given), source(reporting_endpoint(given.from, given.to, given, report),
                        given.table),
    target(reporting_endpoint(given.to, given.from, given, report),
           given.as.empty() ? given.table : given.as),
    file(given.state_file.empty() ? default_state_file(source, target)
                                  : given.state_file),
    source_reads(given.max_read_units) {}

void copy_context::say(const std::string& text) const {
  report.say(copy_prefix + text + '.');
}

void copy_context::show_progress(const std::function<std::string()>& text) {
  if (was_interrupted())
    throw tool_error{"interrupted"};
  if (report.progress.is_due())
    report.progress.show(text());
}

} // namespace covey::client
