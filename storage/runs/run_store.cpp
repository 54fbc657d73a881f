#include "covey/storage/runs/run_store.hpp"

#include "covey/storage/runs/row_session.hpp"
#include "covey/storage/runs/run_session.hpp"
#include "covey/storage/wiredtiger/config.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

/// Compaction takes about a quarter of the CPU time of the writes.
constexpr uint32_t workers_per_thread_pair = 4;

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
      }
  }

  uint64_t memtable_bytes = 0;
  uint64_t log_bytes = 0;
  uint64_t most_runs = 0;
  uint64_t segments = 0;
  uint64_t segment_bytes = 0;
  uint64_t filter_bytes = 0;
  uint64_t pending_tables = 0;
};

table_figures figures_of(const std::vector<const run_table*>& all) {
  table_figures result;
  for (const auto* table : all)
    result.add(*table->view());
  return result;
}

} // namespace

run_store::thread_pair::thread_pair(run_store& store)
  : flusher(store.context_, store.open_trees(), flush_thread.stopping()),
    merger(store.context_, store.open_trees(), merge_thread.stopping()) {}

run_store::run_store(const wiredtiger_options& options,
                     wiredtiger_connection& connection,
                     std::function<void()> sync)
  : context_{options, connection, std::move(sync)}, cares_(options.shards + 1) {
  do
    threads_.emplace_back(*this);
  while (threads_.size() < options.shards
         && threads_.size() * workers_per_thread_pair < options.workers);
  threads_.emplace_back(*this);
}

run_store::~run_store() {
  for (auto& x : threads_)
    x.merge_thread.stop();
  for (auto& x : threads_) {
    x.flush_thread.stop();
    x.merger.remove_retired_files();
    x.flusher.remove_retired_files();
  }
}

failure run_store::recover(store_state state) {
  auto shard_pairs = threads_.size() - 1;
  for (table_id id = 0; id < context_.options.shards; ++id) {
    auto error = add_table(state, id, threads_[id % shard_pairs],
                           tables_.emplace_back());
    if (!error.empty())
      return error;
    fetched_.emplace_back(context_.options.shards);
  }
  auto error
    = add_table(state, partition_rows_table, threads_.back(), rows_table_);
  if (error.empty())
    rows_.emplace(*rows_table_);
  return error;
}

failure run_store::add_table(store_state state, table_id id,
                             thread_pair& threads,
                             std::unique_ptr<run_table>& out) {
  recovered_table found;
  auto error = recover_table(*open_trees(), context_.connection,
                             context_.options, state, id, found);
  if (!error.empty())
    return error;
  if (const auto& files = found.view.runs->files;
      !files.empty() && files.rbegin()->first >= context_.next_segment)
    context_.next_segment = files.rbegin()->first + 1;
  found.view.runs->manifest.dropped.for_each([this](const dropped_range& x) {
    context_.next_segment = std::max<uint64_t>(context_.next_segment, x.mark);
  });
  out = std::make_unique<run_table>(id, std::move(found.view), found.log,
                                    memtable_limit_of(context_.options, id),
                                    [&threads] {
                                      threads.flush_thread.wake();
                                    });
  threads.tables.push_back(out.get());
  // Otherwise a writer would wait for a flush that never comes.
  if (!context_.options.compacts)
    out->set_flush_status(status::failed);
  return {};
}

void run_store::start_threads() {
  for (auto& threads : threads_) {
    threads.flush_thread.start("covey.flush", [this, &threads] {
      return flush_tables(threads);
    });
    threads.merge_thread.start("covey.merge", [this, &threads] {
      return merge_tables(threads);
    });
  }
}

std::vector<const run_table*> run_store::all_tables() const {
  std::vector<const run_table*> result;
  result.reserve(tables_.size() + 1);
  for (const auto& table : tables_)
    result.push_back(table.get());
  result.push_back(rows_table_.get());
  return result;
}

std::unique_ptr<wiredtiger_session> run_store::open_trees() {
  return std::make_unique<wiredtiger_session>(context_.connection);
}

std::unique_ptr<session> run_store::open_session() {
  return make_run_session(open_trees(), tables_, fetched_);
}

std::unique_ptr<session> run_store::open_partition_session() {
  return make_row_session(open_trees(), rows_.value(), &context_);
}

std::unique_lock<std::mutex> run_store::lock_if_full(std::mutex& mutex) const {
  return context_.connection.disk_full ? std::unique_lock{mutex}
                                       : std::unique_lock<std::mutex>{};
}

bool run_store::flush_tables(thread_pair& threads) {
  auto progressed = false;
  for (auto* table : threads.tables) {
    auto lock = lock_if_full(flush_mutex_);
    auto result = status::ok;
    if (table->view()->frozen)
      result = threads.flusher.flush(*table);
    else if (!table->has_next_log())
      result = threads.flusher.create_next_log(*table);
    else
      continue;
    table->set_flush_status(result);
    progressed = progressed || result == status::ok;
    threads.flusher.remove_retired_files();
  }
  threads.flusher.remove_retired_files();
  if (progressed)
    threads.merge_thread.wake();
  return progressed;
}

