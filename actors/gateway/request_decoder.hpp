// Converts the wire requests of one client into operations.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/client_operations.hpp"

#include <string>

namespace covey {

struct request_decoder {
  const node_context& node;
  const core::cluster_view& view;
  uint32_t max_page_bytes;
  /// A client with a session learned this node's deadline clock from its
  /// welcome. Other clients send calendar time.
  bool has_session;

  /// These move the key and the value out of `in`.
  void decode(wire::PutRequest& in, client_op& out) const;
  void decode(wire::GetRequest& in, client_op& out) const;
  void decode(wire::ScanRequest& in, client_op& out) const;

  /// Converts a client's time to the deadline clock. 0 (unset) stays 0.
  uint64_t local_time(uint64_t client_us) const;

private:
  template <class Request>
  void decode_read(Request& in, client_op& out) const;
  /// Returns `name` if it is another data centre with members, else empty.
  std::string remote_data_centre(std::string& name) const;
};

} // namespace covey
