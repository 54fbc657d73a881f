#include "covey/storage/runs/run_store.hpp"

#include "covey/core/base/check.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/runs/run_session.hpp"
#include "covey/storage/wiredtiger_config.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

/// The figures of one or more tables.
struct table_figures {
  void add(const table_view& view) {
    for (const auto* rows : {&std::as_const(*view.active), view.frozen.get()})
      if (rows != nullptr) {
        memtable_bytes += rows->bytes();
        log_bytes += rows->written_bytes();
      }
    const auto& manifest = view.runs->manifest;
    most_runs = std::max<uint64_t>(most_runs, manifest.runs.size());
    pending_tables
      += view.frozen || core::runs::plan_merge(manifest, {}) ? 1 : 0;
    for (const auto& run : manifest.runs)
      for (const auto& info : run.segments) {
        const auto& summary = view.runs->files.at(info.id)->summary();
        ++segments;
        segment_bytes += info.file_bytes;
        filter_bytes += summary ? summary->filter_bytes() : 0;
        unconverted_tables += info.is_unconverted() ? 1 : 0;
      }
  }

  uint64_t memtable_bytes = 0;
  uint64_t log_bytes = 0;
  uint64_t most_runs = 0;
  uint64_t segments = 0;
  uint64_t segment_bytes = 0;
  uint64_t filter_bytes = 0;
  uint64_t unconverted_tables = 0;
  uint64_t pending_tables = 0;
};

table_figures figures_of(const std::vector<std::unique_ptr<run_table>>& all) {
  table_figures result;
  for (const auto& table : all)
    result.add(*table->view());
  return result;
}

std::string conversion_progress(const run_table& table) {
  auto runs = table.view()->runs;
  auto shard = "shard " + std::to_string(table.id());
  if (!runs->manifest.is_converting())
    return shard + " is converted to sorted runs";
  const auto& all = runs->manifest.runs;
  return "converting " + shard + " to sorted runs: "
         + std::to_string(all.back().bytes() >> 20) + " MB of about "
         + std::to_string(all[all.size() - 2].bytes() >> 20) + " MB written";
}

} // namespace

run_store::run_store(const wiredtiger_options& options,
                     wiredtiger_connection& connection,
                     std::function<void()> sync)
  : context_{options, connection, std::move(sync)}, watches_(options.shards),
    flusher_(context_, open_trees(), flush_thread_.stopping()),
    merger_(context_, open_trees(), merge_thread_.stopping()) {}

run_store::~run_store() {
  merge_thread_.stop();
  flush_thread_.stop();
  merger_.remove_retired_files();
  flusher_.remove_retired_files();
}

failure run_store::recover(store_state state) {
  auto session = open_trees();
  for (table_id id = 0; id < context_.options.shards; ++id) {
    recovered_table found;
    auto error = recover_table(*session, context_.connection, context_.options,
                               state, id, found);
    if (!error.empty())
      return error;
    if (const auto& files = found.view.runs->files; !files.empty())
      context_.next_segment
        = std::max(context_.next_segment.load(), files.rbegin()->first + 1);
    tables_.push_back(
      std::make_unique<run_table>(id, std::move(found.view), found.log,
                                  memtable_limit(context_.options), [this] {
                                    flush_thread_.wake();
                                  }));
    fetched_.emplace_back(context_.options.shards);
    // Otherwise a writer would wait for a flush that never comes.
    if (!context_.options.compacts)
      tables_.back()->set_flush_status(status::failed);
  }
  return {};
}

void run_store::start_threads() {
  flush_thread_.start("covey.flush", [this] {
    return flush_tables();
  });
  merge_thread_.start("covey.merge", [this] {
    return merge_tables();
  });
}

std::unique_ptr<wiredtiger_session> run_store::open_trees() {
  auto* handle = context_.connection.open_session();
  COVEY_CHECK(handle != nullptr);
  return std::make_unique<wiredtiger_session>(context_.connection, handle,
                                              context_.options.shards);
}

std::unique_ptr<session> run_store::open_session() {
  return make_run_session(open_trees(), tables_, fetched_);
}

