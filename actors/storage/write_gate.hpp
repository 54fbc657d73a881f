// Rejection of writes when the disk is full, slow or failing.

#pragma once

#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"
#include "covey/core/leaderless/disk_reserve.hpp"

#include <cstdint>
#include <vector>

namespace covey {

/// Decides which writes of a batch may run, publishes whether the disk is full,
/// and logs each change of condition once.
class write_gate {
public:
  static constexpr uint64_t ticks_per_disk_check = 16;

  write_gate(const shard_context& context, record_store& records);

  /// Checks the free space periodically.
  void tick();
  bool disk_is_full() const {
    return disk_full_;
  }

  /// Removes the writes that must not run from `batch`, and adds their errors
  /// to `ready`. A full disk accepts what core::fits_full_disk allows.
  void admit(std::vector<located_op>& batch, uint64_t unflushed_bytes,
             answer_groups& ready);
  /// Adds an error to `ready` for each write of a batch that was not stored.
  [[gnu::cold]] void reject(const std::vector<located_op>& batch,
                            storage::status reason, answer_groups& ready);
  /// Reports a successful batch, so that the next failure is logged again.
  void succeeded();

private:
  void set_full(bool full);
  /// Reads the stored record if the result depends on it.
  core::space_use space_use_of(const located_op& at);
  /// Logs the first of a series of rejections.
  void log_rejection(storage::status reason);

  const shard_context& context_;
  record_store& records_;
  bool disk_full_;
  storage::status logged_ = storage::status::ok;
  uint64_t ticks_ = 0;
};

} // namespace covey
