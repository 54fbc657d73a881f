
#include "covey/runtime/redis/worker_mail.hpp"

#include <caf/send.hpp>

#include <utility>

namespace covey::runtime {

void worker_mail::connect(worker_actors brokers) {
  brokers_ = std::move(brokers);
  flush();
}

void worker_mail::flush() {
  // The first worker comes first: it must know of a blocked client that has
  // left before any client can learn of that.
  for (uint32_t i = 0; i < brokers_.by_worker.size(); ++i)
    if (auto tasks = workers_.take_tasks(i); !tasks.empty())
      caf::anon_send(caf::actor_cast<caf::actor>(brokers_.by_worker[i]),
                     worker_tasks{std::move(tasks)});
}

void worker_mail::receive(worker_tasks x) {
  for (auto& next : x.tasks)
    slicer_.run([&workers = workers_, task = std::move(next)] {
      task(workers);
    });
}

} // namespace covey::runtime
