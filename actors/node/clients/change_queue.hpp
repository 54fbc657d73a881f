// The committed changes of keys, on their way from a node's leaders to a port.

#pragma once

#include "covey/actors/node/guarded.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace covey {

/// Thread-safe. Leaders never wait for the reader, so a full queue loses
/// changes.
class change_queue {
public:
  static constexpr size_t max_bytes = 64 << 20;

  struct item {
    uint32_t keyspace = 0;
    /// For `core::decode_changes`. Empty: changes were lost here.
    std::string changes;
  };

  /// `wake` is called, on a leader's thread, when the queue stops being empty.
  void set_reader(std::function<void()> wake);
  void add(uint32_t keyspace, std::vector<std::string> chunks);
  std::optional<item> take();
  bool empty() const {
    return is_empty_;
  }

  /// Leaders record changes only while the reader sets this.
  std::atomic<bool> is_wanted{false};

private:
  struct contents {
    std::deque<item> items;
    size_t bytes = 0;
    std::function<void()> wake;
  };

  guarded<contents> contents_;
  std::atomic<bool> is_empty_{true};
};

} // namespace covey
