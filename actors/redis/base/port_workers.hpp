// Calls between the workers of a Redis port.

#pragma once

#include "covey/actors/redis/base/service_registry.hpp"

#include <any>
#include <functional>
#include <memory>
#include <numeric>
#include <unordered_map>
#include <utility>
#include <vector>

namespace covey::redis {

class port_workers;

using worker_task = std::function<void(port_workers&)>;

template <class T>
using result_to = std::function<void(T)>;

/// The first parameter of a task is a reference to a service, of which it gets
/// the other worker's instance. It runs on that worker's thread, so it must
/// capture only plain or immutable data.
///
/// Tasks for one worker run in order; those for this worker run immediately.
/// Workers restart together, so no task is lost and calls need no timeout.
/// Each task belongs to a command in flight, which bounds their number.
class port_workers : public service_registry {
public:
  /// Has the bus, and whatever needs one order for the whole node.
  static constexpr uint32_t first = 0;

  port_workers(uint32_t index, uint32_t count)
    : index_(index), outboxes_(count) {
    enroll(*this);
  }
  port_workers(const port_workers&) = delete;
  port_workers& operator=(const port_workers&) = delete;

  uint32_t index() const {
    return index_;
  }
  uint32_t count() const {
    return static_cast<uint32_t>(outboxes_.size());
  }
  /// The host carries these to `worker`, as one batch.
  std::vector<worker_task> take_tasks(uint32_t worker) {
    return std::exchange(outboxes_[worker], {});
  }

  template <class Task>
  void post(uint32_t worker, Task task) {
    if (worker == index_)
      task(service_for(&Task::operator()));
    else
      outboxes_[worker].emplace_back(
        [task = std::move(task)](port_workers& there) mutable {
          task(there.service_for(&Task::operator()));
        });
  }

  /// Runs `task(service, respond)` on `worker`. The task must call `respond`
  /// once, now or later. `done` then gets the result, and never leaves this
  /// worker.
  template <class T, class Task>
  void call(uint32_t worker, Task task, result_to<T> done) {
    if (worker == index_)
      return task(service_for(&Task::operator()), std::move(done));
    auto id = ++last_call_;
    calls_.emplace(id, [done = std::move(done)](std::any& x) {
      done(std::move(std::any_cast<T&>(x)));
    });
    post(worker, [task = std::move(task), caller = index_,
                  id](port_workers& there) mutable {
      task(there.service_for(&Task::operator()),
           result_to<T>{[&there, caller, id](T x) {
             there.respond(caller, id, std::move(x));
           }});
    });
  }

  /// Runs `task(services...)` on every worker, and passes all results to
  /// `done`.
  template <class T, class Task>
  void gather(const Task& task, result_to<std::vector<T>> done) {
    struct progress {
      std::vector<T> results;
      result_to<std::vector<T>> done;
    };
    auto all = std::make_shared<progress>(progress{{}, std::move(done)});
    for (uint32_t i = 0; i < count(); ++i)
      call<T>(
        i,
        [task](port_workers& there, const result_to<T>& finish) {
          finish(there.run_here(task, &Task::operator()));
        },
        [all, expected = count()](T x) {
          all->results.push_back(std::move(x));
          if (all->results.size() == expected)
            all->done(std::move(all->results));
        });
  }

  /// Runs `task(services...)` on every worker, and passes the sum to `done`.
  template <class Task>
  void sum(const Task& task, result_to<int64_t> done) {
    gather<int64_t>(task,
                    [done = std::move(done)](const std::vector<int64_t>& xs) {
                      done(std::accumulate(xs.begin(), xs.end(), int64_t{0}));
                    });
  }

private:
  template <class Task, class Result, class... Services>
  Result run_here(const Task& task,
                  Result (Task::*)(Services&...) const) const {
    return task(find_service<Services>()...);
  }
  template <class Task, class Result, class Service, class... Others>
  Service& service_for(Result (Task::*)(Service&, Others...) const) const {
    return find_service<Service>();
  }
  template <class Task, class Result, class Service, class... Others>
  Service& service_for(Result (Task::*)(Service&, Others...)) const {
    return find_service<Service>();
  }
  void respond(uint32_t caller, uint64_t id, std::any result) {
    post(caller, [id, result = std::move(result)](port_workers& there) mutable {
      there.calls_.extract(id).mapped()(result);
    });
  }

  uint32_t index_;
  std::vector<std::vector<worker_task>> outboxes_;
  std::unordered_map<uint64_t, std::function<void(std::any&)>> calls_;
  uint64_t last_call_ = 0;
};

} // namespace covey::redis
