#include "covey/storage/runs/marker_cleaner.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/storage/runs/merged_rows.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace covey::storage {

namespace {

class marker_surveyor {
public:
  marker_surveyor(WT_SESSION* session, const run_set& set, size_t run,
                  const core::runs::segment_info& source)
    : session_(session), set_(set), run_(run), source_(source) {}

  core::runs::marker_survey survey(const std::atomic<bool>& stopping) {
    core::runs::marker_survey result;
    result.source = {source_.id, source_.bytes, source_.marker_bytes};
    merged_rows rows{session_, source_.first_key, source_.last_key + '\0'};
    rows.add(set_, set_.manifest.runs[run_]);
    for (packed_row row; !stopping && rows.next(row);)
      if (row.deleted && !count_hidden_rows(row.key))
        ++result.needless_markers;
    // The oldest first, so that the markers of the others can go too.
    for (auto i = older_.rbegin(); i != older_.rend(); ++i)
      result.older.push_back(i->second);
    return result;
  }

private:
  /// Returns whether there are any.
  bool count_hidden_rows(std::string_view key) {
    const auto& runs = set_.manifest.runs;
    auto hash = core::hash64(key);
    auto hides_row = false;
    for (auto i = run_ + 1; i < runs.size(); ++i) {
      const auto* info = set_.candidate(runs[i], key, hash);
      if (info == nullptr)
        continue;
      auto known = older_.find({i, info->id});
      // A filter's false positive must not cause a rewrite.
      if (known == older_.end() && !has_row(*info, key))
        continue;
      auto& hidden = older_[{i, info->id}];
      if (hidden.markers++ == 0)
        hidden.segment = {info->id, info->bytes, estimate_dead_bytes(*info)};
      hides_row = true;
    }
    return hides_row;
  }

  bool has_row(const core::runs::segment_info& info, std::string_view key) {
    auto found = presence::absent;
    return set_.files.at(info.id)->get(session_, key, found, value_) != 0
           || found != presence::absent;
  }

  uint64_t estimate_dead_bytes(const core::runs::segment_info& info) const {
    const auto& summary = set_.files.at(info.id)->summary();
    if (!summary || summary->samples().empty())
      return 0;
    uint64_t dead = 0;
    for (const auto& key : summary->samples())
      if (set_.candidate(set_.manifest.runs[run_], key, core::hash64(key))
          == &source_)
        ++dead;
    return (info.bytes - info.marker_bytes) * dead / summary->samples().size();
  }

  WT_SESSION* session_;
  const run_set& set_;
  size_t run_;
  const core::runs::segment_info& source_;
  /// By the index of the run and the ID of the segment.
  std::map<std::pair<size_t, uint64_t>, core::runs::hidden_rows> older_;
  std::string value_;
};

} // namespace

void marker_cleaner::earn(clock::time_point now, uint64_t flushed_bytes) {
  auto since = earned_until_.value_or(now);
  auto elapsed
    = std::chrono::duration_cast<std::chrono::milliseconds>(now - since);
  earned_until_ = since + elapsed;
  budget_.earn(static_cast<uint64_t>(elapsed.count()),
               flushed_bytes - std::exchange(flushed_bytes_, flushed_bytes));
}

bool marker_cleaner::takes_flush(const memtable& rows,
                                 const core::runs::table_condition& condition) {
  if (!budget_.is_available()
      || !core::runs::is_dense_with_markers(rows.written_markers(), condition))
    return false;
  budget_.spend(core::runs::cleaning_budget::flush_bytes);
  return true;
}

std::optional<uint64_t>
marker_cleaner::next_segment(WT_SESSION* session, const run_set& set,
                             const core::runs::garbage_estimate& garbage,
                             const std::atomic<bool>& stopping) {
  for (auto i = surveyed_.begin(); i != surveyed_.end();)
    i = set.files.count(*i) != 0 ? std::next(i) : surveyed_.erase(i);
  // A merge may have replaced a planned segment.
  while (!planned_.empty() && set.files.count(planned_.front()) == 0)
    planned_.pop_front();
  const auto& runs = set.manifest.runs;
  for (size_t run = 0; run < runs.size(); ++run)
    for (const auto& info : runs[run].segments) {
      if (!planned_.empty() || !budget_.is_available()
          || !core::runs::needs_survey(info, garbage)
          || !surveyed_.insert(info.id).second)
        continue;
      auto plan = core::runs::plan_cleaning(
        marker_surveyor{session, set, run, info}.survey(stopping));
      budget_.spend(plan.cost_bytes);
      planned_.assign(plan.segments.begin(), plan.segments.end());
    }
  if (planned_.empty())
    return std::nullopt;
  auto result = planned_.front();
  planned_.pop_front();
  return result;
}

} // namespace covey::storage
