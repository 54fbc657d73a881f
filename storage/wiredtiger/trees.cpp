#include "covey/storage/wiredtiger/trees.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

namespace covey::storage {

namespace {

/// A power cut can leave a new table without its column group, which creating
/// the table again does not add.
std::string column_group_uri(table_id table) {
  return "colgroup:" + table_name(table);
}

} // namespace

bool has_tree(WT_SESSION* session, table_id table) {
  std::string config;
  return read_metadata(session, column_group_uri(table), config) != WT_NOTFOUND;
}

int create_tree(WT_SESSION* session, const wiredtiger_options& options,
                table_id table) {
  auto create
    = [session, config = tree_config(options)](const std::string& uri) {
        return session->create(session, uri.c_str(), config.c_str());
      };
  int code = create(table_uri(table));
  return code != 0 || has_tree(session, table)
           ? code
           : create(column_group_uri(table));
}

failure open_system_table(wiredtiger_connection& connection,
                          const wiredtiger_options& options,
                          store_state state) {
  wiredtiger_session probe{connection};
  // A failure shows when the table is opened.
  if (state == store_state::created)
    create_tree(probe.handle(), options, system_table);
  failure error;
  int code = visit_metadata(
    probe.handle(), [&](const std::string& uri, std::string_view) {
      if (!error.empty() || uri.rfind(file_scheme, 0) != 0)
        return;
      auto path = options.directory + "/" + uri.substr(file_scheme.size());
      if (!file_exists(path))
        error = {failure_kind::damage, path + " is missing"};
    });
  if (code != 0)
    return connection.explain(
      "the list of files in " + options.directory + " cannot be read", code);
  if (!error.empty())
    return error;
  if (code = probe.open_table(system_table); code != 0)
    return connection.explain("table " + table_name(system_table) + " in "
                                + options.directory + " cannot be opened",
                              code);
  return {};
}

} // namespace covey::storage
