#include "covey/storage/runs/run_loader.hpp"

#include "covey/core/runs/compaction_policy.hpp"
#include "covey/storage/runs/run_files.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/trees.hpp"

#include <utility>

namespace covey::storage {

std::unique_ptr<run_loader>
run_loader::create(const wiredtiger_options& options, failure& error) {
  if (!prepare_store(options, current_format, error))
    return nullptr;
  auto connection = wiredtiger_connection::open(options, error);
  if (!connection)
    return nullptr;
  error = open_system_table(*connection, options, store_state::created);
  if (error.empty())
    error = connection->start_checkpoints();
  if (!error.empty()) {
    // Closing it might hang, and its threads still run: leave it in memory.
    if (connection->panicked())
      static_cast<void>(connection.release());
    return nullptr;
  }
  connection->start_serving();
  return std::unique_ptr<run_loader>{
    new run_loader(options, std::move(connection))};
}

run_loader::run_loader(wiredtiger_options options,
                       std::unique_ptr<wiredtiger_connection> connection)
  : options_(std::move(options)), connection_(std::move(connection)),
    session_(*connection_) {}

failure run_loader::add_partition_log() {
  return explain(create_tree(session_.handle(), options_, partition_log_table));
}

std::unique_ptr<session> run_loader::open_trees() {
  return std::make_unique<wiredtiger_session>(*connection_);
}

failure run_loader::add(table_id table, std::string_view key,
                        std::string_view value) {
  if (!segment_) {
    segment_.emplace(connection_->files, session_.handle(), options_, table,
                     next_segment_++);
    segment_limit_
      = core::runs::segment_limit(manifest_, memtable_limit(options_));
  }
  int code = segment_->add({key, value, false});
  if (code == 0 && segment_->bytes() >= segment_limit_)
    code = finish_segment();
  return explain(code);
}

failure run_loader::finish(table_id table) {
  int code = segment_ ? finish_segment() : 0;
  if (code == 0)
    code = create_log(connection_->files, session_.handle(),
                      log_uri(table, manifest_.first_log));
  if (code != 0)
    return explain(code);
  if (save_manifest(session_, table, std::exchange(manifest_, {}))
      != status::ok)
    return unwritable_store();
  return {};
}

failure run_loader::sync() {
  auto* handle = session_.handle();
  return explain(handle->checkpoint(handle, nullptr));
}

int run_loader::finish_segment() {
  std::optional<core::runs::segment_info> info;
  int code = segment_->finish(info);
  segment_.reset();
  if (info) {
    manifest_.runs.resize(1);
    manifest_.runs.front().segments.push_back(std::move(*info));
  }
  return code;
}

failure run_loader::explain(int code) const {
  if (code == 0)
    return {};
  return connection_->explain(
    "cannot write sorted runs in " + options_.directory, code);
}

} // namespace covey::storage
