#include "covey/core/redis/migration/notifications.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core::migration {

std::optional<changed_key> parse_notification(std::string_view channel,
                                              std::string_view message) {
  auto kind = channel.substr(0, channel.find('@') + 1);
  auto end = channel.find("__:");
  if ((kind != "__keyspace@" && kind != "__keyevent@")
      || end == std::string_view::npos)
    return std::nullopt;
  auto database
    = to_integer(channel.substr(kind.size(), end - kind.size())).value_or(-1);
  if (database < 0)
    return std::nullopt;
  auto key = channel.substr(end + 3);
  auto event = message;
  if (kind == "__keyevent@")
    std::swap(key, event);
  return changed_key{static_cast<uint64_t>(database), std::string{key},
                     event == "hexpired"};
}

std::string title_of_copy(const std::string& key) {
  return "the copy of '" + key + "'";
}

replayed_write copying_write(const std::string& key, dumped_key state) {
  replayed_write result{0, title_of_copy(key), {}};
  result.is_deletion = !state.payload;
  result.effect = translate(
    state.payload ? command{"RESTORE", key, std::to_string(state.expires_at_ms),
                            std::move(*state.payload), "ABSTTL"}
                  : command{"DEL", key},
    0);
  return result;
}

bool notifies_of_all_keys(std::string_view setting) {
  constexpr std::string_view classes = "g$lshzxet";
  auto has = [setting](char flag) {
    return setting.find(flag) != std::string_view::npos;
  };
  return (has('K') || has('E'))
         && (has('A') || std::all_of(classes.begin(), classes.end(), has));
}

} // namespace covey::core::migration
