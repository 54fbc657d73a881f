#include "covey/actors/redis/session/command_slots.hpp"

#include "covey/core/redis/resp_writer.hpp"

namespace covey::redis {

namespace {

constexpr size_t max_reused_line_bytes = 1 << 10;

/// The error that replaces a reply that is too large. Only a read can fail at
/// this point. The reply of a write is limited while that can still be undone.
std::optional<core::reply> check_reply_size(const redis_host& host,
                                            const core::command_spec& spec,
                                            size_t bytes) {
  if (spec.writes || spec.has(flag::runs_queue)
      || bytes <= host.most_answer_bytes())
    return std::nullopt;
  return core::reply::error("ERR the reply is too large ("
                            + std::to_string(bytes >> 20)
                            + " MB): request less data at a time");
}

/// Frees a command line, unless it is small enough to be kept for the parser.
void trim_for_reuse(core::argument_list& line) {
  auto bytes = line.capacity() * sizeof(std::string);
  for (const auto& x : line)
    bytes += x.capacity();
  if (bytes > max_reused_line_bytes)
    line = core::argument_list{};
}

} // namespace

void running_command::finish(core::reply&& x) {
  end(x);
}

void running_command::finish_with_text(core::reply::kind what,
                                       std::string_view text) {
  static const auto bulk = core::reply::bulk("");
  static const auto status = core::reply::status({});
  end(what == bulk.what ? bulk : status, {reply_bytes::form::text, text});
}

void running_command::finish_with_items(size_t count,
                                        std::string_view encoded) {
  // The statistics count each item of such a reply.
  if (count == 0 || started.spec->has(flag::array_reply))
    return pending_call::finish_with_items(count, encoded);
  static const auto some_items = core::reply::array({{}});
  host.slicer().note_long_step();
  end(some_items, {reply_bytes::form::encoded, encoded});
}

void running_command::before_change() {
  summarize_command(*started.spec, arguments, summary);
  saved_key.assign(key.substr(0, max_reused_line_bytes));
}

void running_command::end(const core::reply& x, reply_bytes body) {
  auto has_body = body.what != reply_bytes::form::none;
  auto error = check_reply_size(
    host, *started.spec, has_body ? body.bytes.size() + 3 : min_reply_bytes(x));
  const auto& result = error ? *error : x;
  if (error)
    body = {};
  // Any other command may have worked for long in the current handler.
  auto has_run_elsewhere = is_call && (has_leader || has_body);
  auto now_us = host.now_us();
  // The time slicer reads the clock after each long step, so the time since the
  // last reading is this command's.
  if (!has_run_elsewhere) {
    auto step_us = std::exchange(now_us, host.exact_us());
    execution_ns += (now_us - step_us) * 1000;
  }
  if (trace)
    execution_ns += trace->execution_ns;
  // A small value can give a large reply, as with SRANDMEMBER.
  if (!has_run_elsewhere && is_call && access == call_access::reads)
    host.slicer().note_long_step();
  outcomes.count(started, result, now_us);
  if (auto alive = session.lock())
    owner->end_command(*this, result, body, now_us);
  else
    slots.release(*this);
}

void command_slots::release(running_command& x) {
  x.session.reset();
  x.trace.reset();
  x.execution_ns = 0;
  x.is_followed = false;
  x.started.audit.reset();
  x.started.transaction.reset();
  if (!x.claim.keys.others.empty())
    x.claim.keys.others = std::vector<uint64_t>{};
  if (x.summary.capacity() > max_reused_line_bytes)
    std::string{}.swap(x.summary);
  x.summary.clear();
  x.early_replies.clear();
  trim_for_reuse(x.arguments);
  commands_.release(x);
}

void command_slots::remove_abandoned(uint64_t now_us) {
  constexpr uint64_t max_request_us = 120'000'000;
  commands_.each([&](running_command& x) {
    if (!x.is_call && x.session.expired()
        && x.started.started_us + max_request_us < now_us)
      release(x);
  });
}

} // namespace covey::redis