bool run_store::flush_tables() {
  auto progressed = false;
  for (auto& table : tables_) {
    auto result = status::ok;
    if (table->view()->frozen)
      result = flusher_.flush(*table);
    else if (!table->has_next_log())
      result = flusher_.create_next_log(*table);
    else
      continue;
    table->set_flush_status(result);
    progressed = progressed || result == status::ok;
    flusher_.remove_retired_files();
  }
  flusher_.remove_retired_files();
  if (progressed)
    merge_thread_.wake();
  return progressed;
}

bool run_store::merge_tables() {
  auto progressed = false;
  for (auto& table : tables_) {
    auto& watch = watches_[table->id()];
    auto rewritten = rewrite_segment(*table, watch);
    // A merge would take the space that the next rewrite needs.
    auto may_merge = !rewritten
                     || table->view()->runs->manifest.runs.size()
                          >= core::runs::slowdown_runs;
    progressed
      = (may_merge && merge_table(*table, watch)) || rewritten || progressed;
    merger_.remove_retired_files();
  }
  return progressed;
}

bool run_store::rewrite_segment(run_table& table, table_watch& watch) {
  auto now = table_watch::clock::now();
  auto plan = context_.connection.disk_full && watch.may_rewrite(now)
                ? merger_.plan_rewrite(table, watch.rewrite_cursor)
                : std::nullopt;
  watch.rewrite_space = plan ? plan->rewrite_space() : 0;
  if (!plan)
    return false;
  if (merger_.rewrite(table, plan->id) == status::ok)
    return true;
  watch.rewrite_failed(now, table_watch::clock::now());
  return false;
}

bool run_store::merge_table(run_table& table, table_watch& watch) {
  auto now = table_watch::clock::now();
  auto view = table.view();
  const auto& manifest = view->runs->manifest;
  auto condition = watch.observe(*view, now);
  condition.disk_full = context_.connection.disk_full;
  if (watch.may_flush_early(now)
      && core::runs::flush_frees_space(manifest, condition))
    table.request_freeze();
  auto plan = core::runs::plan_merge(manifest, condition);
  auto was_converting = manifest.is_converting();
  // The view would keep its memtables alive during the merge.
  view.reset();
  if (!plan || !watch.may_merge(now))
    return false;
  if (merger_.merge_step(table, *plan) != status::ok) {
    watch.merge_failed(now, table_watch::clock::now());
    return false;
  }
  if (was_converting && plan->drops_markers())
    context_.connection.log(conversion_progress(table), false);
  return true;
}

uint64_t run_store::disk_bytes() const {
  auto figures = figures_of(tables_);
  return figures.segment_bytes + figures.log_bytes;
}

uint64_t run_store::working_space() const {
  uint64_t result = 0;
  for (const auto& table : tables_)
    result += core::runs::merge_space(table->view()->runs->manifest,
                                      table->memtable_limit());
  return result + figures_of(tables_).log_bytes;
}

uint64_t run_store::rewrite_space() const {
  uint64_t result = 0;
  for (const auto& watch : watches_)
    result = std::max<uint64_t>(result, watch.rewrite_space);
  return result;
}

void run_store::add_statistics(statistics& out) const {
  auto figures = figures_of(tables_);
  uint64_t garbage = 0;
  for (const auto& watch : watches_)
    garbage += watch.garbage_bytes();
  out.insert(out.end(), {{"memtable_bytes", figures.memtable_bytes},
                         {"runs", figures.most_runs},
                         {"segments", figures.segments},
                         {"filter_bytes", figures.filter_bytes},
                         {"garbage_bytes", garbage},
                         {"unconverted_shards", figures.unconverted_tables},
                         {"pending_compactions", figures.pending_tables},
                         {"memtable_flushes", context_.flushes},
                         {"flushed_bytes", context_.flushed_bytes},
                         {"merges", context_.merges},
                         {"merged_bytes", context_.merged_bytes},
                         {"compaction_failures", context_.failures}});
}

} // namespace covey::storage
