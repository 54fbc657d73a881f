#include "covey/actors/ports/request_board.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/request_hold.hpp"

#include <vector>

namespace covey {

namespace {

constexpr uint64_t max_admission_wait_us = 10'000'000;
constexpr uint64_t max_small_answer_bytes = 4 << 10;

} // namespace

request_board::~request_board() {
  rows_.each([this](const row& x) {
    if (!x.is_in_flight)
      return;
    auto lost = error_response(errc::connection_lost);
    gate_->finish(x.held, lost, 0);
  });
}

void request_board::add(client_op&& op, answer_to&& done, uint64_t now_us) {
  auto& x = rows_.take();
  op.id = x.id;
  auto verb = op.verb();
  // A hot key does not slow down a partition. Elsewhere, its reads do not wait
  // behind its writes.
  auto lane = op.is<partition_operation>() ? op.id
                                           : core::hash64(op.key) + op.keyspace
                                               + static_cast<uint64_t>(verb);
  if (verb == client_verb::get)
    queue_.add(x, op.keyspace, lane, std::nullopt);
  else
    queue_.add(x, op.keyspace, lane, op.payload().size() + op.page_bytes());
  x.op.emplace(std::move(op));
  x.done.swap(done);
  x.trace = traces_.current_id();
  x.deadline_us = now_us + max_admission_wait_us;
}

void request_board::submit(const core::request_queue::window& room,
                           uint64_t now_us) {
  auto now_ms = now_us / 1000;
  std::string text;
  while (auto* next = queue_.next(room, now_ms)) {
    auto& x = static_cast<row&>(*next);
    auto code = errc::overloaded;
    if (now_us <= x.deadline_us || now_us <= give_up_us(x))
      code = gate_->submit(*x.op, x.held, text);
    else
      text = "the node is overloaded and did not execute the request: reduce "
             "the load or add nodes";
    x.is_in_flight = code == errc::none;
    if (x.is_in_flight)
      continue;
    auto refusal = gate_->answer_refused(*x.op, code, std::exchange(text, {}));
    conclude(x, refusal, now_us);
  }
}

bool request_board::answer(client_answer& a, uint64_t now_us) {
  auto* x = rows_.find(a.id);
  if (x == nullptr || !std::exchange(x->is_in_flight, false))
    return true;
  gate_->finish(x->held, a, now_us);
  uint64_t bytes = a.reply.size();
  for (const auto& value : a.values)
    bytes += value.size();
  if (x->held.verb == client_verb::get && a.code != errc::overloaded)
    queue_.observe_read(bytes);
  const auto* get = x->op->find<client_get>();
  auto is_small
    = bytes <= max_small_answer_bytes
      && (get != nullptr ? get->accepts_plain : x->op->is<client_put>());
  conclude(*x, a, now_us);
  // The rest of the batch may have to wait for another time slice.
  if (!is_small) {
    a.values.clear();
    a.reply = {};
    a.entries.clear();
    a.charge = {};
  }
  return is_small;
}

uint64_t request_board::give_up_us(const row& x) const {
  // The requests in flight may be waiting out a stall.
  return x.deadline_us
         + (gate_->is_held(*x.op)
              ? core::request_hold_us - core::max_stall_ms * 1000
              : 0);
}

void request_board::conclude(row& x, client_answer& a, uint64_t now_us) {
  if (a.code == errc::overloaded && !a.maybe_written
      && queue_.retry(x, x.id, now_us / 1000, give_up_us(x) / 1000))
    return;
  a.verb = x.op->verb();
  // Nothing can be there.
  if (a.code == errc::empty_key && a.verb == client_verb::get)
    a.code = errc::none;
  answer_to done;
  done.swap(x.done);
  x.op.reset();
  request_traces::scope traced{traces_, x.trace,
                               x.trace != 0 ? a.execution.ns_of(0) : 0};
  queue_.remove(x);
  rows_.release(x);
  done(a);
}

void request_board::expire(uint64_t max_us, uint64_t now_us) {
  std::vector<uint64_t> lost;
  rows_.each([&](const row& x) {
    if (x.is_in_flight && x.held.admitted_us + max_us < now_us)
      lost.push_back(x.id);
  });
  for (auto id : lost) {
    auto a = error_response(errc::timed_out, {}, true);
    a.id = id;
    answer(a, now_us);
  }
}

} // namespace covey
