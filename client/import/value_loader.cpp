#include "covey/client/import/value_loader.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/common/report.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// A put's weight is its bytes, plus this much for each row that it writes.
constexpr size_t row_weight = 256;
/// Bounds memory, and the time that a put waits for earlier ones.
constexpr size_t max_weight_in_flight = 16 << 20;

} // namespace

value_loader::value_loader(client& kv, const request_options& how,
                           bool is_linearizable, import_mode mode,
                           size_t in_flight)
  : kv_(kv), is_linearizable_(is_linearizable),
    writer_(kv, with_long_timeout(how), is_linearizable),
    importer_(kv, with_long_timeout(how), mode, in_flight) {
  importer_.name_all_refused_keys();
}

void value_loader::add(const core::rdb::file_key& key,
                       core::rdb::value_part& part) {
  auto is_whole = !open_ && part.is_last;
  if (!open_) {
    open_ = open_key{key.expires_at_ms};
    writer_.begin(key.name);
  }
  writer_.check(part.kind, part.items);
  if (is_whole || !is_linearizable_) {
    join(part);
    if (part.is_last)
      put_joined();
    return;
  }
  restore(part.kind, part.items);
  if (part.is_last) {
    restore(part.kind, {});
    close_key();
  }
}

void value_loader::join(core::rdb::value_part& part) {
  if (writer_.ok() && !open_->joined.add(part))
    writer_.refuse(errc::bad_message, "the file has one of its elements twice");
  auto bytes = open_->joined.bytes() + open_->joined.items();
  if (bytes > core::highest_value_bytes + 1)
    writer_.refuse(errc::value_too_large,
                   "it is above the highest limits.value-bytes, 128 MB");
  else if (bytes > core::highest_whole_value_bytes && !is_linearizable_)
    writer_.refuse(errc::value_too_large,
                   part.kind == core::value_kind::string
                     ? "only a linearizable keyspace can hold more than 16 MB"
                     : too_large_for_leaderless);
}

void value_loader::put_joined() {
  if (!writer_.ok())
    return close_key();
  if (weight_ > max_weight_in_flight)
    drain();
  weight_ += open_->joined.bytes() + (open_->joined.items() + 1) * row_weight;
  importer_.put(
    {writer_.key(), open_->joined.take_packed_value(), open_->expires_at_ms});
  open_.reset();
}

void value_loader::restore(core::value_kind kind,
                           const core::collection_items& items) {
  auto& key = *open_;
  if (writer_.ok() && !key.origin && writer_.remove().ok())
    key.origin = kv_.new_request_id();
  auto value = core::encode_items(items, kind);
  if (value.size()
      > core::highest_value_bytes + core::rdb::part_builder::max_bytes)
    writer_.refuse(
      errc::value_too_large,
      "an element is above the highest limits.value-bytes, 128 MB");
  writer_.write_part(part_record(value, key.expires_at_ms, key.origin));
}

void value_loader::close_key() {
  importer_.count_key(writer_.key(), writer_.outcome());
  if (!writer_.ok())
    abandon_key();
  open_.reset();
}

void value_loader::abandon_key() {
  if (open_ && open_->origin && !writer_.remove().ok())
    importer_.add_news(for_terminal("covey: key '" + writer_.key()
                                    + "' is incomplete and could not be "
                                      "deleted; import it again."));
  open_.reset();
}

void value_loader::drain() {
  weight_ = 0;
  importer_.drain();
}

std::vector<std::string> value_loader::work() {
  importer_.send_retries();
  return importer_.take_news();
}

} // namespace covey::client
