// Executed requests that no longer fit into their records.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/leaderless/records/forgotten_requests.hpp"

namespace covey {

/// Stores core::forgotten_requests with the shard's transactions, so that a
/// retry is still recognized after a restart.
class request_history final : public transaction_participant {
public:
  explicit request_history(const shard_context& context)
    : context_(context), requests_(context.node->wall_us()) {}

  /// False if the store cannot be read.
  bool load(storage::session& session);

  core::forgotten_requests& requests() {
    return requests_;
  }

  storage::status before_commit(storage::session& session) override;
  void committed() override;
  void rolled_back() override;

private:
  const shard_context& context_;
  core::forgotten_requests requests_;
};

} // namespace covey
