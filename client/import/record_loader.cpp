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
  : kv_(kv), how_(with_long_timeout(std::move(how))),
    takes_parts_(mode == import_mode::insert),
    importer_(kv, how_, mode, in_flight) {}

std::string record_loader::refusal(const record_elements& x) {
  return takes_parts_ ? expiry_check_.refusal(x.kind, x.items)
                      : leaderless_refusal(x.kind, x.items);
}

void record_loader::remove(std::string key) {
  std::string empty;
  core::encode(core::record{}, empty);
  importer_.put({std::move(key), std::move(empty)});
}

void record_loader::add(backup_row row) {
  // Such a standby keeps expired keys until a point deletes them.
  auto replaces = how_.standby != 0 && takes_parts_;
  if (replaces && row.record.empty()) {
    remove(std::move(row.key));
  } else if (!replaces && has_expired(row.record)) {
    expired_ += row.part == 0 || is_last_part(row.record) ? 1 : 0;
    open_ = {};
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
  if (elements && !refusal(*elements).empty()) {
    open_ = {std::move(key)};
    return close_key(record);
  }
  if (!elements || !takes_parts_
      || (elements->items.size() <= max_elements_per_part
          && record.size() <= max_bytes_per_part))
    return importer_.put({std::move(key), std::move(record)});
  open_ = {std::move(key)};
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
  if (row.key != open_.key)
    open_ = {std::move(row.key)};
  auto elements = elements_of(row.record);
  if (row.part != ++open_.parts || !elements) {
    open_.outcome.code = errc::bad_message;
    open_.outcome.text = "some of its elements are missing from the backup";
  }
  if (elements && elements->items.empty())
    close_key(row.record);
  else
    take_part(std::move(row.record));
}

void record_loader::take_part(std::string record) {
  if (!open_.outcome.ok())
    return;
  if (auto why = refusal(elements_of(record).value_or(record_elements{}));
      !why.empty()) {
    open_.outcome.code = errc::bad_message;
    open_.outcome.text = std::move(why);
    return;
  }
  if (takes_parts_) {
    importer_.send_retries();
    if (how_.standby != 0 && !std::exchange(open_.is_cleared, true)) {
      remove(open_.key);
      importer_.drain();
    }
    auto how = how_;
    how.request = kv_.new_request_id();
    open_.outcome = with_retries(
      [&] {
        return kv_.restore_part(open_.key, record, how);
      },
      [](errc code) {
        return is_transient(code) || code == errc::unknown_keyspace;
      });
    return;
  }
  open_.bytes += record.size();
  open_.records.push_back(std::move(record));
  if (open_.bytes > highest_value_limit) {
    open_.outcome.code = errc::value_too_large;
    open_.outcome.text = too_large_for_leaderless;
  }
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
  if (open_.outcome.ok() && !takes_parts_)
    importer_.put({open_.key, joined_parts()});
  else
    importer_.count_key(open_.key, open_.outcome);
  open_ = {};
}

void record_loader::finish() {
  importer_.drain();
  for (const auto& line : importer_.take_news())
    std::fprintf(stderr, "%s\n", line.c_str());
}

} // namespace covey::client
