#include "covey/storage/migration/old_layouts.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/trees.hpp"

#include <filesystem>
#include <unistd.h>

namespace covey::storage {

namespace {

// DO NOT CHANGE: docs/internals/format/keys.md.
constexpr store_format btree_format{"covey store 1", "btree"};
constexpr store_format lsm_format{"covey store 1", "lsm"};
/// The records are in sorted runs, and the partitions' rows in a B-tree.
constexpr store_format rows_tree_format{"covey store 2", "runs"};

failure old_layout_in(const std::string& directory) {
  return {failure_kind::old_layout,
          "the store in " + directory
            + " has the layout of an earlier release"};
}

std::string rows_tree_path(const std::string& directory) {
  return directory + "/" + table_name(partition_rows_table) + ".wt";
}

/// The tree has no row that is needed, so a failure only leaves it for the next
/// start.
void drop_rows_tree(WT_SESSION* session, const std::string& directory) {
  auto path = rows_tree_path(directory);
  if (!file_exists(path))
    return;
  // A crash may have left the file without its table, or without any metadata.
  auto table = table_uri(partition_rows_table);
  auto file = "file:" + table_name(partition_rows_table) + ".wt";
  if (session->drop(session, table.c_str(), "force") == 0
      && session->drop(session, file.c_str(), "force") == 0)
    ::unlink(path.c_str());
}

/// For a store of `rows_tree_format`.
failure replace_empty_rows_tree(wiredtiger_connection& connection,
                                wiredtiger_session& trees,
                                const wiredtiger_options& options,
                                bool has_manifest) {
  if (has_tree(trees.handle(), partition_rows_table)) {
    wiredtiger_cursor rows{trees.handle(), table_uri(partition_rows_table)};
    auto has_rows = rows.next();
    if (rows.error() != 0)
      return connection.explain(
        "cannot read " + rows_tree_path(options.directory), rows.error());
    if (has_rows && has_manifest)
      return {failure_kind::damage,
              "the rows of linearizable keyspaces in " + options.directory
                + " are in sorted runs, but LAYOUT does not say so"};
    if (has_rows)
      return old_layout_in(options.directory);
  }
  recovered_table table;
  auto error = recover_table(trees, connection, options, store_state::created,
                             partition_rows_table, table);
  if (!error.empty())
    return error;
  // A store whose LAYOUT promises a manifest is damaged without one.
  connection.flush_log(trees.handle(), true);
  return write_layout(options, current_format);
}

} // namespace

store_format stored_format(const std::string& directory) {
  failure ignored;
  auto text = read_file(directory + "/" + layout_file, ignored).value_or("");
  auto title = text.substr(0, text.find('\n'));
  if (title == btree_format.title)
    return text.find(lsm_format.table_type) != std::string::npos ? lsm_format
                                                                 : btree_format;
  return title == rows_tree_format.title ? rows_tree_format : current_format;
}

bool may_need_rewrite(const std::string& directory) {
  return !reject_old_tables(directory).empty()
         || (stored_format(directory).title == rows_tree_format.title
             && file_exists(rows_tree_path(directory)));
}

failure reject_old_tables(const std::string& directory) {
  auto is_old = stored_format(directory).title == btree_format.title;
  failure ignored;
  for (const auto& file : store_files(directory, ignored))
    is_old = is_old || file.filename().string().rfind("data.", 0) == 0;
  return is_old ? old_layout_in(directory) : failure{};
}

failure adopt_current_format(wiredtiger_connection& connection,
                             const wiredtiger_options& options) {
  wiredtiger_session trees{connection};
  // An LSM tree that was never written has no file.
  for (table_id shard = 0; shard < options.shards; ++shard)
    if (has_tree(trees.handle(), shard))
      return old_layout_in(options.directory);
  auto key = manifest_key(partition_rows_table);
  std::string_view bytes;
  auto found = trees.get(system_table, key, bytes);
  if (found != status::ok && found != status::not_found)
    return unreadable_row(key);
  auto has_manifest = found == status::ok;
  auto manifest
    = has_manifest ? core::runs::decode_manifest(bytes) : std::nullopt;
  if (manifest && manifest->is_converting())
    return old_layout_in(options.directory);
  if (stored_format(options.directory).title == rows_tree_format.title) {
    auto error
      = replace_empty_rows_tree(connection, trees, options, has_manifest);
    if (!error.empty())
      return error;
  } else if (!manifest) {
    // The recovery of the runs creates the manifest, or reports the damage.
    return {};
  }
  drop_rows_tree(trees.handle(), options.directory);
  return {};
}

} // namespace covey::storage
