// Follows a command through all the requests that it sends to executors.

#pragma once

#include "covey/core/base/slot_pool.hpp"
#include "covey/core/flow/request_sample.hpp"

#include <memory>
#include <string>
#include <utility>

namespace covey {

/// What a running command has used so far.
struct request_trace : core::pool_slot {
  uint64_t execution_ns = 0;
  /// The SHA-1 of its first script.
  std::string script;
  core::accessed_keys keys;
};

/// The traces of one worker of a port. A request belongs to the trace that is
/// current when it is sent, and that trace is current again while its response
/// is handled. The steps of a command therefore need not pass the trace on.
class request_traces {
public:
  struct closer {
    /// A callback with a handle may outlive its port.
    std::shared_ptr<core::slot_pool<request_trace>> pool;

    void operator()(request_trace* x) const {
      x->execution_ns = 0;
      x->script.clear();
      x->keys.clear();
      pool->release(*x);
    }
  };
  /// Responses that arrive after its end add to no trace.
  using handle = std::unique_ptr<request_trace, closer>;

  /// Makes a trace current for its lifetime. The ID 0 stands for no trace.
  class scope {
  public:
    /// Adds `execution_ns` to the trace.
    scope(request_traces& all, uint64_t id, uint64_t execution_ns = 0)
      : all_(all), outer_(std::exchange(all.current_, id)) {
      if (auto* x = execution_ns != 0 ? all.current() : nullptr)
        x->execution_ns += execution_ns;
    }
    ~scope() {
      all_.current_ = outer_;
    }
    scope(const scope&) = delete;
    scope& operator=(const scope&) = delete;

  private:
    request_traces& all_;
    uint64_t outer_;
  };

  handle open() {
    return handle{&pool_->take(), closer{pool_}};
  }
  uint64_t current_id() const {
    return current_;
  }
  /// Null if there is none, or its command has ended.
  request_trace* current() const {
    return pool_->find(current_);
  }

private:
  std::shared_ptr<core::slot_pool<request_trace>> pool_
    = std::make_shared<core::slot_pool<request_trace>>();
  uint64_t current_ = 0;
};

} // namespace covey
