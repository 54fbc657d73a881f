// The dialogue of anti-entropy, as values: every field from outside is checked.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/leaderless/repair/exchange_messages.hpp"
#include "covey/messages/errors.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey {

/// A question, or the request to start a session.
struct exchange_ask {
  uint64_t exchange = 0;
  /// `question` is none then. Its ranges, if there are any, are the slots to
  /// compare: the sender is no home of them, and gives what it has.
  bool begins = false;
  uint32_t group = 0;
  uint32_t tree_number = 0;
  core::epoch_id epoch;
  core::exchange_question question;
};

struct exchange_answer {
  uint64_t exchange = 0;
  /// Not none: the question is refused.
  errc code = errc::none;
  uint32_t tree_number = 0;
  core::exchange_answer answer;
};

/// Slots found equal, of those that both are homes of.
struct exchange_end {
  uint64_t exchange = 0;
  std::vector<core::slot_range> equal;
  bool over = false;
  /// As in core::equal_slots; sorted.
  std::vector<std::pair<uint16_t, uint64_t>> watermarks;
  /// An encoded core::hint_report, which is sent outside any exchange.
  std::string hint_report{};
};

std::string serialize(const exchange_ask& in);
std::string serialize(const exchange_answer& in);
std::string serialize(const exchange_end& in);

// Nothing for bytes that no sound peer sends: too many of something, what is
// to be sorted not sorted, slots, depths and leaves that do not exist.
std::optional<exchange_ask> parse_exchange_ask(std::string_view bytes);
std::optional<exchange_answer> parse_exchange_answer(std::string_view bytes);
std::optional<exchange_end> parse_exchange_end(std::string_view bytes);

/// About what a part takes in a message.
size_t size_of(const core::part_answer& x);

} // namespace covey
