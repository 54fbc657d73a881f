#include "covey/tests/simulation/checks/duplicates.hpp"

#include "covey/core/linearizable/batch.hpp"
#include "covey/tests/simulation/checks/frames.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

/// A router counts the copies of a write batch and their refusals, to know
/// whether the batch can still be executed.
bool has_counted_batch(std::string_view bytes) {
  auto frame = core::decode_host_frame(std::string{bytes}).value();
  return std::any_of(frame.batches.begin(), frame.batches.end(),
                     std::mem_fn(&core::batch::writes))
         || std::any_of(frame.responses.begin(), frame.responses.end(),
                        [](const core::batch_response& x) {
                          return x.what == core::batch_response::kind::refused;
                        });
}

} // namespace

bool may_come_twice(const caf::message& content) {
  auto hands_over = false;
  visit_frames(content, [&](frame_kind kind, std::string_view bytes) {
    hands_over
      = hands_over || kind == frame_kind::forward
        || (kind == frame_kind::partitions && has_counted_batch(bytes));
  });
  return !hands_over;
}

} // namespace covey::simulation
