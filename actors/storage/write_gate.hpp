// Rejection of writes when the disk is full, slow or failing.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <cstdint>
#include <vector>

namespace covey {

/// Decides which writes of a batch may run, publishes whether the disk is full,
/// and logs each change of condition once.
class write_gate {
public:
  static constexpr uint64_t ticks_per_disk_check = 16;

  explicit write_gate(const shard_context& context);

  /// Checks the free space periodically.
  void tick();
  bool disk_is_full() const {
    return disk_full_;
  }

  /// Removes the writes that must not run from `batch`, and adds their errors
  /// to `ready`. A nearly full disk still accepts deletes.
  void admit(std::vector<shard_request>& batch, uint64_t unflushed_bytes,
             answer_groups& ready);
  /// Adds an error to `ready` for each write of a batch that was not stored.
  void reject(const std::vector<shard_request>& batch, storage::status reason,
              answer_groups& ready);
  /// Reports a successful batch, so that the next failure is logged again.
  void succeeded();

private:
  const shard_context& context_;
  bool disk_full_;
  storage::status logged_ = storage::status::ok;
  uint64_t ticks_ = 0;
};

} // namespace covey
