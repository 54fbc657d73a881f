// Sends the commands of one connection to a linearizable keyspace, in order.

#pragma once

#include "covey/actors/redis/redis_commands.hpp"
#include "covey/core/base/inline_bytes.hpp"
#include "covey/core/base/ring_queue.hpp"
#include "covey/core/consensus/operation.hpp"

#include <memory>
#include <vector>

namespace covey::redis {

/// The keyspace of that database if it is linearizable; otherwise null.
const core::keyspace* linearizable_keyspace(const redis_host& host,
                                            size_t database);

/// Whether a linearizable keyspace runs this command line at one partition's
/// leader. Commands on a whole database and across databases have handlers.
bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments);

/// Collects the keys of one atomic operation.
class slot_check {
public:
  explicit slot_check(const core::keyspace& ks)
    : has_one_partition_(ks.partitions == 1) {}

  void add(std::string_view key);
  /// Nil if the keys can be used together.
  core::reply error() const;
  /// Any slot of the keys' partition.
  uint16_t slot() const {
    return slot_.value_or(0);
  }
  /// The first key, for the statistics of hot keys.
  std::string key() const {
    return key_.str();
  }
  std::string_view key_view() const {
    return key_;
  }

private:
  bool has_one_partition_;
  std::optional<uint16_t> slot_;
  bool crosses_slots_ = false;
  core::key_bytes key_;
};

/// Replaces a script's SHA-1 by its source, and restricts the script to the
/// rights of the client of `call`. Returns an error, or nil.
core::reply prepare_for_leader(const redis_call& call,
                               const core::command_spec& spec,
                               std::vector<std::string>& arguments);

/// Keeps one request in flight for each partition, so that commands cannot
/// overtake each other there. Commands that arrive meanwhile form the next
/// request. The caller limits the commands in flight, and does not change the
/// database while there are any.
class partition_pipeline
  : public std::enable_shared_from_this<partition_pipeline> {
public:
  /// The command is valid, and `runs_at_leader`.
  void add(redis_call call, const core::keyspace& ks);
  /// Sends what has been added.
  void flush(redis_host& host);

private:
  struct command {
    std::vector<std::string> line;
    reply_to done;
    bool writes = false;
  };
  struct lane {
    /// In `lanes_`.
    size_t index = 0;
    uint32_t partition = 0;
    uint32_t keyspace = 0;
    uint16_t slot = 0;
    std::string key;
    core::ring_queue<command, 2 << 10> commands;
    /// How many of the commands the request in flight has.
    size_t sent = 0;
    /// It has commands, or is delivering their replies. Otherwise any partition
    /// may take it.
    bool is_in_use = false;
  };

  /// The lane of the partition, which `flush` sends if it is new.
  lane& lane_of(uint32_t partition);
  void send_next(redis_host& host, lane& from);
  void on_response(redis_host& host, lane& from, client_answer& response);
  void complete(redis_host& host, lane& from, client_answer& response);

  std::vector<std::unique_ptr<lane>> lanes_;
  std::vector<lane*> unsent_;
};

} // namespace covey::redis
