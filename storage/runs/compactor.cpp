#include "covey/storage/runs/compactor.hpp"

#include "covey/storage/file_system.hpp"
#include "covey/storage/runs/merged_rows.hpp"
#include "covey/storage/runs/run_recovery.hpp"
#include "covey/storage/runs/segment_writer.hpp"

#include <algorithm>
#include <cerrno>

namespace covey::storage {

namespace {

/// Flushes may use the reserve of the disk down to a sixth, and merges down to
/// a quarter, so that a full disk can still take deletions and flush them. A
/// rewrite returns more than it takes, and leaves only what a start needs.
constexpr uint64_t rewrite_reserve_divisor = 8;
constexpr uint64_t flush_reserve_divisor = 6;
constexpr uint64_t merge_reserve_divisor = 4;
constexpr uint64_t smallest_segment = 64 << 10;
/// A step that finds mostly garbage ends after reading this many segments'
/// worth, so that space comes back while a long merge runs.
constexpr uint64_t input_per_output = 8;

} // namespace

status drop_from_runs(compaction_context& context, session& trees,
                      run_table& table, std::string_view from,
                      std::string_view to) {
  std::lock_guard<std::mutex> lock{context.manifest_mutex};
  auto next = std::make_shared<run_set>(*table.view()->runs);
  next->manifest.dropped.add(
    {std::string{from}, std::string{to}, context.next_segment});
  core::runs::forget_needless_drops(next->manifest);
  if (auto saved = save_manifest(trees, table.id(), next->manifest);
      saved != status::ok)
    return saved;
  context.sync();
  table.publish(std::move(next), false);
  return status::ok;
}

compactor::compactor(compaction_context& context,
                     std::unique_ptr<wiredtiger_session> session,
                     const std::atomic<bool>& stopping)
  : context_(context), session_(std::move(session)), stopping_(stopping),
    retired_(context.options) {
  session_->disable_cursor_cache();
}

status compactor::create_next_log(run_table& table) {
  auto uri = log_uri(table.id(), table.active_log() + 1);
  int code = create_log(context_.connection.files, session_->handle(), uri);
  if (code == 0)
    table.next_log_created();
  return report(code);
}

status compactor::flush(run_table& table) {
  auto frozen = table.view()->frozen;
  // No other memtable can be frozen before this one is flushed.
  auto next_log = table.active_log();
  if (usable_bytes(flush_reserve_divisor)
      < frozen->written_bytes() - frozen->replaced_bytes())
    return report(ENOSPC);
  merged_rows rows{session_->handle(), {}, {}};
  rows.add(*frozen);
  segment_job job{context_.next_segment++, {table.view()->runs, 0}};
  auto result
    = produce(table, rows, job, [&job, next_log](core::runs::manifest& x) {
        x.first_log = next_log;
        if (job.output)
          x.runs.emplace(x.runs.begin())->segments.push_back(*job.output);
      });
  if (result == status::ok) {
    ++context_.flushes;
    context_.flushed_bytes += job.output ? job.output->file_bytes : 0;
  }
  return result;
}

status compactor::merge_step(run_table& table,
                             const core::runs::merge_plan& plan) {
  uint64_t output = 0;
  auto view = begin_job(table, output);
  auto runs = view->runs;
  auto usable = usable_bytes(merge_reserve_divisor) / 2;
  segment_job job{output, {runs, runs->manifest.runs.size() - plan.older}};
  // A merge that has next to nothing left to write ends, and frees its inputs.
  job.is_indivisible = usable < smallest_segment;
  if (job.is_indivisible) {
    usable = smallest_segment;
    if (usable_bytes(rewrite_reserve_divisor) / 2 < usable)
      return report(ENOSPC);
  }
  job.byte_limit = std::min(
    usable, core::runs::segment_limit(runs->manifest, table.memtable_limit()));
  merged_rows rows{session_->handle(), {}, {}};
  auto first = plan.first_input(runs->manifest);
  for (auto i = first; i < first + plan.inputs; ++i)
    rows.add(*runs, runs->manifest.runs[i]);
  // A full disk has no room for rows that were deleted since the merge began.
  std::optional<newer_keys> replaced;
  if (context_.connection.disk_full)
    job.replaced = &replaced.emplace(session_->handle(), view, first,
                                     runs->manifest.runs[first].from);
  // The view would keep its memtables alive during the merge.
  view.reset();
  auto result
    = produce(table, rows, job, [&job, &plan](core::runs::manifest& x) {
        core::runs::advance_merge(x, plan, job.output, job.next_key);
      });
  if (result == status::ok) {
    context_.merges += job.next_key ? 0 : 1;
    context_.merged_bytes += job.output ? job.output->file_bytes : 0;
  }
  return result;
}

std::optional<core::runs::segment_garbage>
compactor::plan_rewrite(const run_table& table, uint64_t& cursor) {
  return core::runs::plan_rewrite(
    measure_garbage(session_->handle(), *table.view(), cursor),
    usable_bytes(rewrite_reserve_divisor));
}

status compactor::rewrite(run_table& table, uint64_t id) {
  uint64_t output = 0;
  auto view = begin_job(table, output);
  // A crash can lose the unlogged rows of a memtable, so only a full disk lets
  // them replace anything.
  if (!context_.connection.disk_full)
    view = std::make_shared<table_view>(table_view{{}, {}, view->runs});
  auto [run, index] = core::runs::find_segment(view->runs->manifest, id);
  const auto& input = view->runs->manifest.runs[run];
  const auto& old = input.segments[index];
  merged_rows rows{session_->handle(), old.first_key, old.last_key + '\0'};
  rows.add(*view->runs, input);
  newer_keys replaced{session_->handle(), view, run, old.first_key};
  segment_job job{output, {view->runs, run + 1, session_->handle()}};
  job.byte_limit = usable_bytes(rewrite_reserve_divisor);
  job.is_indivisible = true;
  job.replaced = &replaced;
  auto result = produce(table, rows, job, [&job, id](core::runs::manifest& x) {
    core::runs::replace_segment(x, id, job.output);
  });
  if (result == status::ok && job.output)
    context_.merged_bytes += job.output->file_bytes;
  return result;
}

void compactor::remove_retired_files() {
  if (!retired_.empty())
    retired_.remove_unread(session_->handle());
}

std::shared_ptr<const table_view> compactor::begin_job(const run_table& table,
                                                       uint64_t& id) {
  std::lock_guard<std::mutex> lock{context_.manifest_mutex};
  id = context_.next_segment++;
  return table.view();
}

status compactor::produce(run_table& table, merged_rows& rows, segment_job& job,
                          const manifest_change& change) {
  int code = write_segment(table.id(), rows, job);
  if (code == 0)
    code = install(table, job, change);
  if (code != 0)
    retired_.add(segment_uri(table.id(), job.id));
  return report(code);
}

int compactor::write_segment(table_id table, merged_rows& rows,
                             segment_job& job) {
  segment_writer writer{context_.connection.files, session_->handle(),
                        context_.options, table, job.id};
  bool first = true;
  for (packed_row row; rows.next(row); first = false) {
    if (stopping_.load(std::memory_order_relaxed))
      return ECANCELED;
    auto progress
      = std::max(writer.bytes(), rows.bytes_read() / input_per_output);
    if (job.is_indivisible && writer.bytes() > job.byte_limit)
      return ENOSPC;
    if (!job.is_indivisible && !first && progress >= job.byte_limit) {
      job.next_key = row.key;
      break;
    }
    // `install` syncs the log, and with it the newer rows in the memtables.
    if ((row.deleted && !job.older.may_contain(row.key))
        || (job.replaced != nullptr && job.replaced->contains(row.key)))
      continue;
    if (int code = writer.add(row); code != 0)
      return code;
  }
  return rows.error() != 0 ? rows.error() : writer.finish(job.output);
}

int compactor::install(run_table& table, const segment_job& job,
                       const manifest_change& change) {
  auto next = std::make_shared<run_set>();
  if (job.output) {
    auto& file = next->files[job.output->id];
    if (int code
        = segment::open(session_->handle(), table.id(), *job.output, file);
        code != 0)
      return code;
    if (file->is_damaged())
      return EIO;
  }
  std::lock_guard<std::mutex> lock{context_.manifest_mutex};
  auto old = table.view()->runs;
  next->manifest = old->manifest;
  change(next->manifest);
  core::runs::forget_needless_drops(next->manifest);
  core::runs::check_change(old->manifest, next->manifest);
  if (auto saved = save_manifest(*session_, table.id(), next->manifest);
      saved != status::ok)
    return saved == status::disk_full ? ENOSPC : EIO;
  // The replaced files may be removed only once no recovery can need them.
  context_.sync();
  for (const auto& run : next->manifest.runs)
    for (const auto& info : run.segments)
      if (auto kept = old->files.find(info.id); kept != old->files.end())
        next->files.insert(*kept);
  for (const auto& [id, file] : old->files)
    if (next->files.count(id) == 0)
      retired_.add(file->uri(), file);
  auto first_log = next->manifest.first_log;
  for (auto log = old->manifest.first_log; log < first_log; ++log)
    retired_.add(log_uri(table.id(), log));
  table.publish(std::move(next), first_log > old->manifest.first_log);
  return 0;
}

uint64_t compactor::usable_bytes(uint64_t reserve_divisor) const {
  auto reserve = (context_.options.min_free_mb << 20) / reserve_divisor;
  auto free = free_bytes(context_.options.directory).value_or(UINT64_MAX);
  return free - std::min(free, reserve);
}

status compactor::report(int code) {
  // Damage has its own reports, and the next plan avoids it.
  auto failed
    = code != 0 && code != ECANCELED && !is_damage(status_of_read(code));
  auto no_space = code == ENOSPC || code == EDQUOT;
  if (failed && !failing_)
    context_.connection.log(
      "compaction in " + context_.options.directory + " is paused ("
        + wiredtiger_strerror(code) + ") and will be retried: "
        + (no_space ? "free some disk space" : "check the disk"),
      true);
  failing_ = failed;
  context_.failures += failed ? 1 : 0;
  if (code == 0)
    return status::ok;
  return no_space ? status::disk_full : status::failed;
}

} // namespace covey::storage
