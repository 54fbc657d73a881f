// A client that writes and reads one key with large values.

#pragma once

#include "covey/tests/actors/linearizable/partition_cluster.hpp"

#include <set>

namespace covey::test {

/// It has one request in flight. Each value follows from its size.
class large_values {
public:
  static constexpr const char* key = "0 large";

  /// `cluster` outlives this object.
  explicit large_values(partition_cluster& cluster) : cluster_(cluster) {}

  // These do nothing while `via` is down or a request is in flight.
  void begin_write(core::member_index via, size_t bytes) {
    sizes_.insert(bytes);
    begin(via, {"set", key, value_of(bytes)}, false);
  }
  void begin_read(core::member_index via, bool may_be_stale) {
    begin(via, {"get", key}, may_be_stale);
  }

  /// The last request has had its outcome, or has died with its node.
  bool is_idle() const {
    return in_flight_.use_count() == 1;
  }

  size_t successes = 0;
  /// Of the value that was read last.
  size_t read_bytes = 0;
  /// A read has returned what no client has written.
  bool has_seen_damage = false;

private:
  /// Its period is a prime, so pieces in the wrong order would show.
  static std::string value_of(size_t bytes) {
    auto result = std::to_string(bytes);
    result.resize(251, '-');
    while (result.size() < bytes)
      result += result;
    result.resize(bytes);
    return result;
  }

  void begin(core::member_index via, std::vector<std::string> line,
             bool may_be_stale) {
    if (!cluster_.is_up(via) || !is_idle())
      return;
    auto writes = line.front() == "set";
    core::command_list list{core::command_mode::atomic, {}, {}};
    list.commands.push_back(std::move(line));
    // As for a Redis client, only progress can extend the short deadline.
    core::routed_request x{0,
                           writes,
                           cluster_.now_ms + 3000,
                           {{}, encode_operation(std::move(list))},
                           true};
    x.may_be_stale = may_be_stale;
    cluster_.nodes[via].gateway->route(
      {{core::slot_in(cluster_.newest().keyspaces().front(), key), key}}, x,
      [this, writes, token = in_flight_](const core::routed_completion& y) {
        if (y.what == core::routed_completion::kind::done
            && y.result.status == core::operation_status::ok)
          take(writes,
               core::decode_reply(y.result.bytes.view()).value().items.at(0));
      });
  }

  void take(bool writes, const core::reply& x) {
    successes += x.is_error() ? 0 : 1;
    if (writes)
      return;
    read_bytes = x.text.size();
    has_seen_damage = has_seen_damage || sizes_.count(read_bytes) == 0
                      || x.text != value_of(read_bytes);
  }

  partition_cluster& cluster_;
  std::set<size_t> sizes_{0};
  /// The callback holds a copy.
  std::shared_ptr<bool> in_flight_ = std::make_shared<bool>();
};

} // namespace covey::test
