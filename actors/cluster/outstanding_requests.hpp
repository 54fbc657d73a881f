// The requests on one peer connection that are waiting for a response, and the
// responses that are waiting to be passed on.

#pragma once

#include "covey/core/base/ring_queue.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/messages/handles.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace covey {

/// Correlation IDs are consecutive, so a lookup is an index. A request refers
/// to its sender by an index too, so it copies no actor handle.
class outstanding_requests {
public:
  /// IDs of an earlier object must not match, so `first_id` should be random.
  explicit outstanding_requests(uint64_t first_id) : first_(first_id) {}

  /// `id` is the request's ID at `from`. Returns the correlation ID.
  uint64_t add(const replica_asker_actor& from, uint64_t id,
               uint64_t deadline_us) {
    auto index = index_of(from);
    ++senders_[index].requests;
    rows_.emplace_back() = {id, deadline_us, index, true};
    return first_ + rows_.size() - 1;
  }
  /// Responds to a request that was not added.
  void refuse(const replica_asker_actor& from, uint64_t id, errc code) {
    add_response(senders_[index_of(from)], id).code = code;
  }
  /// Removes a request, and returns its response for the caller to fill in.
  /// Only the `id` is set. Null if the request is unknown or was removed.
  replica_answer* complete(uint64_t correlation) {
    auto i = correlation - first_;
    if (i >= rows_.size() || !rows_[i].is_open)
      return nullptr;
    auto& result = respond(rows_[i]);
    trim();
    return &result;
  }
  /// Fails each request with a deadline up to `time_us`. Returns their number.
  uint32_t fail_until(uint64_t time_us, errc code) {
    uint32_t count = 0;
    for (size_t i = 0; i < rows_.size(); ++i)
      if (auto& x = rows_[i]; x.is_open && x.deadline_us <= time_us) {
        respond(x).code = code;
        ++count;
      }
    trim();
    return count;
  }
  /// Calls `f(sender, responses)` for each sender that has responses.
  template <class Function>
  void take_responses(Function f) {
    if (!std::exchange(has_responses_, false))
      return;
    for (auto& x : senders_) {
      if (x.responses.empty())
        continue;
      f(x.handle, std::exchange(x.responses, {}));
      if (x.requests == 0)
        x.handle = nullptr;
    }
  }
  /// Whether no request is waiting.
  bool empty() const {
    return rows_.empty();
  }

private:
  struct row {
    uint64_t id = 0;
    uint64_t deadline_us = 0;
    uint32_t sender = 0;
    bool is_open = false;
  };
  struct sender {
    bool is_free() const {
      return requests == 0 && responses.empty();
    }

    replica_asker_actor handle;
    uint32_t requests = 0;
    std::vector<replica_answer> responses;
  };

  /// Only the node's own actors send requests, so there are few senders.
  uint32_t index_of(const replica_asker_actor& from) {
    auto is_from = [&from](const sender& x) {
      return caf::actor_cast<caf::actor_control_block*>(x.handle)
             == caf::actor_cast<caf::actor_control_block*>(from);
    };
    if (last_ < senders_.size() && is_from(senders_[last_]))
      return last_;
    auto i = std::find_if(senders_.begin(), senders_.end(), is_from);
    if (i == senders_.end()) {
      i = std::find_if(senders_.begin(), i, std::mem_fn(&sender::is_free));
      if (i == senders_.end())
        i = senders_.emplace(i);
      i->handle = from;
    }
    last_ = static_cast<uint32_t>(i - senders_.begin());
    return last_;
  }
  replica_answer& add_response(sender& to, uint64_t id) {
    has_responses_ = true;
    auto& result = add_to_batch(to.responses);
    result.id = id;
    return result;
  }
  replica_answer& respond(row& x) {
    x.is_open = false;
    --senders_[x.sender].requests;
    return add_response(senders_[x.sender], x.id);
  }
  void trim() {
    for (; !rows_.empty() && !rows_.front().is_open; ++first_)
      rows_.pop_front();
  }

  core::ring_queue<row, 8 << 10> rows_;
  uint64_t first_;
  std::vector<sender> senders_;
  /// The result of the last `index_of`.
  uint32_t last_ = 0;
  bool has_responses_ = false;
};

} // namespace covey
