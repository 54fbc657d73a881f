#include "covey/client/import/collection_writer.hpp"

namespace covey::client {

std::string
collection_writer::refusal(core::value_kind kind,
                           const core::collection_items& items) const {
  return is_linearizable_ ? std::string{} : leaderless_refusal(kind, items);
}

void collection_writer::begin(std::string key) {
  key_ = std::move(key);
  outcome_ = {};
}

void collection_writer::refuse(errc code, std::string why) {
  if (!ok())
    return;
  outcome_.code = code;
  outcome_.text = std::move(why);
}

void collection_writer::check(core::value_kind kind,
                              const core::collection_items& items) {
  if (auto why = refusal(kind, items); !why.empty())
    refuse(errc::bad_message, std::move(why));
}

request_options collection_writer::with_new_request_id() {
  auto how = how_;
  how.request = kv_.new_request_id();
  return how;
}

void collection_writer::write_part(const std::string& record,
                                   bool (*may_retry)(errc)) {
  if (!ok())
    return;
  auto how = with_new_request_id();
  outcome_ = with_retries(
    [&] {
      return kv_.restore_part(key_, record, how);
    },
    may_retry);
}

result collection_writer::remove() {
  auto how = with_new_request_id();
  auto removed = with_retries([&] {
    return kv_.remove(key_, how);
  });
  if (ok())
    outcome_ = removed;
  return removed;
}

} // namespace covey::client
