#include "covey/actors/ports/request_board.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/spare_batches.hpp"

namespace covey {

namespace {

constexpr uint64_t max_admission_wait_ms = 10'000;

client_answer overload_error(uint64_t id) {
  auto result = error_response(
    errc::overloaded, "the node is overloaded and did not execute the request: "
                      "reduce the load or add nodes");
  result.id = id;
  return result;
}

} // namespace

void request_board::add(client_op&& op, answer_to done, uint64_t now_ms) {
  ticket id;
  auto* x = rows_.add(id);
  if (x == nullptr) {
    auto error = overload_error(0);
    error.verb = op.verb();
    return done(error);
  }
  op.id = id.pack();
  // A hot key does not slow down a partition. Elsewhere, its reads do not wait
  // behind its writes.
  auto lane
    = op.is<partition_operation>()
        ? op.id
        : core::hash64(op.key) + op.keyspace + static_cast<uint64_t>(op.verb());
  if (op.verb() == client_verb::get)
    queue_.add(op.id, lane, std::nullopt);
  else
    queue_.add(op.id, lane, op.payload().size() + op.page_bytes());
  x->op = std::move(op);
  x->done = std::move(done);
  x->deadline_ms = now_ms + max_admission_wait_ms;
}

std::vector<client_op>
request_board::take_ops(const core::request_queue::window& room,
                        uint64_t now_ms) {
  std::vector<client_op> result;
  while (auto id = queue_.next(room, now_ms)) {
    auto& x = *rows_.find(ticket::unpack(*id));
    if (now_ms <= x.deadline_ms) {
      x.sent_ms = now_ms;
      add_to_batch(result, x.op);
      continue;
    }
    auto error = overload_error(*id);
    complete(error);
  }
  return result;
}

void request_board::answer(client_answer&& a, uint64_t now_ms) {
  auto* x = rows_.find(ticket::unpack(a.id));
  if (x == nullptr)
    return;
  if (a.code == errc::overloaded && !a.maybe_written
      && queue_.retry(a.id, now_ms, x->deadline_ms)) {
    x->sent_ms.reset();
    return;
  }
  if (x->op.verb() == client_verb::get) {
    // Nothing can be there.
    if (a.code == errc::empty_key)
      a.code = errc::none;
    uint64_t bytes = a.reply.size();
    for (const auto& value : a.values)
      bytes += value.size();
    queue_.observe_read(bytes);
  }
  complete(a);
  // The rest of the batch may have to wait for another time slice.
  recycle(a.values);
  a.reply = {};
  a.entries.clear();
  a.charge = {};
}

void request_board::complete(client_answer& a) {
  auto id = ticket::unpack(a.id);
  auto& x = *rows_.find(id);
  a.verb = x.op.verb();
  auto done = std::move(x.done);
  rows_.remove(id);
  queue_.remove(a.id);
  done(a);
}

void request_board::expire(uint64_t sent_before_ms) {
  std::vector<uint64_t> lost;
  rows_.each([&](const ticket& id, const row& x) {
    if (x.sent_ms && *x.sent_ms < sent_before_ms)
      lost.push_back(id.pack());
  });
  for (auto id : lost) {
    auto a = error_response(errc::timed_out, {}, true);
    a.id = id;
    complete(a);
  }
}

} // namespace covey
