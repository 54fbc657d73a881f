#include "covey/storage/runs/dead_rows.hpp"

#include "covey/core/base/hash.hpp"

#include <map>
#include <string>
#include <utility>

namespace covey::storage {

namespace {

/// Bounds the reads of one measurement.
constexpr size_t max_measured_segments = 32;

bool is_replaced_row(WT_SESSION* session, const table_view& view, size_t run,
                     std::string_view key) {
  if (view.find_in_memory(key, view.active->commits()))
    return true;
  const auto& set = *view.runs;
  auto hash = core::hash64(key);
  std::string value;
  for (size_t newer = 0; newer < run; ++newer) {
    auto found = presence::absent;
    const auto* info = set.candidate(set.manifest.runs[newer], key, hash);
    if (info != nullptr
        && set.files.at(info->id)->get(session, key, found, value) == 0
        && found != presence::absent)
      return true;
  }
  return false;
}

} // namespace

newer_keys::newer_keys(WT_SESSION* session,
                       std::shared_ptr<const table_view> view, size_t runs,
                       std::string_view from)
  : view_(std::move(view)), rows_(session, from, {}) {
  if (view_->active)
    rows_.add(*view_->active);
  if (view_->frozen)
    rows_.add(*view_->frozen);
  for (size_t i = 0; i < runs; ++i)
    rows_.add(*view_->runs, view_->runs->manifest.runs[i]);
  has_row_ = rows_.next(row_);
}

bool newer_keys::contains(std::string_view key) {
  while (has_row_ && row_.key < key)
    has_row_ = rows_.next(row_);
  return has_row_ && row_.key == key;
}

bool older_keys::may_contain(std::string_view key) {
  const auto& runs = set_->manifest.runs;
  auto hash = core::hash64(key);
  for (auto i = first_run_; i < runs.size(); ++i) {
    const auto* info = set_->candidate(runs[i], key, hash);
    if (info == nullptr)
      continue;
    const auto& file = *set_->files.at(info->id);
    auto found = presence::absent;
    if (session_ == nullptr || file.is_damaged()
        || file.get(session_, key, found, value_) != 0
        || found != presence::absent)
      return true;
  }
  return false;
}

std::vector<core::runs::segment_garbage>
measure_garbage(WT_SESSION* session, const table_view& view, uint64_t& cursor) {
  const auto& runs = view.runs->manifest.runs;
  // Subtraction wraps, so the order continues with the lowest id.
  std::map<uint64_t, std::pair<size_t, const core::runs::segment_info*>> order;
  for (size_t run = 0; run < runs.size(); ++run)
    for (const auto& info : runs[run].segments)
      order[info.id - cursor - 1] = {run, &info};
  std::vector<core::runs::segment_garbage> result;
  for (const auto& entry : order) {
    auto [run, info] = entry.second;
    cursor = info->id;
    const auto& summary = view.runs->files.at(info->id)->summary();
    if (!summary || summary->samples().empty())
      continue;
    uint64_t dead = 0;
    for (const auto& key : summary->samples())
      if (key >= runs[run].from
          && (view.runs->manifest.hiding(*info, key) != nullptr
              || is_replaced_row(session, view, run, key)))
        ++dead;
    result.push_back(
      {info->id, info->bytes,
       (info->bytes - info->marker_bytes) * dead / summary->samples().size()});
    if (result.size() == max_measured_segments)
      break;
  }
  return result;
}

} // namespace covey::storage
