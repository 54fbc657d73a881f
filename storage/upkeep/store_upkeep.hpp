// The thread that scrubs and erases a store.

#pragma once

#include "covey/storage/background_worker.hpp"
#include "covey/storage/upkeep/eraser.hpp"
#include "covey/storage/upkeep/loss_review.hpp"
#include "covey/storage/upkeep/scrubber.hpp"

#include <mutex>
#include <optional>

namespace covey::storage {

class store_upkeep final : public erasure_control {
public:
  /// Starts the thread.
  explicit store_upkeep(upkeep_context context);

  void begin(bool is_prepared, uint64_t preparation_s) override;
  erasure_progress progress() const override;
  /// Thread-safe.
  void add_statistics(statistics& out) const;

private:
  bool step();
  void continue_erasure(uint64_t now_s);
  void look_for_set_aside(uint64_t now_s);
  void publish_record();

  upkeep_context context_;
  /// Spreads the erasures of different nodes.
  uint64_t salt_;

  // Only for the thread.
  wiredtiger_session session_;
  upkeep_record record_;
  std::optional<upkeep_record> saved_;
  scrubber scrubber_{context_, record_};
  loss_review losses_{context_};
  std::optional<eraser> eraser_;
  uint64_t looked_s_ = 0;

  mutable std::mutex mutex_;
  upkeep_record published_;
  erasure_progress progress_;
  std::vector<std::string> set_aside_;
  /// The next value of `upkeep_record::erased_s`, if the erasure is prepared.
  std::optional<uint64_t> erasing_s_;

  /// Last, so that it stops first.
  background_worker thread_;
};

} // namespace covey::storage
