// Copies the slots that a member gains from those that have them.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace covey::core {

/// Whom to copy a slot from.
struct slot_sources {
  /// Nobody: too few can be asked now, or, if it `waits`, its turn is later.
  std::vector<member_index> members;
  bool waits = false;
  /// So many of them are read; the others have little that these have not, and
  /// are only compared with.
  size_t read = SIZE_MAX;
};

/// What the receiving member has to do, as a value that is told what happened.
/// A slot is read page by page from its sources, keyspace after keyspace; every
/// page is merged and on disk here before the next one is asked for. Then the
/// slot is compared with each source, until they are equal;
/// then it is done, and the caller remembers that beyond a crash. A slot whose
/// copying was interrupted begins anew.
class slot_copier {
public:
  using source_finder = std::function<slot_sources(const group_slot&)>;

  /// `keyspaces` by group; at most `window` slots are read at a time; one that
  /// failed waits for `retry_ms`.
  slot_copier(const std::vector<group_slot>& slots,
              std::map<uint32_t, std::vector<uint32_t>> keyspaces,
              size_t window, uint64_t retry_ms);

  /// A page to read: of the records of a slot and keyspace after a key.
  struct page {
    uint64_t ticket = 0;
    group_slot what;
    uint32_t keyspace = 0;
    member_index from = 0;
    std::string after;
  };
  struct comparison {
    uint64_t ticket = 0;
    group_slot what;
    member_index with = 0;
  };
  struct work {
    std::vector<page> pages;
    std::vector<comparison> comparisons;
  };

  /// What to do now, `max_pages` of it to read at most; each item is given
  /// once. However many slots wait, it looks at few.
  work next(uint64_t now_ms, const source_finder& sources,
            size_t max_pages = SIZE_MAX);
  /// The page is on disk here. `after`: its last key; empty if the source has
  /// no more of the slot and keyspace. Answers to what is over are ignored.
  void stored(uint64_t ticket, const std::string& after, uint64_t records,
              uint64_t bytes);
  /// True if the slot is done by it. Slots that differ are copied again.
  bool compared(uint64_t ticket, bool equal, uint64_t now_ms);
  /// The page or comparison did not come about. A page is asked for again after
  /// a while; after some failures its slot begins anew, perhaps elsewhere.
  void failed(uint64_t ticket, uint64_t now_ms);
  /// `m` cannot be reached any more: what is read from it begins anew, perhaps
  /// elsewhere.
  void lost(member_index m, uint64_t now_ms);

  /// Slots without sources may have some now: they do not wait any longer.
  void look_again();

  struct progress {
    size_t slots = 0;
    size_t done = 0;
    size_t under_way = 0;
    /// Slots of which nobody could be asked for lately.
    size_t stuck = 0;
    uint64_t records = 0;
    uint64_t bytes = 0;
  };
  progress so_far() const;
  bool finished() const {
    return waiting_.empty() && resting_.empty() && under_way_.empty();
  }

private:
  static constexpr uint32_t max_failures = 8;
  /// Whose sources are looked for in one call.
  static constexpr size_t max_looks = 512;

  struct copy {
    std::vector<member_index> sources;
    size_t read = 0;
    /// Of `sources`, and of the keyspaces of the group.
    size_t source = 0;
    size_t keyspace = 0;
    bool comparing = false;
    /// Of the page that is next: failures so far, and when it may be asked for.
    uint32_t failures = 0;
    uint64_t not_before_ms = 0;
    std::string after;
    /// Of what is asked; zero: it is ready for its next step.
    uint64_t ticket = 0;
  };
  using copies = std::map<group_slot, copy>;
  /// Why a slot is not begun now.
  enum class rest : uint8_t {
    /// It was put back.
    again,
    /// Its sources are not ready yet, or cannot be asked.
    waits,
    stuck
  };
  /// When its turn comes.
  using due_slot = std::pair<uint64_t, group_slot>;

  void wake(uint64_t now_ms);
  void begin(uint64_t now_ms, const source_finder& sources);
  copies::iterator find(uint64_t ticket);
  /// The step that `at` waited for is over.
  void go_on(copies::iterator at);
  void put_back(copies::iterator at, uint64_t now_ms);

  std::map<uint32_t, std::vector<uint32_t>> keyspaces_;
  size_t window_;
  uint64_t retry_ms_;
  size_t total_;
  /// Not begun: those that may be, and the others.
  std::set<group_slot> waiting_;
  /// Whose sources were looked for last.
  group_slot looked_at_;
  std::map<due_slot, rest> resting_;
  copies under_way_;
  /// Of those, the ones that are read; the others are compared.
  size_t read_ = 0;
  /// Whose next step is to be given, to read or to compare, or later, and who
  /// waits for what was given.
  std::deque<group_slot> to_read_;
  std::deque<group_slot> to_compare_;
  std::set<due_slot> paused_;
  std::map<uint64_t, group_slot> tickets_;
  uint64_t last_ticket_ = 0;
  progress sums_;
};

} // namespace covey::core
