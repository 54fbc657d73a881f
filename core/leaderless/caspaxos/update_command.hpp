// A read-modify-write command, and how it can end.

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/cluster/ring/level.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// Value commands that take effect together on one key.
struct key_transaction {
  std::vector<std::vector<std::string>> steps;
  /// If set, the steps run only if the key has this `key_version`.
  std::optional<uint64_t> expected_version;
  /// Of all replies together.
  size_t max_reply_bytes = SIZE_MAX;
  /// The steps are separate commands. One that reaches a limit fails alone,
  /// instead of undoing the others.
  bool is_pipeline = false;
  /// What an `update_kind::plain_write` stores. No value: it deletes the key.
  value_state written{};
};

enum class update_kind : uint8_t {
  /// One step, answered with its reply.
  single,
  /// Answered with an array of replies, nil if the version differs, or an error
  /// if it has reached a limit.
  transaction,
  /// No steps: a quorum read that found a contested value.
  read,
  /// No steps: repeats a contested plain write, unless the value already
  /// descends from that write or a later one.
  plain_write,
};

struct update_command {
  /// The caller's number for the command.
  uint64_t ticket = 0;
  update_kind kind = update_kind::single;
  std::shared_ptr<const key_transaction> body;
  uint64_t deadline_us = 0;
  /// Only commands with the same level and data centre share a round.
  consistency level;
  std::string local;
  /// Set only if the client can retry with this id.
  request_id request;
  /// Another node may have run the command. It is looked up and never run.
  bool retried = false;
  /// The client sees only the latest sibling, and replaces all of them.
  bool latest_only = false;
  /// Expiry of a new value for which the command sets none; 0: never.
  uint64_t default_expiry_ms = 0;
  /// Timestamp of a `plain_write`.
  uint64_t write_stamp = 0;
  uint64_t random = 0;
};

enum class update_outcome : uint8_t {
  done,
  /// The command has had no effect and never will.
  not_applied,
  /// Not applied: it would replace siblings that the client has not resolved.
  has_siblings,
  /// The command takes effect once or not at all.
  unknown,
};

struct update_result {
  uint64_t ticket = 0;
  update_outcome outcome = update_outcome::done;
  /// Encoded `reply`.
  std::string reply;
  /// The record after the round: for reads, and for the last command.
  std::shared_ptr<const std::string> record;
  /// How long the command has run, or each step of a pipeline on average.
  uint64_t execution_ns = 0;
};

} // namespace covey::core
