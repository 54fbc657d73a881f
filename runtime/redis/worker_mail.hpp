// Carries tasks between the brokers of a Redis port.

#pragma once

#include "covey/actors/redis/base/port_workers.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/messages/handles.hpp"

#include <caf/allowed_unsafe_message_type.hpp>

#include <vector>

namespace covey::runtime {

struct worker_tasks {
  std::vector<redis::worker_task> tasks;
};

class worker_mail {
public:
  worker_mail(redis::port_workers& workers, core::time_slicer& slicer)
    : workers_(workers), slicer_(slicer) {}

  /// Tasks wait until the brokers are known.
  void connect(worker_actors brokers);
  /// Sends one message to each broker that has tasks.
  void flush();
  /// Runs the tasks in time slices.
  void receive(worker_tasks x);

private:
  redis::port_workers& workers_;
  core::time_slicer& slicer_;
  worker_actors brokers_;
};

} // namespace covey::runtime

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::runtime::worker_tasks)
