// Runs the erasures of a node, periodically and for `covey compact`
// (docs/internals/design/erasure.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/client.pb.h"
#include "covey/storage/erasure_control.hpp"

namespace covey {

/// Has the partition hosts prepare, and then the engine erase.
class erasure_driver {
public:
  /// `engine` outlives the driver. Null: only the hosts have work.
  explicit erasure_driver(storage::erasure_control* engine = nullptr)
    : engine_(engine) {}

  /// An erasure will begin after this call.
  void request() {
    wanted_ = begun_ + 1;
  }
  /// `now_ms` is monotonic.
  void tick(const node_context& node, uint64_t now_ms);
  wire::ErasureStatus status() const;

private:
  enum class phase : uint8_t { idle, preparing, erasing };

  void prepare(const node_context& node, uint64_t now_ms);
  void read_progress(const node_context& node);
  void erase_if_prepared(const node_context& node, uint64_t now_ms);

  storage::erasure_control* engine_;
  phase phase_ = phase::idle;
  uint64_t wanted_ = 0;
  uint64_t begun_ = 0;
  uint64_t ended_ = 0;
  uint64_t began_ms_ = 0;
  uint64_t next_check_ms_ = 0;
  bool is_incomplete_ = false;
  /// As of the last tick.
  storage::erasure_progress progress_;
};

} // namespace covey
