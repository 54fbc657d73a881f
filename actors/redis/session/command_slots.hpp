// The state of the commands that one worker of a Redis port is running.

#pragma once

#include "covey/actors/redis/session/command_order.hpp"
#include "covey/actors/redis/session/command_outcomes.hpp"
#include "covey/core/base/slot_pool.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey::redis {

/// The bytes of a reply, which are written without a copy in between.
struct reply_bytes {
  enum class form : uint8_t { none, text, encoded };

  /// Unless it is `none`, the reply beside this object is only for accounts.
  form what = form::none;
  std::string_view bytes{};
};

struct running_command;
class command_slots;

/// The session of a running command.
class command_owner {
public:
  virtual ~command_owner() = default;
  /// Releases the command's slot, and sends the reply.
  virtual void end_command(running_command& command, const core::reply& x,
                           reply_bytes body, uint64_t now_us)
    = 0;
};

/// From the start of a command until its reply. A command with one key is also
/// its own procedure call.
struct running_command final : pending_call, core::pool_slot {
  running_command(redis_host& worker, command_slots& all,
                  command_outcomes& counter)
    : host(worker), slots(all), outcomes(counter) {}

  void finish(core::reply&& x) override;
  void finish_with_text(core::reply::kind what, std::string_view text) override;
  void finish_with_items(size_t count, std::string_view encoded) override;
  void before_change() override;
  /// Counts the command, even if its session has ended, releases the slot, and
  /// sends the reply.
  void end(const core::reply& x, reply_bytes body = {});

  redis_host& host;
  command_slots& slots;
  command_outcomes& outcomes;
  std::weak_ptr<port_session> session;
  /// The same object as `session`.
  command_owner* owner = nullptr;
  /// The position of the reply in the session's output.
  uint64_t number = 0;
  /// MULTI and the commands that it queues end at once, and have no position of
  /// their own. Their replies go out with that of the next command.
  bool replies_early = false;
  /// It follows CLIENT REPLY SKIP.
  bool skips_reply = false;
  /// Those that precede this command's.
  std::string early_replies;
  started_command started;
  command_claim claim;
  /// The keyspace client refers to this object.
  bool is_call = false;
  /// For the slow log. Empty as long as `arguments` has the command line.
  std::string summary;
  /// Of a call with a `summary`, whose `key` is no longer valid.
  core::key_bytes saved_key;
  /// Null for a call, and for a command that is only queued or refused.
  request_traces::handle trace;
};

/// A continuation holds only the ID or the address of a slot, so it needs no
/// allocation. A slot's memory is reused by the next command of any connection.
class command_slots {
public:
  command_slots(redis_host& host, command_outcomes& outcomes)
    : host_(host), outcomes_(outcomes) {}

  running_command& take() {
    return commands_.take(host_, *this, outcomes_);
  }
  /// Null if the command has been released.
  running_command* find(uint64_t id) {
    return commands_.find(id);
  }
  /// A command whose client has gone may never get a reply.
  void remove_abandoned(uint64_t now_us);
  void release(running_command& x);

private:
  redis_host& host_;
  command_outcomes& outcomes_;
  core::slot_pool<running_command> commands_;
};

} // namespace covey::redis
