#include "covey/storage/runs/run_recovery.hpp"

#include "covey/storage/layout.hpp"
#include "covey/storage/runs/run_files.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/cursor.hpp"

#include <algorithm>
#include <set>

namespace covey::storage {

namespace {

class table_recovery {
public:
  table_recovery(wiredtiger_session& session, wiredtiger_connection& connection,
                 const wiredtiger_options& options, table_id table)
    : session_(session), connection_(connection), options_(options),
      table_(table) {}

  failure run(store_state state, recovered_table& out) {
    auto runs = std::make_shared<run_set>();
    out.view.active
      = std::make_shared<memtable>(memtable_limit_of(options_, table_));
    out.view.runs = runs;
    auto error = check("the list of files",
                       list_run_files(session_.handle(), table_, known_));
    if (error.empty())
      error = load_manifest(state, runs->manifest);
    if (error.empty())
      error = open_segments(*runs);
    if (error.empty())
      error = replay_logs(runs->manifest.first_log, out);
    if (!error.empty())
      return error;
    // Last, so that a damaged store keeps every file.
    return check("unused files", remove_unused_files(session_.handle(),
                                                     options_, table_, used_));
  }

private:
  failure check(const std::string& what, int code) const {
    if (code == 0)
      return {};
    return connection_.explain(
      "cannot recover " + what + " in " + options_.directory, code);
  }

  failure missing(const std::string& what) const {
    return {failure_kind::damage,
            what + " in " + options_.directory + " is missing"};
  }

  failure load_manifest(store_state state, core::runs::manifest& out) {
    auto row = manifest_key(table_);
    std::string_view bytes;
    auto found = session_.get(system_table, row, bytes);
    if (found == status::not_found)
      return create_manifest(state, out);
    if (found != status::ok)
      return unreadable_row(row);
    auto decoded = core::runs::decode_manifest(bytes);
    if (!decoded && core::runs::has_known_format(bytes))
      return {failure_kind::damage, "the manifest of " + describe_table(table_)
                                      + " in " + options_.directory
                                      + " is corrupt"};
    if (!decoded)
      return unknown_row(row);
    out = std::move(*decoded);
    return {};
  }

  failure create_manifest(store_state state, core::runs::manifest& out) {
    if (state == store_state::used)
      return missing("the manifest of " + describe_table(table_));
    // A crash may have left the log's file without metadata.
    auto log = log_uri(table_, out.first_log);
    int code = remove_unused_files(session_.handle(), options_, table_, known_);
    if (code == 0)
      code = create_log(connection_.files, session_.handle(), log);
    if (code != 0)
      return check(log, code);
    known_.insert(log);
    return save_manifest(session_, table_, out) == status::ok
             ? failure{}
             : unwritable_store();
  }

  failure open_segments(run_set& runs) {
    for (const auto& run : runs.manifest.runs)
      for (const auto& info : run.segments) {
        auto uri = segment_uri(table_, info.id);
        if (!info.is_unconverted() && known_.count(uri) == 0)
          return missing(uri);
        if (is_marked_damaged(options_, uri))
          runs.files[info.id] = segment::unreadable(table_, info);
        else if (int code = segment::open(session_.handle(), table_, info,
                                          runs.files[info.id]);
                 code != 0)
          return check(uri, code);
        used_.insert(uri);
      }
    return {};
  }

  failure replay_logs(uint64_t first, recovered_table& out) {
    auto& rows = *out.view.active;
    if (known_.count(log_uri(table_, first)) == 0)
      return missing(log_uri(table_, first));
    out.log = first;
    for (auto log = first; known_.count(log_uri(table_, log)) != 0; ++log) {
      auto before = rows.commits();
      if (int code = replay(log_uri(table_, log), rows); code != 0)
        return check(log_uri(table_, log), code);
      if (rows.commits() > before)
        out.log = log;
    }
    for (auto log = first; log <= out.log; ++log)
      used_.insert(log_uri(table_, log));
    return {};
  }

  int replay(const std::string& uri, memtable& rows) {
    wiredtiger_cursor cursor{session_.handle(), uri, "read_once=true"};
    while (cursor.next()) {
      auto batch = cursor.value();
      for (packed_row row; core::runs::take_row(batch, row);)
        rows.write(row);
      if (!batch.empty())
        return WT_TRY_SALVAGE;
      rows.commit();
    }
    return cursor.error();
  }

  wiredtiger_session& session_;
  wiredtiger_connection& connection_;
  const wiredtiger_options& options_;
  table_id table_;
  /// The URIs in WiredTiger's metadata, and those that the table needs.
  std::set<std::string> known_;
  std::set<std::string> used_;
};

} // namespace

failure recover_table(wiredtiger_session& session,
                      wiredtiger_connection& connection,
                      const wiredtiger_options& options, store_state state,
                      table_id table, recovered_table& out) {
  return table_recovery{session, connection, options, table}.run(state, out);
}

std::string manifest_key(table_id table) {
  return holds_records(table) ? manifest_row(table)
                              : "manifest/" + run_table_name(table);
}

uint64_t memtable_limit_of(const wiredtiger_options& options, table_id table) {
  if (holds_records(table) || options.memtable_kb != 0)
    return memtable_limit(options);
  // A little more than the memtables of the partition hosts, so that a
  // write-out becomes one run.
  return std::clamp<uint64_t>(options.cache_mb / 5, 3, 80) << 20;
}

std::string describe_table(table_id table) {
  return (holds_records(table) ? "shard " : "the linearizable table ")
         + run_table_name(table);
}

status save_manifest(session& to, table_id table,
                     const core::runs::manifest& manifest) {
  if (auto result = to.begin(); result != status::ok)
    return result;
  to.put(system_table, manifest_key(table), core::runs::encode(manifest));
  return to.commit();
}

} // namespace covey::storage
