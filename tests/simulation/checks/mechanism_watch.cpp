#include "covey/tests/simulation/checks/mechanism_watch.hpp"

#include "covey/core/linearizable/batch.hpp"
#include "covey/tests/simulation/checks/frames.hpp"

#include <utility>

namespace covey::simulation {

mechanism_watch::mechanism_watch(sim_net& net, sim_cluster& cluster)
  : net_(net), cluster_(cluster) {
  net.observe([this](host, host, const caf::message& content) {
    visit_frames(content, [this](frame_kind kind, std::string_view bytes) {
      if (kind == frame_kind::partitions)
        inspect_frame(bytes);
    });
  });
}

mechanism_watch::~mechanism_watch() {
  net_.observe({});
}

void mechanism_watch::inspect_frame(std::string_view bytes) {
  auto frame = core::decode_host_frame(std::string{bytes});
  if (!frame)
    return;
  // A batch without items only looks for a relay.
  for (const auto& x : frame->batches)
    if (x.relay && !x.items.empty())
      seen_.insert(feature::relay);
  for (const auto& x : frame->messages)
    if (const auto* append
        = std::get_if<core::raft::append_request>(&x.body.body))
      for (const auto& entry : append->entries)
        if (entry.is_piece)
          seen_.insert(feature::pieces);
}

void mechanism_watch::note_counter(feature x, host n, uint64_t value) {
  if (std::exchange(counters_[{x, n}], value) < value)
    seen_.insert(x);
}

feature_set mechanism_watch::take() {
  for (host n = 0; n < cluster_.size(); ++n) {
    if (!cluster_.is_up(n))
      continue;
    const auto& worker = cluster_.context(n).worker;
    note_counter(feature::repair, n,
                 worker.total(&node_counters::damage_fetched_bytes));
    note_counter(feature::eviction, n,
                 worker.total(&node_counters::raft_evictions));
  }
  auto view = cluster_.newest_ever();
  for (const auto& ks : view->keyspaces()) {
    if (ks.layout.pending)
      seen_.insert(feature::partition_split);
    if (ks.layout.merge && !ks.layout.merge->retired)
      seen_.insert(feature::partition_merge);
  }
  return std::exchange(seen_, {});
}

} // namespace covey::simulation
