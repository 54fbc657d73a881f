#include "covey/core/linearizable/session_sweeper.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

void session_sweeper::step(const std::vector<uuid>& members, uint64_t now_ms) {
  constexpr size_t max_step_rows = 512;
  constexpr size_t max_step_bytes = 1 << 20;
  if (!is_due(now_ms))
    return;
  std::vector<std::pair<std::string, std::optional<std::string>>> changes;
  row_count read;
  auto visit = [&](std::string_view key, std::string_view value) {
    if (read.rows++ >= max_step_rows || read.bytes >= max_step_bytes) {
      cursor_ = key;
      return false;
    }
    read.bytes += value.size();
    byte_reader name{key.substr(row_key::sessions.size())};
    auto is_member = std::binary_search(members.begin(), members.end(),
                                        uuid{name.u64(), name.u64()});
    byte_reader in{value};
    in.varint();
    in.varint();
    auto number = value.substr(0, value.size() - in.remaining());
    if (is_member && number == value)
      return true;
    auto earlier = last_pass_.find(key);
    if (earlier == last_pass_.end() || earlier->second != number)
      this_pass_.emplace(key, number);
    else if (is_member)
      changes.emplace_back(key, number);
    else
      changes.emplace_back(key, std::nullopt);
    return true;
  };
  rows_.reader().scan(std::exchange(cursor_, {}),
                      prefix_end(std::string{row_key::sessions}), visit);
  for (auto& [key, value] : changes)
    rows_.put(key, std::move(value));
  if (!cursor_.empty())
    return;
  cursor_ = row_key::sessions;
  last_pass_ = std::exchange(this_pass_, {});
  next_pass_ms_ = now_ms + period_ms_;
}

} // namespace covey::core
