#include "covey/actors/ports/call_replies.hpp"

#include "covey/core/values/reply_parts.hpp"

namespace covey {

namespace {

/// Reads the header of an encoded array. Returns the number of its items, or 0
/// unless all of them are valid.
size_t count_valid_items(core::byte_reader& in) {
  auto all = in;
  auto header = core::read_reply_part(in);
  return header.what == core::reply::kind::array && core::skip_reply(all)
             && all.done()
           ? static_cast<size_t>(header.number)
           : 0;
}

} // namespace

call_replies::call_replies(const keyspace_host& host, client_answer& response,
                           size_t sent, bool is_from_leader)
  : host_(host), response_(response), in_(response.reply.view()), count_(sent) {
  if (response.code != errc::none)
    return;
  auto count = count_valid_items(in_);
  if (count >= (is_from_leader ? 1 : sent) && count <= sent) {
    count_ = count;
    return;
  }
  if (auto x = core::decode_reply(response.reply); x && x->is_error())
    common_error_ = std::move(x);
  else
    response_ = error_response(errc::bad_message, malformed_reply_text, true);
}

void call_replies::fail(pending_call& x, core::reply error) const {
  x.finish(x.has_leader || error.number != 0
             ? host_.translate_error(std::move(error))
             : std::move(error));
}

void call_replies::finish_next(pending_call& x) {
  using kind = core::reply::kind;
  x.execution_ns = response_.execution.ns_of(next_++);
  if (response_.code != errc::none && x.messages == call_messages::only)
    return x.finish({});
  if (response_.code != errc::none)
    return x.finish(host_.error_reply(request_failure::from_payload(
      response_.code, response_.maybe_written && x.writes(), response_.text)));
  if (common_error_)
    return fail(x, *common_error_);
  auto start = in_;
  auto part = core::read_reply_part(in_);
  if (part.what == kind::bulk || part.what == kind::status)
    return x.finish_with_text(part.what, part.text);
  if (part.what == kind::error)
    return fail(x, {part.what, part.number, std::string{part.text}, {}});
  if (!core::reply::has_items(part.what))
    return x.finish({part.what, part.number, std::string{part.text}, {}});
  in_ = start;
  core::skip_reply(in_);
  x.finish_with_items(static_cast<size_t>(part.number),
                      start.raw(start.remaining() - in_.remaining()));
}

} // namespace covey
