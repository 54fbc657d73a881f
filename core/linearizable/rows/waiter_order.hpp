// The order in which blocked clients have arrived, as the leader knows it
// (docs/internals/design/linearizable.md).

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace covey::core {

/// Decides whether an operation may take elements for which clients wait. It
/// affects only fairness, so it may forget waiters.
class waiter_order {
public:
  struct waiter {
    uint32_t member = 0;
    /// Increases with the member's waiters. 0: the client is not waiting.
    uint32_t ticket = 0;

    bool operator<(const waiter& other) const {
      return std::tie(member, ticket) < std::tie(other.member, other.ticket);
    }
  };
  /// Stands for a key and a `block_request::queue`.
  using line_id = uint64_t;

  /// A line waits this long for its first waiter, whose node may have failed.
  static constexpr uint64_t patience_ms = 1'000;
  /// A line whose key has had elements for this long admits everyone, so that
  /// no request reaches its deadline behind a long line.
  static constexpr uint64_t max_contest_ms = 2'000;
  static constexpr size_t max_places = 200'000;

  static line_id line_of(std::string_view key, std::string_view queue);

  /// Forgets the member's waiters if it has restarted, as its tickets have.
  void note_boot(uint32_t member, uint64_t boot);
  /// A waiter that has joined before keeps its place.
  void join(waiter who, std::vector<line_id> lines);
  void leave(waiter who);
  bool empty() const {
    return lines_.empty();
  }
  size_t length(line_id id) const;
  /// Whether `who` may take elements so that `remaining` are left. A waiter of
  /// the line must be its first, and any other client must leave one element
  /// for each waiter. `now_ms` is monotonic.
  bool admits(waiter who, line_id id, uint64_t remaining, uint64_t now_ms);
  /// A waiter of `member` has left `remaining` elements. Returns how many of
  /// that member's waiters should try next: those at the front of the line, and
  /// at least one if an element is left.
  uint64_t call_next(line_id id, uint32_t member, uint64_t remaining);

private:
  struct line {
    /// By arrival.
    std::set<std::pair<uint64_t, waiter>> places;
    /// Since when others have waited for the first waiter, plus 1. 0: none has.
    uint64_t stalled_ms = 0;
    /// Likewise for any waiter, since the key was last empty.
    uint64_t contested_ms = 0;
    /// The first waiters, which `call_next` has already counted.
    uint64_t called = 0;
  };
  struct entry {
    uint64_t arrival = 0;
    std::vector<line_id> lines;
  };

  void remove_member(uint32_t member);

  std::map<line_id, line> lines_;
  std::map<waiter, entry> waiters_;
  std::map<uint32_t, uint64_t> boots_;
  uint64_t last_arrival_ = 0;
  size_t places_ = 0;
};

} // namespace covey::core
