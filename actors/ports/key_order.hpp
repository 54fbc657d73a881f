// Which keys the running commands of one connection use.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/core/base/flat_table.hpp"
#include "covey/core/base/hash.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace covey {

/// Pipelined commands run concurrently unless the client could tell: that is,
/// unless one changes a key that another one names.
class key_order {
public:
  enum class rule : uint8_t {
    /// The command uses no data.
    none,
    /// It waits for conflicting commands on its keys.
    by_key,
    /// The same, but it may follow other such commands into its key's batch.
    batched,
    /// It follows the earlier commands to a partition's leader.
    by_leader,
    /// No other command uses data at the same time.
    alone,
  };

  /// What one command needs. It must not change between `begin` and `end`.
  struct claim {
    void add(std::string_view key) {
      if (how == rule::by_key || how == rule::batched)
        add_hash(core::hash64(key));
    }
    void add_hash(uint64_t hash);

    rule how = rule::none;
    bool writes = false;
    /// The hashes of the keys. Most commands have one.
    std::optional<uint64_t> first{};
    std::vector<uint64_t> others{};
  };

  bool may_start(const claim& x) const {
    if (x.how == rule::none || running_ == 0)
      return true;
    return !has_lone_command_ && x.how != rule::alone
           && (!x.first || are_keys_free(x));
  }
  void begin(const claim& x) {
    if (x.how == rule::none)
      return;
    COVEY_CHECK(!has_lone_command_);
    ++running_;
    has_lone_command_ = x.how == rule::alone;
    if (x.first)
      hold_keys(x);
  }
  void end(const claim& x) {
    if (x.how == rule::none)
      return;
    COVEY_CHECK(running_ > 0);
    --running_;
    has_lone_command_ = false;
    if (x.first)
      release_keys(x);
  }

private:
  struct hold {
    uint32_t commands = 0;
    uint32_t writers = 0;
    bool is_batched = false;
  };

  // These are for a claim with keys.
  bool are_keys_free(const claim& x) const;
  void hold_keys(const claim& x);
  void release_keys(const claim& x);

  core::flat_table<hold, 2 << 10> holds_;
  /// In place of `holds_` while only one key is held, by one command.
  std::optional<uint64_t> only_key_;
  hold only_hold_;
  uint32_t running_ = 0;
  bool has_lone_command_ = false;
};

} // namespace covey
