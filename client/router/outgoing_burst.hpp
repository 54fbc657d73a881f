// The burst of requests that the router is assembling for one node.

#pragma once

#include "covey/client/router/node_session.hpp"
#include "covey/messages/burst.hpp"

#include <utility>

namespace covey::client {

class outgoing_burst {
public:
  /// Attaches `c` to an equal get of this burst, if the deadline of `c` is at
  /// most `tolerance` later. That get is unsent, so its answer is fresh enough.
  bool coalesce(node_session& s, call& c, router_time::duration tolerance) {
    auto* get = std::get_if<wire::GetRequest>(&c.request);
    if (get == nullptr || c.hedged || gets_.empty())
      return false;
    auto i = gets_.find(std::hash<std::string>{}(get->key()));
    if (i == gets_.end())
      return false;
    auto& first = s.in_flight.at(i->second);
    const auto& x = std::get<wire::GetRequest>(first.request);
    if (x.key() != get->key() || x.keyspace() != get->keyspace()
        || x.level() != get->level() || x.level_count() != get->level_count()
        || c.deadline < first.deadline
        || c.deadline > first.deadline + tolerance)
      return false;
    first.joined.push_back(std::move(c));
    return true;
  }
  bool has_room(const call& c, size_t max_bytes) const {
    // The kind and the length of a frame.
    constexpr size_t overhead = 11;
    return bytes_.size() + size_of(c.request) + overhead <= max_bytes;
  }
  /// Adds a put, get or scan, which must then be in flight at `s`.
  void add(node_session& s, const call& c) {
    if (bytes_.empty())
      report_taken(s, 1);
    if (auto* put = std::get_if<wire::PutRequest>(&c.request)) {
      append_frame(bytes_, frame_kind::put_request, *put);
    } else if (auto* get = std::get_if<wire::GetRequest>(&c.request)) {
      append_frame(bytes_, frame_kind::get_request, *get);
      if (!c.hedged)
        gets_[std::hash<std::string>{}(get->key())] = get->id();
    } else {
      append_frame(bytes_, frame_kind::scan_request,
                   std::get<wire::ScanRequest>(c.request));
    }
  }
  /// Reports the bytes received from `s`, if at least `least` are unreported.
  void report_taken(node_session& s, uint64_t least) {
    if (s.taken < s.reported + least)
      return;
    wire::Taken message;
    message.set_bytes(s.taken);
    append_frame(bytes_, frame_kind::taken, message);
    s.reported = s.taken;
  }
  /// Returns the frames, and begins the next burst.
  std::string take() {
    gets_.clear();
    return std::exchange(bytes_, {});
  }

private:
  std::string bytes_;
  /// Request IDs by the hash of the key.
  std::unordered_map<uint64_t, uint64_t> gets_;
};

} // namespace covey::client
