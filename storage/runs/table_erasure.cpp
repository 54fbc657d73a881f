#include "covey/storage/runs/table_erasure.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

bool may_have_garbage(const core::runs::manifest& x) {
  auto has_markers = [](const core::runs::segment_info& info) {
    return info.marker_bytes != 0;
  };
  return x.runs.size() > 1 || !x.dropped.empty()
         || (x.runs.size() == 1
             && std::any_of(x.runs[0].segments.begin(),
                            x.runs[0].segments.end(), has_markers));
}

} // namespace

bool table_erasure::advance(run_table& table) {
  if (phase_ == phase::requested) {
    end_log_ = table.request_flush();
    phase_ = phase::flushing;
  }
  auto runs = table.view()->runs;
  const auto& manifest = runs->manifest;
  if (phase_ == phase::flushing && manifest.first_log >= end_log_)
    phase_ = phase::awaiting_merge;
  if ((phase_ == phase::awaiting_merge && !may_have_garbage(manifest))
      || (phase_ == phase::merging
          && (manifest.runs.empty() || manifest.runs.back().merge_inputs == 0)))
    phase_ = phase::idle;
  return phase_ == phase::awaiting_merge;
}

void table_erasure::note_merge(const core::runs::merge_plan& plan) {
  // In this phase, every new merge of the oldest run includes all others.
  if (phase_ == phase::awaiting_merge && plan.drops_markers() && !plan.started)
    phase_ = phase::merging;
}

} // namespace covey::storage
