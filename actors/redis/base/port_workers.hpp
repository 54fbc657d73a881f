// Calls between the workers of a Redis port.

#pragma once

#include "covey/actors/redis/base/redis_host.hpp"

#include <any>
#include <functional>
#include <memory>
#include <numeric>
#include <unordered_map>
#include <utility>
#include <vector>

namespace covey::redis {

/// Runs on the thread of the host that it gets, so it must capture only plain
/// or immutable data.
using worker_task = std::function<void(redis_host&)>;

template <class T>
using result_to = std::function<void(T)>;

/// Tasks for one worker run in order; those for this worker run immediately.
/// Workers restart together, so no task is lost and calls need no timeout.
/// Each task belongs to a command in flight, which bounds their number.
class port_workers {
public:
  /// Has the bus, and whatever needs one order for the whole node.
  static constexpr uint32_t first = 0;

  port_workers(redis_host& host, uint32_t index, uint32_t count)
    : host_(host), index_(index), outboxes_(count) {}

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
      task(host_);
    else
      outboxes_[worker].emplace_back(std::move(task));
  }

  /// Runs `task(host, respond)` on `worker`. The task must call `respond` once,
  /// now or later. `done` then gets the result, and never leaves this worker.
  template <class T, class Task>
  void call(uint32_t worker, Task task, result_to<T> done) {
    if (worker == index_)
      return task(host_, std::move(done));
    auto id = ++last_call_;
    calls_.emplace(id, [done = std::move(done)](std::any& x) {
      done(std::move(std::any_cast<T&>(x)));
    });
    post(worker, [task = std::move(task), caller = index_,
                  id](redis_host& host) mutable {
      task(host, result_to<T>{[&there = host.workers(), caller, id](T x) {
             there.respond(caller, id, std::move(x));
           }});
    });
  }

  /// Runs `task(host)` on every worker, and passes all results to `done`.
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
        [task](redis_host& host, const result_to<T>& finish) {
          finish(task(host));
        },
        [all, expected = count()](T x) {
          all->results.push_back(std::move(x));
          if (all->results.size() == expected)
            all->done(std::move(all->results));
        });
  }

  /// Runs `task(host)` on every worker, and passes the sum to `done`.
  template <class Task>
  void sum(const Task& task, result_to<int64_t> done) {
    gather<int64_t>(task,
                    [done = std::move(done)](const std::vector<int64_t>& xs) {
                      done(std::accumulate(xs.begin(), xs.end(), int64_t{0}));
                    });
  }

private:
  void respond(uint32_t caller, uint64_t id, std::any result) {
    post(caller, [id, result = std::move(result)](redis_host& host) mutable {
      host.workers().calls_.extract(id).mapped()(result);
    });
  }

  redis_host& host_;
  uint32_t index_;
  std::vector<std::vector<worker_task>> outboxes_;
  std::unordered_map<uint64_t, std::function<void(std::any&)>> calls_;
  uint64_t last_call_ = 0;
};

} // namespace covey::redis
