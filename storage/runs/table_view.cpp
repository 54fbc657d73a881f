#include "covey/storage/runs/table_view.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

/// Bounds the time of an estimate in a table of many segments.
constexpr size_t segments_fully_sampled = 32;

bool is_in_newer_run(const run_set& set, size_t run, std::string_view key) {
  auto hash = core::hash64(key);
  for (size_t newer = 0; newer < run; ++newer)
    if (set.candidate(set.manifest.runs[newer], key, hash) != nullptr)
      return true;
  return false;
}

} // namespace

const core::runs::segment_info*
run_set::candidate(const core::runs::run_info& run, std::string_view key,
                   uint64_t key_hash) const {
  auto index = run.seek(key);
  if (index == run.segments.size() || key < run.from)
    return nullptr;
  const auto& info = run.segments[index];
  return key >= info.first_key && files.at(info.id)->may_contain(key_hash)
             && manifest.hiding(info, key) == nullptr
           ? &info
           : nullptr;
}

std::vector<damaged_range> run_set::unrepaired_damage() const {
  std::vector<damaged_range> result;
  for (const auto& run : manifest.runs)
    for (const auto& info : run.segments)
      for (auto& range : files.at(info.id)->damage().unrepaired(run.from))
        result.push_back(std::move(range));
  std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
    return x.from < y.from;
  });
  return result;
}

void run_set::mark_damage(const damaged_range& x) const {
  for (const auto& [id, file] : files)
    file->damage().mark(x);
}

size_t run_set::readable_runs() const {
  for (size_t i = 0; i < manifest.runs.size(); ++i)
    for (const auto& info : manifest.runs[i].segments)
      if (!files.at(info.id)
             ->damage()
             .unrepaired(manifest.runs[i].from)
             .empty())
        return i;
  return manifest.runs.size();
}

std::optional<uint64_t> run_set::find_repaired_segment() const {
  for (const auto& run : manifest.runs)
    for (const auto& info : run.segments)
      if (const auto& file = *files.at(info.id);
          file.is_damaged() && file.damage().unrepaired(run.from).empty())
        return info.id;
  return std::nullopt;
}

std::optional<uint64_t> run_set::find_dropped_segment() const {
  for (const auto& run : manifest.runs)
    for (const auto& info : run.segments) {
      const auto* first = manifest.next_hiding(info, info.first_key);
      if (first == nullptr)
        continue;
      if (first->from <= info.first_key && info.last_key < first->to)
        return info.id;
      const auto& file = *files.at(info.id);
      if (file.is_damaged() || !file.summary())
        continue;
      const auto& keys = file.summary()->samples();
      size_t hidden = 0;
      for (const auto& key : keys)
        hidden += manifest.hiding(info, key) != nullptr ? 1 : 0;
      if (2 * hidden > keys.size())
        return info.id;
    }
  return std::nullopt;
}

std::optional<packed_row> table_view::find_in_memory(std::string_view key,
                                                     uint64_t snapshot) const {
  auto row = active->find(key, snapshot);
  return row || !frozen ? row : frozen->find(key, memtable::uncommitted);
}

bool table_view::may_contain(std::string_view key) const {
  auto hash = core::hash64(key);
  const auto& all = runs->manifest.runs;
  return find_in_memory(key, memtable::uncommitted)
         || std::any_of(all.begin(), all.end(), [&](const auto& run) {
              return runs->candidate(run, key, hash) != nullptr;
            });
}

core::runs::garbage_estimate table_view::estimate_garbage() const {
  core::runs::garbage_estimate result;
  result.after_flush = active->replaced_bytes();
  auto stride = runs->files.size() / segments_fully_sampled + 1;
  for (size_t run = 0; run < runs->manifest.runs.size(); ++run)
    for (const auto& info : runs->manifest.runs[run].segments) {
      result.in_runs += info.marker_bytes;
      const auto& summary = runs->files.at(info.id)->summary();
      if (!summary || summary->samples().empty())
        continue;
      const auto& keys = summary->samples();
      auto tested = (keys.size() + stride - 1) / stride;
      auto weight = (info.bytes - info.marker_bytes) / tested;
      for (size_t i = 0; i < keys.size(); i += stride)
        if (runs->manifest.hiding(info, keys[i]) != nullptr
            || is_in_newer_run(*runs, run, keys[i]))
          result.in_runs += weight;
        else if (active->find(keys[i], active->commits()))
          result.after_flush += weight;
    }
  return result;
}

} // namespace covey::storage
