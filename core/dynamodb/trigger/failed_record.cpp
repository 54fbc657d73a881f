#include "covey/core/dynamodb/trigger/failed_record.hpp"

#include "covey/core/dynamodb/trigger/item_members.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_event_part_bytes = 350'000;

/// Cuts between characters.
std::vector<std::string_view> event_parts(std::string_view text) {
  std::vector<std::string_view> result;
  while (!text.empty()) {
    auto size = std::min(text.size(), max_event_part_bytes);
    while (size < text.size() && (text[size] & 0xc0) == 0x80)
      --size;
    result.push_back(text.substr(0, size));
    text.remove_prefix(size);
  }
  return result;
}

} // namespace

std::string failed_record_line(std::string_view trigger,
                               const delivery_job& job) {
  json_writer out;
  out.begin_object().name(trigger_key_name).string(trigger);
  out.name("attempts").integer(job.failed_attempts);
  out.name("error").string(job.cause).name("event").raw(job.batch.json);
  return out.end_object().take() + '\n';
}

std::vector<std::string> failed_record_requests(std::string_view table,
                                                std::string_view trigger,
                                                const delivery_job& job) {
  auto parts = event_parts(job.batch.json);
  std::vector<std::string> result;
  for (auto part : parts) {
    auto number = std::to_string(result.size() + 1);
    auto key = job.batch.sequence_numbers.front();
    key.append(number.size() < 2 ? ".0" : ".").append(number);
    json_writer out;
    out.begin_object().name("TableName").string(table);
    out.name("Item").begin_object();
    write_text_attribute(out, trigger_key_name, trigger);
    write_text_attribute(out, failed_record_key_name, key);
    write_number_attribute(out, "attempts", job.failed_attempts);
    write_text_attribute(out, "error", job.cause);
    write_number_attribute(out, "parts", parts.size());
    write_text_attribute(out, "event", part);
    result.push_back(out.end_object().end_object().take());
  }
  return result;
}

} // namespace covey::core::dynamodb
