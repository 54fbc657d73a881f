// A request inside the router, and its outcome.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/messages/errors.hpp"

#include <caf/actor_clock.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

namespace covey::client {

using request_body
  = std::variant<wire::PutRequest, wire::GetRequest, wire::ScanRequest,
                 wire::StatusRequest, wire::RingRequest, wire::KeyspaceRequest,
                 wire::RepairRequest, wire::MemberRequest,
                 wire::MoveRateRequest, wire::UserRequest>;

/// In the order of `request_body`, after the alternative for "no reply".
using reply_body
  = std::variant<std::monostate, wire::PutReply, wire::GetReply,
                 wire::ScanReply, wire::StatusReply, wire::RingReply,
                 wire::KeyspaceReply, wire::RepairReply, wire::MemberReply,
                 wire::MoveRateReply, wire::UserReply>;

struct outcome {
  errc code = errc::none;
  std::string text{};
  /// On an error: whether the write may have happened, at any attempt.
  bool maybe_written = false;
  /// Of the node that answered; empty if none did.
  std::string data_centre{};
  reply_body reply{};
};

template <class T, class... Ts>
inline constexpr bool is_any_of = (std::is_same_v<std::decay_t<T>, Ts> || ...);

/// These requests travel in bursts.
template <class T>
inline constexpr bool is_data_request
  = is_any_of<T, wire::PutRequest, wire::GetRequest, wire::ScanRequest>;

/// An administrative request, which is sent alone and never throttled.
inline bool is_about_node(const request_body& request) {
  return !std::holds_alternative<wire::PutRequest>(request)
         && !std::holds_alternative<wire::GetRequest>(request)
         && !std::holds_alternative<wire::ScanRequest>(request);
}

inline size_t size_of(const request_body& request) {
  return std::visit(
    [](const auto& x) {
      return x.ByteSizeLong();
    },
    request);
}

inline bool has_writes(const wire::Transaction& x) {
  return std::any_of(x.steps().begin(), x.steps().end(), [](const auto& step) {
    return step.kind() != wire::Transaction::Step::GET;
  });
}

struct hedged_get;

/// The router sets `id` and `deadline_us` of the request.
struct call {
  request_body request;
  caf::actor_clock::time_point deadline;
  /// The limit of retries, after errors that make a retry safe.
  uint32_t retries = 0;
  /// Called exactly once, on the router's thread; must not block.
  std::function<void(outcome&)> done;

  // Kept by the router.
  size_t bytes = 0;
  caf::actor_clock::time_point submitted;
  caf::actor_clock::time_point sent;
  uint32_t attempts = 0;
  bool maybe_written = false;
  caf::actor_clock::time_point not_before;
  /// Sessions that were tried.
  std::vector<uint32_t> tried;
  /// Set if the last attempt found no quorum. Reported if no retry is sent.
  errc last_code = errc::none;
  std::string last_text;
  /// The error of the first attempt that may have been written.
  std::string uncertain_attempt;
  /// Coalesced gets, which share this one's answer.
  std::vector<call> joined;
  /// This is one of the copies of a get (client/router/hedge.hpp).
  std::shared_ptr<hedged_get> hedged;

  /// False for a transaction that only reads.
  bool is_write() const {
    const auto* put = std::get_if<wire::PutRequest>(&request);
    return put != nullptr
           && (!put->has_transaction() || has_writes(put->transaction()));
  }
  /// A wait for a change feed is slow by design, and says nothing about the
  /// node's load.
  bool is_wait() const {
    const auto* scan = std::get_if<wire::ScanRequest>(&request);
    return scan != nullptr && scan->feed().kind() == wire::FeedQuery::WAIT;
  }
  bool was_tried(uint32_t session) const {
    return std::find(tried.begin(), tried.end(), session) != tried.end();
  }
};

} // namespace covey::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::client::call)
