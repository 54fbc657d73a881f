// Transactions of the Redis port: what is between MULTI and EXEC.

#pragma once

#include "covey/actors/redis/session/command_runner.hpp"

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::redis {

/// A transaction on a single key is one atomic command. Otherwise, commands on
/// different keys run side by side, but for the last of all: it may tell others
/// that the rest is done.
class redis_transaction
  : public std::enable_shared_from_this<redis_transaction> {
public:
  /// It ends also if the client does not wait for it.
  redis_transaction(redis_host& host, command_runner& runner,
                    script_calls& scripts, std::shared_ptr<redis_client> client,
                    std::vector<redis_request> commands, reply_to done);

  void run();
  /// If the keys still have what was seen. One of them may be changed, from
  /// exactly that, and before all others.
  void run_if_same(watched_keys watched);

private:
  void go_on();
  /// After the one at `first` of `left_`.
  size_t end_of_group(size_t first) const;
  void keep(size_t command, core::reply x);
  /// Runs the commands on `key` atomically, and then the others.
  void run_on_key(const std::string& key,
                  std::optional<uint64_t> watched_version);
  /// The size of the scripts that the commands on `key` name by their SHA-1.
  size_t named_script_bytes(std::string_view key) const;
  /// The key, if several commands name it and none involves another.
  std::optional<std::string> only_key() const;
  /// Why it cannot run after WATCH; else the watched key that it changes, if
  /// any.
  core::reply find_changed(const watched_keys& watched) const;
  /// Whether the command is one on this key alone.
  bool is_of(size_t command, std::string_view key) const;

  redis_host& host_;
  command_runner& runner_;
  script_calls& scripts_;
  std::shared_ptr<redis_client> client_;
  std::vector<redis_request> commands_;
  reply_to done_;
  std::vector<core::reply> answers_;
  /// Those that are to be run, and how many have begun.
  std::vector<size_t> left_;
  size_t begun_ = 0;
  /// Not answered yet.
  size_t running_ = 0;
  /// Of the answers. Once it exceeds the limit, no further command starts.
  size_t bytes_ = 0;
  /// Counts those bytes against the node's memory for clients.
  core::answer_charge charge_ = host_.memory().charge();
};

} // namespace covey::redis
