#include "covey/actors/frontend/request_board.hpp"

#include "covey/core/base/hash.hpp"

namespace covey {

namespace {

constexpr uint64_t max_admission_wait_ms = 10'000;

} // namespace

void request_board::add(std::vector<client_op> ops, answers_to done,
                        uint64_t now_ms) {
  if (ops.empty()) {
    std::vector<client_answer> none;
    done(none);
    return;
  }
  auto group = std::make_shared<waiting>();
  group->answers.resize(ops.size());
  group->missing = ops.size();
  group->done = std::move(done);
  group->deadline_ms = now_ms + max_admission_wait_ms;
  for (uint32_t i = 0; i < ops.size(); ++i) {
    auto& op = ops[i];
    op.id = ++last_;
    // Reads of a hot key do not wait behind its writes.
    auto lane
      = core::hash64(op.key) + op.keyspace + static_cast<uint64_t>(op.verb());
    // A hot key does not slow down a partition.
    if (op.is<partition_operation>())
      lane = op.id;
    if (op.verb() == client_verb::get)
      queue_.add(op.id, lane, std::nullopt);
    else
      queue_.add(op.id, lane, op.payload().size() + op.page_bytes());
    rows_.emplace(last_, row{group, i, std::move(op), {}});
  }
}

std::vector<client_op>
request_board::take_ops(const core::request_queue::window& room,
                        uint64_t now_ms) {
  std::vector<client_op> result;
  while (auto id = queue_.next(room, now_ms)) {
    auto& x = rows_.at(*id);
    if (now_ms <= x.group->deadline_ms) {
      x.sent_ms = now_ms;
      result.push_back(x.op);
      continue;
    }
    client_answer a;
    a.id = *id;
    a.code = errc::overloaded;
    a.text = "the node is overloaded and did not execute the request: reduce "
             "the load or add nodes";
    complete(std::move(a));
  }
  return result;
}

void request_board::answer(client_answer a, uint64_t now_ms) {
  auto i = rows_.find(a.id);
  if (i == rows_.end())
    return;
  auto& x = i->second;
  if (a.code == errc::overloaded && !a.maybe_written
      && queue_.retry(a.id, now_ms, x.group->deadline_ms)) {
    x.sent_ms.reset();
    return;
  }
  if (x.op.verb() == client_verb::get) {
    // Nothing can be there.
    if (a.code == errc::empty_key)
      a.code = errc::none;
    uint64_t bytes = a.reply.size();
    for (const auto& value : a.values)
      bytes += value.size();
    queue_.observe_read(bytes);
  }
  complete(std::move(a));
}

void request_board::complete(client_answer a) {
  auto entry = rows_.extract(a.id);
  auto& x = entry.mapped();
  queue_.remove(a.id);
  a.verb = x.op.verb();
  x.group->answers[x.place] = std::move(a);
  if (--x.group->missing == 0)
    x.group->done(x.group->answers);
}

void request_board::expire(uint64_t sent_before_ms) {
  std::vector<uint64_t> lost;
  for (const auto& [id, x] : rows_)
    if (x.sent_ms && *x.sent_ms < sent_before_ms)
      lost.push_back(id);
  for (auto id : lost) {
    client_answer a;
    a.id = id;
    a.code = errc::timed_out;
    a.maybe_written = true;
    complete(std::move(a));
  }
}

} // namespace covey
