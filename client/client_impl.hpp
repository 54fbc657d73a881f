// What is behind covey::client::client; not for its users.

#pragma once

#include "covey/client.hpp"
#include "covey/client/connection/actor_systems.hpp"
#include "covey/client/router/router.hpp"

#include <future>
#include <memory>
#include <mutex>
#include <random>

namespace covey::client {

struct client::impl {
  explicit impl(settings given);
  ~impl();

  void submit(request_body&& request, const request_options& how,
              std::function<void(outcome&)> done);
  /// Waits for the reply to an administrative request.
  template <class Reply>
  Reply ask(request_body&& request, const request_options& how);
  /// Gives the write its request id.
  void write(wire::PutRequest&& request, const request_options& how,
             callback done);
  /// A get whose siblings stay as they are.
  void read(std::string&& key, const request_options& how, callback done);
  core::request_id new_request_id();

  settings options;
  std::mutex rng_mutex;
  std::mt19937_64 rng;
  borrowed_system system;
  connector_actor connector;
  router_actor router;
};

/// Maps a negative time, which means already expired, to the shortest one.
inline uint64_t wire_ttl_ms(std::chrono::milliseconds x) {
  return x.count() < 0 ? 1 : static_cast<uint64_t>(x.count());
}

/// Has no value and no request id yet.
wire::PutRequest put_request(std::string&& key, const request_options& options);

/// Moves the texts and values out of `o`.
result to_result(outcome& o);

/// Makes one value of siblings, if there are any and somebody says how.
void resolve_siblings(result& r, const resolver& resolve);

/// Waits for what an asynchronous request gives its callback.
template <class T>
class waiter {
public:
  std::function<void(T&&)> done() {
    return [promise = promise_](T&& x) {
      promise->set_value(std::move(x));
    };
  }
  T wait() {
    return promise_->get_future().get();
  }

private:
  std::shared_ptr<std::promise<T>> promise_
    = std::make_shared<std::promise<T>>();
};

/// A partition knows a request by its ID alone, and would skip a write of other
/// keys that repeats it. Values do not count, because a retry may compute them
/// again.
core::request_id bound_to_keys(core::request_id id, const wire::PutRequest& x);
/// The same for the name and the options of a read-modify-write command.
core::request_id bound_to_command(core::request_id id,
                                  const std::vector<std::string>& command);

} // namespace covey::client
