// Supplies the rows that a peer's replica needs for a repair.

#pragma once

#include "covey/actors/linearizable/replica_set.hpp"
#include "covey/core/linearizable/repair/rows_exchange.hpp"

#include <variant>

namespace covey {

/// Any replica with a copy can serve, as far as it can read its own rows.
class range_server {
public:
  using sender = std::function<void(core::member_index, core::repair_message)>;

  /// The references outlive the server, and `jobs` must forget its jobs when
  /// the server is destroyed.
  range_server(storage::engine& engine, replica_set& replicas, job_queue& jobs,
               sender send)
    : engine_(engine), replicas_(replicas), jobs_(jobs),
      send_(std::move(send)) {}

  using request = std::variant<core::rows_request, core::overlap_request>;

  void receive(core::member_index from, const core::partition_id& partition,
               request x, uint64_t now_ms);
  /// Starts the reads whose replicas have applied enough.
  void advance(uint64_t now_ms);

private:
  /// A peer has at most one request per partition.
  using asker = std::pair<core::member_index, core::partition_id>;

  struct waiting_request {
    request body;
    uint64_t deadline_ms = 0;
  };

  void read(const asker& who, uint32_t space, request x);
  void reply(const asker& who, core::rows_reply x);

  storage::engine& engine_;
  replica_set& replicas_;
  job_queue& jobs_;
  sender send_;
  std::map<asker, waiting_request> waiting_;
  std::set<asker> reading_;
};

} // namespace covey
