// The state of the procedure calls that one worker of a port has in flight.

#pragma once

#include "covey/actors/ports/call_pipeline.hpp"
#include "covey/actors/ports/leader_requests.hpp"
#include "covey/actors/ports/view_reads.hpp"
#include "covey/core/flow/source_window.hpp"

#include <utility>

namespace covey {

/// The memory of a slot is reused by the next call of any connection.
struct call_slots {
  /// A call whose caller has no slot of its own.
  struct owned_call final : pending_call, core::pool_slot {
    explicit owned_call(call_slots& all) : slots(all) {}

    void finish(core::reply&& x) override {
      auto to = std::exchange(done, nullptr);
      end([&] {
        to(std::move(x));
      });
    }
    void finish_with_items(size_t count, std::string_view encoded) override {
      if (!done_with_items)
        return pending_call::finish_with_items(count, encoded);
      auto to = std::exchange(done_with_items, nullptr);
      end([&] {
        to(count, encoded);
      });
    }
    /// Releases the slot before it calls `pass_reply`.
    template <class F>
    void end(F pass_reply) {
      done = nullptr;
      done_with_items = nullptr;
      arguments = core::argument_list{};
      sources = std::vector<call_source>{};
      own_key.assign({});
      request_traces::scope traced{slots.traces, trace, execution_ns};
      slots.owned_calls.release(*this);
      pass_reply();
    }

    call_slots& slots;
    core::key_bytes own_key;
    reply_to done;
    items_to done_with_items;
    uint64_t trace = 0;
  };

  explicit call_slots(keyspace_host& host)
    : traces(host.traces()), to_leaders(host), on_views(host) {}

  request_traces& traces;
  core::slot_pool<owned_call> owned_calls;
  core::slot_pool<call_lane> lanes;
  leader_requests to_leaders;
  view_reads on_views;
  core::source_window sources;
};

} // namespace covey
