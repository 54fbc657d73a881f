// The row of a prepared part (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/transactions/transaction_step.hpp"

namespace covey::core {

/// It holds effects and not commands, because SPOP would choose again. At the
/// home it is also the record of the attempt: pending, or committed with only
/// the header left. A missing record means that the attempt is aborted.
struct intent {
  part_header header;
  uint64_t patience_ms = 0;
  /// The locks.
  std::vector<std::string> places{};
  /// Not 0: the commit takes this pin.
  uint64_t snapshot = 0;
  /// Keys that had not expired by this time have not expired at the commit.
  uint64_t date_ms = 0;
  /// Of the version that the effects have.
  uint64_t counter = 0;
  int64_t added_keys = 0;
  std::string effects{};
  /// As in `leader_notes`.
  std::vector<std::string> changes{};
  std::vector<std::pair<std::string, std::string>> commands{};

  bool is_committed() const {
    return !header.others.empty();
  }
};

std::string encode(const intent& x);
std::optional<intent> decode_intent(std::string_view bytes);

} // namespace covey::core
