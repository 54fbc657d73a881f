// Carries the chunks of a split or merge from its source to its target.

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/linearizable/splits/copy_space.hpp"

namespace covey::core {

/// It has one request in flight. The partitions keep all progress, so a new
/// driver continues where another has stopped, and two do no harm.
class split_driver {
public:
  struct request {
    uint32_t partition = 0;
    bool writes = false;
    /// Encoded.
    std::string operation;
  };

  /// `ks` has a pending split or merge.
  explicit split_driver(const keyspace& ks);

  /// Nothing while a request is in flight or the copy pauses, and at the end.
  std::optional<request> next_request(uint64_t now_ms);
  /// `bytes_per_s` limits the scan of the source's rows; 0: no limit.
  void on_result(std::string_view bytes, uint64_t now_ms, uint64_t bytes_per_s);
  void on_failure(bool disk_is_full, uint64_t now_ms);
  /// Moves the target to other members if they have room, or else cancels.
  void on_shortage(space_shortage x);

  /// Includes the chunk that the next request would import.
  uint64_t copied_bytes() const {
    return copied_bytes_;
  }

  /// Once it is set, it must be proposed until an epoch has ended the split.
  const std::optional<end_split>& decision() const {
    return decision_;
  }
  /// Why the split is not published.
  const std::string& reason() const {
    return reason_;
  }

private:
  enum class step : uint8_t { import_chunk, export_chunk, check_source };

  void take_chunk(split_chunk x, uint64_t now_ms, uint64_t bytes_per_s);
  void decide(end_split::outcome what, std::string reason);
  /// Asks the target where to continue, after a pause.
  void start_over(uint64_t now_ms);

  std::string keyspace_;
  uint64_t split_ = 0;
  uint32_t source_ = 0;
  uint32_t target_ = 0;
  bool is_merge_ = false;
  step step_ = step::import_chunk;
  bool is_in_flight_ = false;
  split_chunk chunk_;
  copy_position next_;
  uint64_t copied_bytes_ = 0;
  uint64_t not_before_ms_ = 0;
  /// Set while the imports fail.
  std::optional<uint64_t> failing_since_ms_;
  /// When the rate limit has allowed all that was scanned.
  uint64_t paid_us_ = 0;
  std::optional<end_split> decision_;
  std::string reason_;
};

} // namespace covey::core
