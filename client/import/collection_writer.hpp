// Writes a collection that is too large for one request.

#pragma once

#include "covey/client/common/retries.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::client {

/// Follows one key at a time from its first part to its outcome. After a
/// refusal or a failure, the key's remaining parts are not sent.
class collection_writer {
public:
  /// `how` names the keyspace.
  collection_writer(client& kv, request_options how, bool is_linearizable)
    : kv_(kv), how_(std::move(how)), is_linearizable_(is_linearizable) {}

  /// Why the keyspace cannot hold these elements; empty if it can.
  std::string refusal(core::value_kind kind,
                      const core::collection_items& items) const;

  /// Forgets the previous key.
  void begin(std::string key);
  const std::string& key() const {
    return key_;
  }
  /// The key's first failure, if it has one.
  const result& outcome() const {
    return outcome_;
  }
  bool ok() const {
    return outcome_.ok();
  }

  /// Fails the key, unless it has failed already.
  void refuse(errc code, std::string why);
  /// Fails the key if the keyspace cannot hold these elements.
  void check(core::value_kind kind, const core::collection_items& items);
  /// Sends a part to a linearizable keyspace, and waits for the result. A part
  /// without elements completes the key.
  void write_part(const std::string& record,
                  bool (*may_retry)(errc) = is_transient);
  /// Deletes the key, also after a failure. The key fails if this does.
  result remove();

private:
  /// With one ID for all attempts, a delayed one cannot undo later requests.
  request_options with_new_request_id();

  client& kv_;
  request_options how_;
  bool is_linearizable_;
  std::string key_;
  result outcome_{};
};

} // namespace covey::client
