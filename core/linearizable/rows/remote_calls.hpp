// The calls that an operation makes to keys of other partitions
// (docs/internals/design/transactions.md#commands-and-scripts).

#pragma once

#include "covey/core/values/reply.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Ends the error texts for the limits of operations across partitions.
inline constexpr const char* hash_tag_advice
  = "; keys with the same {hash tag} are always in one partition, where the "
    "limits are higher";

/// Encoded command lines or replies, in the order in which they run.
using encoded_calls = std::vector<std::string>;

/// What a partition has replied to a series of calls.
struct answered_calls {
  encoded_calls lines;
  encoded_calls replies;
};

/// What the driver knows when it sends an operation to its leading partition.
struct known_calls {
  /// The first slot of each partition, ascending. A partition is named by its
  /// index here.
  std::vector<uint32_t> first_slots;
  uint32_t leading = 0;
  /// One for each partition.
  std::vector<answered_calls> answers;
  /// The operation goes on with this many guessed replies.
  uint64_t max_guesses = 0;

  /// The index of the partition with `slot`.
  size_t partition_of(uint32_t slot) const;
};

/// The calls that one run has made.
struct call_report {
  /// One for each partition.
  std::vector<encoded_calls> lines;
  /// The calls before the first one whose reply was not known.
  uint64_t answered = 0;
  /// That call and all later ones. If it is not 0, the run counts for nothing.
  uint64_t unanswered = 0;
};

/// Replies to the calls of one run from what is known. A reply is exact if the
/// call and all earlier calls to its partition are those that were answered.
class remote_calls {
public:
  static constexpr size_t max_calls = 10'000;
  /// Of the lines and the replies of all calls.
  static constexpr size_t max_bytes = 16 << 20;

  /// `known` is valid, and outlives this object.
  explicit remote_calls(const known_calls& known);

  size_t partition_of(uint32_t slot) const {
    return known_.partition_of(slot);
  }
  bool is_remote(uint32_t slot) const {
    return partition_of(slot) != known_.leading;
  }
  /// Without an exact reply, it returns that of an equal call, or else `guess`,
  /// so that one run finds many calls. Nothing: the run must stop.
  std::optional<reply> call(uint32_t slot, const std::vector<std::string>& line,
                            reply guess);
  bool has_guessed() const {
    return report_.unanswered != 0;
  }
  /// The run has stopped at a limit, and not for lack of a reply.
  bool has_exceeded_limits() const {
    return is_over_limits_ && report_.unanswered == 0;
  }
  call_report take_report() {
    return std::move(report_);
  }

private:
  /// The replies to equal lines, and how many of those the run has sent.
  struct equal_calls {
    std::vector<const std::string*> replies;
    size_t made = 0;
  };

  /// For the partition's latest call, which is the k-th with its line: the k-th
  /// reply to that line, or else the last one. Null if there is none.
  const std::string* find_similar(size_t partition);

  const known_calls& known_;
  call_report report_;
  /// The partitions whose calls have differed from the answered ones.
  std::vector<bool> has_diverged_;
  /// By partition, built when it is first needed.
  std::map<size_t, std::map<std::string_view, equal_calls>> by_line_;
  size_t bytes_ = 0;
  bool is_over_limits_ = false;
};

/// Whether `remote_calls` can use it.
bool is_valid(const known_calls& x);

/// The text of `too_large` for an operation that exceeds the limits above.
std::string too_many_remote_calls_text();

} // namespace covey::core
