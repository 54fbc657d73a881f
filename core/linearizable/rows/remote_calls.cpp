#include "covey/core/linearizable/rows/remote_calls.hpp"

#include <algorithm>

namespace covey::core {

size_t known_calls::partition_of(uint32_t slot) const {
  auto after = std::upper_bound(first_slots.begin(), first_slots.end(), slot);
  return static_cast<size_t>(after - first_slots.begin()) - 1;
}

bool is_valid(const known_calls& x) {
  const auto& slots = x.first_slots;
  return x.leading < slots.size() && slots.front() == 0
         && std::is_sorted(slots.begin(), slots.end())
         && x.answers.size() == slots.size()
         && std::all_of(x.answers.begin(), x.answers.end(), [](const auto& y) {
              return y.lines.size() == y.replies.size();
            });
}

std::string too_many_remote_calls_text() {
  return "the operation sends more than "
         + std::to_string(remote_calls::max_calls) + " commands or "
         + std::to_string(remote_calls::max_bytes >> 20)
         + " MB between partitions, and was not applied" + hash_tag_advice;
}

remote_calls::remote_calls(const known_calls& known)
  : known_(known), has_diverged_(known.answers.size()) {
  report_.lines.resize(known.answers.size());
}

const std::string* remote_calls::find_similar(size_t partition) {
  auto [entry, is_new] = by_line_.try_emplace(partition);
  auto& index = entry->second;
  const auto& [lines, replies] = known_.answers[partition];
  const auto& made = report_.lines[partition];
  for (size_t i = 0; is_new && i < lines.size(); ++i) {
    auto& equal = index[lines[i]];
    equal.replies.push_back(&replies[i]);
    // All calls before the latest one have had exact replies.
    equal.made += i + 1 < made.size() ? 1 : 0;
  }
  auto found = index.find(made.back());
  if (found == index.end())
    return nullptr;
  auto& equal = found->second;
  return equal.replies[std::min(equal.made++, equal.replies.size() - 1)];
}

std::optional<reply> remote_calls::call(uint32_t slot,
                                        const std::vector<std::string>& line,
                                        reply guess) {
  auto partition = partition_of(slot);
  const auto& [lines, replies] = known_.answers[partition];
  auto& made = report_.lines[partition];
  auto encoded = encode(line);
  const auto* found
    = made.size() < lines.size() && lines[made.size()] == encoded
        ? &replies[made.size()]
        : nullptr;
  auto is_exact = found != nullptr && !has_diverged_[partition];
  bytes_ += encoded.size() + (is_exact ? found->size() : 0);
  is_over_limits_
    = bytes_ > max_bytes || report_.answered + report_.unanswered >= max_calls;
  if (is_over_limits_)
    return std::nullopt;
  made.push_back(std::move(encoded));
  ++(is_exact && report_.unanswered == 0 ? report_.answered
                                         : report_.unanswered);
  has_diverged_[partition] = !is_exact;
  if (report_.unanswered > known_.max_guesses)
    return std::nullopt;
  if (!is_exact)
    found = find_similar(partition);
  return found != nullptr ? decode_reply(*found) : std::move(guess);
}

} // namespace covey::core
