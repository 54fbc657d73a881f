#include "covey/storage/migration/store_reader.hpp"

#include "covey/storage/migration/old_layouts.hpp"
#include "covey/storage/runs/row_session.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/runs/run_session.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/trees.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

/// An LSM tree does not open with much less.
constexpr uint64_t min_reader_cache_mb = 64;

/// Presents every table as sorted runs. A B-tree or an LSM tree is the oldest
/// run of its table, as it was during the conversions of earlier releases.
class store_reader final : public engine {
public:
  store_reader(wiredtiger_options options,
               std::unique_ptr<wiredtiger_connection> connection)
    : options_(std::move(options)), connection_(std::move(connection)),
      trees_(*connection_) {}

  /// Must be called first.
  failure start(store_state state) {
    auto error = open_system_table(*connection_, options_, state);
    if (error.empty() && options_.verify)
      error = options_.verify(*this);
    for (table_id id = 0; id < options_.shards && error.empty(); ++id) {
      error = open_table(state, id, tables_.emplace_back());
      fetched_.emplace_back(options_.shards);
    }
    if (error.empty())
      error = open_table(state, partition_rows_table, rows_table_);
    if (error.empty()) {
      rows_.emplace(*rows_table_);
      connection_->start_serving();
    }
    return error;
  }

  std::unique_ptr<session> open_session() override {
    return make_run_session(open_trees(), tables_, fetched_);
  }

  std::unique_ptr<session> open_partition_session() override {
    return make_row_session(open_trees(), rows_.value(), nullptr);
  }

  bool flush() override {
    sync();
    return true;
  }

  void sync() override {
    connection_->flush_log(trees_.handle(), true);
  }

  status add_partition_tables() override {
    return connection_->translate(
      create_tree(trees_.handle(), options_, partition_log_table));
  }

  uint32_t shards() const override {
    return options_.shards;
  }

  bool disk_is_full() override {
    return connection_->disk_full;
  }

  void checkpoint() override {
    // WiredTiger logs an error.
    auto* handle = trees_.handle();
    handle->checkpoint(handle, nullptr);
  }

  statistics read_statistics() override {
    return {};
  }

private:
  std::unique_ptr<wiredtiger_session> open_trees() {
    return std::make_unique<wiredtiger_session>(*connection_);
  }

  failure open_table(store_state state, table_id id,
                     std::unique_ptr<run_table>& out) {
    recovered_table found;
    auto error = has_runs(state, id) ? recover_table(
                   trees_, *connection_, options_, store_state::used, id, found)
                                     : view_old_table(id, found.view);
    if (error.empty())
      out = std::make_unique<run_table>(id, std::move(found.view), found.log,
                                        memtable_limit_of(options_, id), [] {});
    return error;
  }

  /// Whether the table has a manifest, or is damaged without one.
  bool has_runs(store_state state, table_id id) {
    std::string_view manifest;
    if (trees_.get(system_table, manifest_key(id), manifest)
        != status::not_found)
      return true;
    if (state == store_state::created)
      return false;
    return holds_records(id)
             ? !has_tree(trees_.handle(), id)
             : stored_format(options_.directory).title == current_format.title;
  }

  /// The view is empty if the table was never created.
  failure view_old_table(table_id id, table_view& out) {
    auto runs = std::make_shared<run_set>();
    out.active = std::make_shared<memtable>(memtable_limit_of(options_, id));
    out.runs = runs;
    if (!has_tree(trees_.handle(), id))
      return {};
    auto& info = runs->manifest.runs.emplace_back().segments.emplace_back();
    int code = segment::open(trees_.handle(), id, info, runs->files[info.id]);
    if (code == 0)
      return {};
    return connection_->explain("table " + table_name(id) + " in "
                                  + options_.directory + " cannot be opened",
                                code);
  }

  wiredtiger_options options_;
  std::unique_ptr<wiredtiger_connection> connection_;
  wiredtiger_session trees_;
  /// By shard.
  std::vector<std::unique_ptr<run_table>> tables_;
  std::deque<fetched_rows> fetched_;
  std::unique_ptr<run_table> rows_table_;
  std::optional<shared_rows> rows_;
};

} // namespace

std::unique_ptr<engine> open_store_reader(const wiredtiger_options& options,
                                          failure& error) {
  auto adjusted = options;
  adjusted.cache_mb = std::max(options.cache_mb, min_reader_cache_mb);
  error = {};
  auto state = prepare_store(adjusted, stored_format(options.directory), error);
  if (!state)
    return nullptr;
  auto connection = wiredtiger_connection::open(adjusted, error);
  if (!connection)
    return nullptr;
  const auto& events = *connection;
  auto result = std::make_unique<store_reader>(adjusted, std::move(connection));
  error = result->start(*state);
  if (error.empty())
    return result;
  // Closing it might hang, and its threads still run: leave it in memory.
  if (events.panicked())
    static_cast<void>(result.release());
  return nullptr;
}

} // namespace covey::storage
