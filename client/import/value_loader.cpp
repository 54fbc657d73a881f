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
  : kv_(kv), how_(with_long_timeout(how)), is_linearizable_(is_linearizable),
    importer_(kv, how_, mode, in_flight) {
  importer_.name_all_refused_keys();
}

void value_loader::add(const core::rdb::file_key& key,
                       core::rdb::value_part& part) {
  auto is_whole = !open_ && part.is_last;
  if (!open_)
    open_ = {key.name, key.expires_at_ms};
  if (auto why = is_linearizable_ ? expiry_check_.refusal(part.kind, part.items)
                                  : leaderless_refusal(part.kind, part.items);
      !why.empty())
    refuse(errc::bad_message, std::move(why));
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

void value_loader::refuse(errc code, std::string why) {
  if (!open_->outcome.ok())
    return;
  open_->outcome.code = code;
  open_->outcome.text = std::move(why);
}

void value_loader::join(core::rdb::value_part& part) {
  if (open_->outcome.ok() && !open_->joined.add(part))
    refuse(errc::bad_message, "the file has one of its elements twice");
  if (open_->joined.bytes() + open_->joined.items() > highest_value_limit)
    refuse(errc::value_too_large,
           is_linearizable_ || part.kind == core::value_kind::string
             ? "it is above the highest limits.value-bytes, 16 MB"
             : too_large_for_leaderless);
}

void value_loader::put_joined() {
  if (!open_->outcome.ok())
    return close_key();
  if (weight_ > max_weight_in_flight)
    drain();
  weight_ += open_->joined.bytes() + (open_->joined.items() + 1) * row_weight;
  importer_.put({std::move(open_->name), open_->joined.take_packed_value(),
                 open_->expires_at_ms});
  open_.reset();
}

result value_loader::remove_key() {
  // With one request ID, a delayed copy cannot delete later parts.
  auto how = how_;
  how.request = kv_.new_request_id();
  return with_retries([&] {
    return kv_.remove(open_->name, how);
  });
}

void value_loader::restore(core::value_kind kind,
                           const core::collection_items& items) {
  auto& key = *open_;
  if (key.outcome.ok() && !key.origin) {
    key.outcome = remove_key();
    if (key.outcome.ok())
      key.origin = kv_.new_request_id();
  }
  auto value = core::encode_items(items, kind);
  if (value.size() > highest_value_limit + core::rdb::part_builder::max_bytes)
    refuse(errc::value_too_large,
           "an element is above the highest limits.value-bytes, 16 MB");
  if (!key.outcome.ok())
    return;
  auto record = part_record(value, key.expires_at_ms, key.origin);
  key.outcome = with_retries([&] {
    return kv_.restore_part(key.name, record, how_);
  });
}

void value_loader::close_key() {
  importer_.count_key(open_->name, open_->outcome);
  if (!open_->outcome.ok())
    abandon_key();
  open_.reset();
}

void value_loader::abandon_key() {
  if (open_ && open_->origin && !remove_key().ok())
    importer_.add_news(for_terminal("covey: key '" + open_->name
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