bool run_store::merge_tables(thread_pair& threads) {
  auto progressed = false;
  for (auto* table : threads.tables) {
    auto lock = lock_if_full(merge_mutex_);
    auto rewritten = rewrite_segment(threads.merger, *table);
    // A merge would take the space that the next rewrite needs.
    auto may_merge = !rewritten
                     || table->view()->runs->manifest.runs.size()
                          >= core::runs::slowdown_runs;
    progressed
      = (may_merge && merge_table(threads, *table)) || rewritten || progressed;
    threads.merger.remove_retired_files();
  }
  return progressed;
}

run_store::table_care& run_store::care_of(const run_table& table) {
  return cares_[std::min(table.id(), context_.options.shards)];
}

bool run_store::rewrite_segment(compactor& merger, run_table& table) {
  auto& watch = care_of(table).watch;
  auto now = table_watch::clock::now();
  auto plan = context_.connection.disk_full && watch.may_rewrite(now)
                ? merger.plan_rewrite(table, watch.rewrite_cursor)
                : std::nullopt;
  watch.rewrite_space = plan ? plan->rewrite_space() : 0;
  auto id = plan ? plan->id : table.view()->runs->find_repaired_segment();
  if (!id)
    id = table.view()->runs->find_dropped_segment();
  if (!id || !watch.may_rewrite(now))
    return false;
  if (merger.rewrite(table, *id) == status::ok)
    return true;
  watch.rewrite_failed(now, table_watch::clock::now());
  return false;
}

bool run_store::clean_table(thread_pair& threads, run_table& table,
                            const core::runs::table_condition& condition) {
  auto runs = table.view()->runs;
  if (condition.disk_full
      || condition.readable_runs < runs->manifest.runs.size())
    return false;
  auto id = care_of(table).cleaner.next_segment(
    threads.merger.session(), *runs, condition.garbage,
    threads.merge_thread.stopping());
  runs.reset();
  return id && threads.merger.rewrite(table, *id) == status::ok;
}

bool run_store::merge_table(thread_pair& threads, run_table& table) {
  auto& [watch, cleaner, erasure] = care_of(table);
  auto now = table_watch::clock::now();
  auto merges_all = erasure.advance(table);
  auto view = table.view();
  const auto& manifest = view->runs->manifest;
  auto condition = watch.observe(*view, now);
  condition.disk_full = context_.connection.disk_full;
  condition.merges_all = merges_all;
  cleaner.earn(now, table.flushed_bytes());
  if (watch.may_flush_early(now)
      && (core::runs::flush_frees_space(manifest, condition)
          || (!condition.disk_full && !view->frozen
              && cleaner.takes_flush(*view->active, condition))))
    table.request_freeze();
  auto plan = core::runs::plan_merge(manifest, condition);
  // The view would keep its memtables alive during the merge.
  view.reset();
  if (!plan)
    return clean_table(threads, table, condition);
  if (!watch.may_merge(now))
    return false;
  if (threads.merger.merge_step(table, *plan) != status::ok) {
    watch.merge_failed(now, table_watch::clock::now());
    return false;
  }
  erasure.note_merge(*plan);
  return true;
}

void run_store::request_erasure() {
  for (const auto* table : all_tables())
    care_of(*table).erasure.request();
  for (auto& x : threads_)
    x.merge_thread.wake();
}

bool run_store::is_erasing() const {
  for (const auto& care : cares_)
    if (care.erasure.is_running())
      return true;
  return std::any_of(threads_.begin(), threads_.end(), [](const auto& x) {
    return x.flusher.has_retired_files() || x.merger.has_retired_files();
  });
}

uint64_t run_store::disk_bytes() const {
  auto figures = figures_of(all_tables());
  return figures.segment_bytes + figures.log_bytes;
}

uint64_t run_store::working_space() const {
  uint64_t result = 0;
  auto tables = all_tables();
  for (const auto* table : tables)
    result += core::runs::merge_space(table->view()->runs->manifest,
                                      table->memtable_limit());
  return result + figures_of(tables).log_bytes;
}

uint64_t run_store::rewrite_space() const {
  uint64_t result = 0;
  for (const auto& care : cares_)
    result = std::max<uint64_t>(result, care.watch.rewrite_space);
  return result;
}

void run_store::add_statistics(statistics& out) const {
  auto figures = figures_of(all_tables());
  uint64_t garbage = 0;
  for (const auto& care : cares_)
    garbage += care.watch.garbage_bytes();
  out.insert(out.end(), {{"memtable_bytes", figures.memtable_bytes},
                         {"runs", figures.most_runs},
                         {"segments", figures.segments},
                         {"filter_bytes", figures.filter_bytes},
                         {"garbage_bytes", garbage},
                         {"pending_compactions", figures.pending_tables},
                         {"memtable_flushes", context_.flushes},
                         {"flushed_bytes", context_.flushed_bytes},
                         {"merges", context_.merges},
                         {"merged_bytes", context_.merged_bytes},
                         {"compaction_failures", context_.failures}});
}

} // namespace covey::storage
