// The state of the procedure calls that one worker of a port has in flight.

#pragma once

#include "covey/actors/ports/call_pipeline.hpp"

#include <string>
#include <vector>

namespace covey {

/// A continuation holds only the ticket of a slot, so it needs no allocation.
/// The memory of a slot is reused by the next call of any connection.
struct call_slots {
  /// A call that has become a plain read or write.
  struct plain_call {
    reply_to done;
    /// Of a write.
    core::reply on_success;
    // Of a read: `reader` computes the reply from the value.
    const core::procedure* reader = nullptr;
    core::argument_list arguments;
    bool takes_value = false;
  };

  /// Keeps the memory of a small call that has ended, for the port's parser.
  void recycle_arguments(core::argument_list& call) {
    constexpr size_t max_lists = 1024;
    constexpr size_t max_arguments = 8;
    constexpr size_t max_argument_bytes = 256;
    if (call.empty() || call.capacity() > max_arguments
        || spare_arguments.size() >= max_lists)
      return;
    for (auto& x : call)
      if (x.capacity() > max_argument_bytes)
        std::string{}.swap(x);
    spare_arguments.push_back(std::move(call));
  }

  std::vector<core::argument_list> spare_arguments;
  request_table<plain_call> plain_calls;
  request_table<call_pipeline::lane> lanes;
  /// For encoding a request.
  std::string buffer;
};

} // namespace covey
