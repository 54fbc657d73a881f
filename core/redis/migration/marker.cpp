#include "covey/core/redis/migration/marker.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

constexpr const char* server_format = "import-1";
constexpr const char* shards_format = "import-2";
constexpr std::string_view held_fields_suffix = "+fields";
constexpr std::string_view unread_replies_suffix = "+unread";
constexpr size_t marker_head_words = 6;
constexpr size_t words_per_shard = 6;

std::string spaced_numbers(std::initializer_list<uint64_t> numbers) {
  std::string result;
  for (auto number : numbers)
    result += ' ' + std::to_string(number);
  return result;
}

bool take_suffix(std::string& format, std::string_view suffix) {
  auto start = format.size() - std::min(format.size(), suffix.size());
  if (std::string_view{format}.substr(start) != suffix)
    return false;
  format.resize(start);
  return true;
}

} // namespace

bool shard_progress::has_failed_over_to(const std::string& other,
                                        const source_status& status) const {
  return other != node && !status.previous_id.empty()
         && replication_id
              == (is_scanned() ? scan_prefix : "") + status.previous_id;
}

std::vector<std::string> import_marker::layout() const {
  std::vector<std::string> result;
  result.reserve(shards.size());
  for (const auto& x : shards)
    result.push_back(x.slots);
  return result;
}

size_t import_marker::copied_shards() const {
  return static_cast<size_t>(
    std::count_if(shards.begin(), shards.end(), [](const auto& x) {
      return x.is_copied();
    }));
}

std::string encode_marker(const import_marker& x) {
  auto phase = static_cast<uint64_t>(x.phase);
  std::string suffix{x.has_held_fields ? held_fields_suffix : ""};
  if (x.has_unread_replies)
    suffix += unread_replies_suffix;
  if (const auto& only = x.shards.front();
      only.slots == whole_source && !only.is_scanned())
    return x.owner + ' ' + server_format + suffix + ' ' + x.mapping + ' '
           + only.replication_id
           + spaced_numbers({x.sequence, phase, only.resume.offset,
                             only.resume.database, only.applied, x.losses});
  auto result = x.owner + ' ' + shards_format + suffix + ' ' + x.mapping
                + spaced_numbers({x.sequence, phase, x.losses});
  for (const auto& shard : x.shards) {
    for (const auto* word : {&shard.slots, &shard.node, &shard.replication_id})
      result.append(" ").append(*word);
    result += spaced_numbers(
      {shard.resume.offset, shard.resume.database, shard.applied});
  }
  return result;
}

std::optional<import_marker> decode_marker(std::string_view text) {
  std::vector<std::string> words;
  if (!split_line(text, words) || words.size() < 2)
    return std::nullopt;
  auto has_unread_replies = take_suffix(words[1], unread_replies_suffix);
  auto has_held_fields = take_suffix(words[1], held_fields_suffix);
  if (words.size() == 10 && words[1] == server_format)
    words
      = {words[0],     shards_format, words[2], words[4], words[5], words[9],
         whole_source, "-",           words[3], words[6], words[7], words[8]};
  if (words.size() <= marker_head_words || words[1] != shards_format
      || (words.size() - marker_head_words) % words_per_shard != 0)
    return std::nullopt;
  auto is_valid = true;
  auto number = [&words, &is_valid](size_t i) {
    auto parsed = to_integer(words[i]).value_or(-1);
    is_valid = is_valid && parsed >= 0;
    return static_cast<uint64_t>(parsed);
  };
  if (number(4) > static_cast<uint64_t>(import_phase::finishing))
    return std::nullopt;
  import_marker result{
    words[0],  number(3), words[2],       static_cast<import_phase>(number(4)),
    number(5), {},        has_held_fields};
  result.has_unread_replies = has_unread_replies;
  for (auto i = marker_head_words; i < words.size(); i += words_per_shard)
    result.shards.push_back({words[i],
                             words[i + 1],
                             words[i + 2],
                             {number(i + 3), number(i + 4)},
                             number(i + 5)});
  if (!is_valid)
    return std::nullopt;
  return result;
}

std::optional<import_marker>
combine_markers(const std::vector<import_marker>& all) {
  if (all.empty())
    return std::nullopt;
  auto result = *std::max_element(all.begin(), all.end(),
                                  [](const auto& x, const auto& y) {
                                    return x.sequence < y.sequence;
                                  });
  for (const auto& x : all) {
    result.has_held_fields = result.has_held_fields || x.has_held_fields;
    result.has_unread_replies
      = result.has_unread_replies || x.has_unread_replies;
  }
  // A change of phase reaches the keyspaces one by one.
  for (auto phase : {import_phase::copying, import_phase::finishing})
    for (const auto& x : all)
      if (x.phase == phase)
        result.phase = phase;
  return result;
}

} // namespace covey::core::migration
