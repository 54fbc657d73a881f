// Requests made of several: multi-get, multi-put, update.

#include "covey/client/client_impl.hpp"
#include "covey/core/flow/backoff.hpp"

#include <atomic>
#include <thread>

namespace covey::client {

namespace {

constexpr uint64_t min_conflict_pause_ms = 2;
constexpr uint64_t max_conflict_pause_ms = 64;

/// The leader remembers the result of each request id, so every compare-and-set
/// of an update needs its own. Deriving them lets a caller's retry of the whole
/// update find the attempt that was applied.
core::request_id id_of_attempt(core::request_id first, uint32_t attempt) {
  if (first)
    first.high += attempt * uint64_t{0x9e3779b97f4a7c15};
  return first;
}

result too_many_conflicts(uint32_t attempts) {
  result r;
  r.code = errc::timed_out;
  r.text = "other clients changed the key during each of "
           + std::to_string(attempts)
           + " attempts; nothing was written, retry with a longer timeout";
  r.applied = false;
  return r;
}

// Results of requests that end in any order; the last one delivers them.
class gathering {
public:
  gathering(size_t n, std::function<void(std::vector<result>&&)> done)
    : results_(n), missing_(n), done_(std::move(done)) {}

  static callback place(std::shared_ptr<gathering> all, size_t i) {
    return [all = std::move(all), i](result&& r) {
      all->results_[i] = std::move(r);
      if (--all->missing_ == 0)
        all->done_(std::move(all->results_));
    };
  }

private:
  std::vector<result> results_;
  std::atomic<size_t> missing_;
  std::function<void(std::vector<result>&&)> done_;
};

} // namespace

void client::multi_get(std::vector<std::string> keys,
                       const request_options& options, many_callback done) {
  if (keys.empty()) {
    done({});
    return;
  }
  auto all = std::make_shared<gathering>(keys.size(), std::move(done));
  for (size_t i = 0; i < keys.size(); ++i)
    get(std::move(keys[i]), options, gathering::place(all, i));
}

void client::multi_put(std::vector<write> writes,
                       const request_options& options, many_callback done) {
  if (writes.empty()) {
    done({});
    return;
  }
  auto all = std::make_shared<gathering>(writes.size(), std::move(done));
  auto how = options;
  // One id is of one write.
  how.request = {};
  for (size_t i = 0; i < writes.size(); ++i) {
    auto& w = writes[i];
    how.context = std::move(w.context);
    if (w.remove)
      remove(std::move(w.key), how, gathering::place(all, i));
    else
      put(std::move(w.key), std::move(w.value), how, gathering::place(all, i));
  }
}

std::vector<result> client::multi_get(std::vector<std::string> keys,
                                      const request_options& options) {
  auto how = options;
  how.resolve = nullptr;
  waiter<std::vector<result>> w;
  multi_get(std::move(keys), how, w.done());
  auto results = w.wait();
  for (auto& r : results)
    resolve_siblings(r, options.resolve);
  return results;
}

std::vector<result> client::multi_put(std::vector<write> writes,
                                      const request_options& options) {
  waiter<std::vector<result>> w;
  multi_put(std::move(writes), options, w.done());
  return w.wait();
}

result client::update(const std::string& key, const change& f,
                      const request_options& options) {
  auto deadline = std::chrono::steady_clock::now() + options.timeout;
  auto time_left = [deadline] {
    return std::chrono::duration_cast<std::chrono::milliseconds>(
      deadline - std::chrono::steady_clock::now());
  };
  auto how = options;
  for (uint32_t attempt = 0;; ++attempt) {
    auto found = get(key, how);
    if (!found.ok())
      return found;
    auto value = f(std::move(found.values));
    how.timeout = time_left();
    if (!found.linearizable) {
      how.context = std::move(found.context);
      return put(key, std::move(value), how);
    }
    how.request = id_of_attempt(options.request, attempt);
    auto written = put_if_version(key, found.version, std::move(value), how);
    if (!written.ok() || written.applied)
      return written;
    std::chrono::milliseconds pause{
      core::backoff_ms(attempt, min_conflict_pause_ms, max_conflict_pause_ms,
                       new_request_id().low)};
    // An attempt that runs into the deadline would have an unknown outcome.
    if (time_left() <= 2 * pause)
      return too_many_conflicts(attempt + 1);
    std::this_thread::sleep_for(pause);
    how.timeout = time_left();
  }
}

} // namespace covey::client
