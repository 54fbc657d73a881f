#include "covey/client/import/record_loader.hpp"

#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

namespace covey::client {

namespace {

constexpr size_t max_elements_per_part = 4096;
/// A part ends with the element that reaches this size.
constexpr size_t max_bytes_per_part = 4 << 20;

} // namespace

record_loader::record_loader(client& kv, request_options how, import_mode mode,
                             size_t in_flight)
  : how_(with_long_timeout(std::move(how))),
    takes_parts_(mode == import_mode::insert), writer_(kv, how_, takes_parts_),
    importer_(kv, how_, mode, in_flight) {}

void record_loader::begin_key(std::string key) {
  open_ = {};
  writer_.begin(std::move(key));
}

void record_loader::remove(std::string key) {
  std::string empty;
  core::encode(core::record{}, empty);
  importer_.put({std::move(key), std::move(empty)});
}

void record_loader::add(backup_row row) {
  // In a standby, even an expired record must replace the key's older value.
  auto replaces = how_.standby != 0;
  if (replaces && row.record.empty()) {
    remove(std::move(row.key));
  } else if (!replaces && has_expired(row.record)) {
    expired_ += row.part == 0 || is_last_part(row.record) ? 1 : 0;
    begin_key({});
  } else if (row.part == 0) {
    add_whole(std::move(row.key), std::move(row.record));
  } else {
    add_part(std::move(row));
  }
}

void record_loader::add_whole(std::string key, std::string record) {
  // A set or map may have grown too large for one operation.
  if (takes_parts_)
    record = without_entries(std::move(record), wall_clock_ms());
  auto elements = elements_of(record);
  if (elements && !writer_.refusal(elements->kind, elements->items).empty()) {
    begin_key(std::move(key));
    return close_key(record);
  }
  if (!elements || !takes_parts_
      || (elements->items.size() <= max_elements_per_part
          && record.size() <= max_bytes_per_part))
    return importer_.put({std::move(key), std::move(record)});
  begin_key(std::move(key));
  core::collection_items part;
  size_t bytes = 0;
  for (const auto& item : elements->items) {
    part.push_back(item);
    bytes += item.first.size() + item.second.size();
    if (part.size() == max_elements_per_part || bytes >= max_bytes_per_part
        || &item == &elements->items.back()) {
      take_part(with_elements(record, std::exchange(part, {})));
      bytes = 0;
    }
  }
  close_key(with_elements(record, {}));
}

void record_loader::add_part(backup_row row) {
  if (row.key != writer_.key())
    begin_key(std::move(row.key));
  auto elements = elements_of(row.record);
  if (row.part != ++open_.parts || !elements)
    writer_.refuse(errc::bad_message,
                   "some of its elements are missing from the backup");
  if (elements && elements->items.empty())
    close_key(row.record);
  else
    take_part(std::move(row.record));
}

void record_loader::take_part(std::string record) {
  auto elements = elements_of(record).value_or(record_elements{});
  writer_.check(elements.kind, elements.items);
  if (!writer_.ok())
    return;
  if (takes_parts_) {
    importer_.send_retries();
    if (how_.standby != 0 && !std::exchange(open_.is_cleared, true)) {
      remove(writer_.key());
      importer_.drain();
    }
    // The keyspace may have just been created.
    return writer_.write_part(record, [](errc code) {
      return is_transient(code) || code == errc::unknown_keyspace;
    });
  }
  open_.bytes += record.size();
  open_.records.push_back(std::move(record));
  if (open_.bytes > core::highest_whole_value_bytes)
    writer_.refuse(errc::value_too_large, too_large_for_leaderless);
}

std::string record_loader::joined_parts() const {
  core::collection_items all;
  for (const auto& record : open_.records)
    if (auto part = elements_of(record))
      all.insert(all.end(), part->items.begin(), part->items.end());
  std::sort(all.begin(), all.end());
  return with_elements(open_.records.back(), all);
}

void record_loader::close_key(const std::string& last_record) {
  take_part(last_record);
  if (writer_.ok() && !takes_parts_)
    importer_.put({writer_.key(), joined_parts()});
  else
    importer_.count_key(writer_.key(), writer_.outcome());
  begin_key({});
}

void record_loader::finish() {
  importer_.drain();
  for (const auto& line : importer_.take_news())
    std::fprintf(stderr, "%s\n", line.c_str());
}

} // namespace covey::client
