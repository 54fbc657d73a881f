#include "covey/client/migration/libraries.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/function_catalog.hpp"

namespace covey::client {

namespace {

/// Changes nothing if the node does not tell, or has no Redis port.
void ask_for_redis_port(import_arguments& opts, client& kv) {
  wire::StatusRequest request;
  request.set_settings(true);
  auto status = kv.status(opts.request, request);
  int64_t port = 0;
  for (const auto& x : status.settings())
    if (x.name() == "redis.port")
      port = core::to_integer(x.value()).value_or(0);
  for (const auto& member : status.members())
    if (auto address = parse_node_address(member.address());
        address && member.name() == status.node() && port != 0) {
      // The members' own address may be unreachable from here.
      if (opts.nodes.size() != 1 || status.members_size() != 1)
        opts.nodes = {*address};
      opts.migration.redis_ports = {static_cast<uint16_t>(port)};
    }
}

} // namespace

redis_command list_libraries_command() {
  return {"FUNCTION", "LIST", "WITHCODE"};
}

void add_library(library_sources& all, std::string source) {
  core::function_library x{{}, std::move(source)};
  // covey explains what is wrong with the header when it refuses the library.
  if (read_library_header(x).is_error())
    x.name = "(invalid)";
  all[x.name] = std::move(x.source);
}

std::optional<library_sources> libraries_in(const core::reply& list) {
  if (list.is_error())
    return std::nullopt;
  library_sources result;
  for (const auto& library : list.items)
    for (size_t i = 0; i + 1 < library.items.size(); i += 2)
      if (const auto& label = library.items[i].text; label == "library_code")
        add_library(result, library.items[i + 1].text);
  return result;
}

library_sources target_libraries::list() {
  auto found = port_.run(database_, {list_libraries_command()});
  return found.empty()
           ? library_sources{}
           : libraries_in(found.front()).value_or(library_sources{});
}

void target_libraries::load(const library_sources& wanted,
                            bool removes_others) {
  if (wanted.empty() && !removes_others)
    return;
  auto present = list();
  // A function may have moved from one library to another.
  for (const auto& [name, source] : present) {
    auto next = wanted.find(name);
    if (next == wanted.end() ? !removes_others : next->second == source)
      continue;
    port_.run(database_, {{"FUNCTION", "DELETE", name}});
    if (next == wanted.end())
      report_.say("covey: import: deleted the function library '" + name
                  + "', which the source does not have.");
  }
  for (const auto& [name, source] : wanted) {
    if (auto i = present.find(name); i != present.end() && i->second == source)
      continue;
    for (const auto& x :
         port_.run(database_, {{"FUNCTION", "LOAD", "REPLACE", source}}))
      if (x.is_error())
        report_.lose("covey: the function library '" + name
                     + "' was not stored: " + x.text + '.');
  }
}

void load_libraries_of_file(const library_sources& wanted,
                            const std::set<std::string>& keyspaces,
                            import_arguments opts, client& kv,
                            import_report& report) {
  if (opts.migration.redis_ports.empty())
    ask_for_redis_port(opts, kv);
  for (const auto& keyspace : keyspaces) {
    // The keys are imported even if the port cannot be used.
    import_report own;
    target_port port{opts, kv, own};
    if (opts.migration.redis_ports.empty())
      own.stop("give the node's redis.port with --redis-port");
    else if (auto database = port.find_database(keyspace))
      target_libraries{port, *database, own}.load(wanted, false);
    report.losses += own.losses;
    if (own.ok())
      continue;
    auto cause
      = "' was not stored in keyspace " + keyspace + ": " + own.error() + '.';
    for (const auto& [name, source] : wanted)
      report.lose(("covey: the function library '" + name).append(cause));
  }
}

} // namespace covey::client
