#include "covey/actors/ports/call_replies.hpp"

namespace covey {

namespace {

using reply_kind = core::reply::kind;

/// Reads the header of an encoded array. Returns the number of its items, or 0
/// unless all of them are valid and can be read in place.
size_t count_flat_items(core::byte_reader& in) {
  if (reply_kind{in.u8()} != reply_kind::array)
    return 0;
  auto count = in.varint();
  auto items = in;
  for (uint64_t i = 0; i < count && items.ok(); ++i) {
    auto what = reply_kind{items.u8()};
    if (what == reply_kind::integer)
      items.u64();
    else if (what == reply_kind::bulk || what <= reply_kind::status)
      items.bytes();
    else
      return 0;
  }
  return items.done() ? count : 0;
}

} // namespace

call_replies::call_replies(const keyspace_host& host, client_answer& response,
                           size_t sent, bool is_from_leader)
  : host_(host), response_(response), in_(response.reply.view()) {
  auto min_replies = is_from_leader ? 1 : sent;
  if (response.code == errc::none)
    count_ = count_flat_items(in_);
  if (count_ < min_replies || count_ > sent)
    decode(sent, min_replies);
}

void call_replies::decode(size_t sent, size_t min_replies) {
  count_ = sent;
  if (response_.code != errc::none)
    return;
  core::decode_items(response_.reply.view(), decoded_);
  if (decoded_.empty())
    if (auto x = core::decode_reply(response_.reply); x && x->is_error())
      decoded_.assign(sent, *x);
  if (decoded_.size() < min_replies || decoded_.size() > sent)
    response_ = error_response(errc::bad_message, malformed_reply_text, true);
  else
    count_ = decoded_.size();
}

void call_replies::finish_next(pending_call& x) {
  auto index = next_++;
  x.execution_ns = response_.execution.ns_of(index);
  if (response_.code != errc::none && x.messages == call_messages::only)
    return x.finish({});
  if (response_.code != errc::none)
    return x.finish(host_.error_reply(request_failure::from_payload(
      response_.code, response_.maybe_written && x.writes(), response_.text)));
  if (!decoded_.empty()) {
    auto& own = decoded_[index];
    return x.finish(own.is_error() && (x.has_leader || own.number != 0)
                      ? host_.translate_error(std::move(own))
                      : std::move(own));
  }
  auto what = reply_kind{in_.u8()};
  if (what == reply_kind::integer)
    x.finish(core::reply::integer(static_cast<int64_t>(in_.u64())));
  else if (what == reply_kind::nil)
    x.finish(in_.bytes().empty() ? core::reply{} : core::reply::null_array());
  else
    x.finish_with_text(what, in_.bytes());
}

} // namespace covey
